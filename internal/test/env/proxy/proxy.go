package proxy

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
	"testing"
	"time"

	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/wait"
)

// Direction selects one or both directions of a connection.
type Direction uint8

// Traffic directions.
const (
	Request  Direction = 1 << iota // from the client to the server
	Response                       // from the server to the client
	Both     = Request | Response
)

// String names the direction in errors.
func (d Direction) String() string {
	switch d {
	case Request:
		return "request"
	case Response:
		return "response"
	case Both:
		return "request or response"
	}
	return "nothing"
}

// Proxy forwards client connections to one server. Its methods may be called concurrently.
type Proxy struct {
	t       testing.TB
	target  string
	port    *machine.Port
	split   func() splitter // returns a function that splits a connection into messages
	holds   *holds
	running sync.WaitGroup

	mu        sync.Mutex   // guards the fields below
	listener  net.Listener // nil while connections are refused
	links     map[*link]struct{}
	discarded Direction
	delay     time.Duration
}

// Start starts a proxy for the TCP server at target (host:port). The proxy and its connections
// are closed when the test ends.
func Start(t testing.TB, target string) *Proxy {
	t.Helper()
	p := newProxy(t, target, func() splitter { return readOpaque }, &holds{})
	p.Heal()
	return p
}

// newProxy returns a proxy that has reserved a port but is not listening yet.
func newProxy(t testing.TB, target string, split func() splitter, h *holds) *Proxy {
	t.Helper()
	port, err := machine.ReservePort()
	if err != nil {
		t.Fatal(err)
	}
	p := &Proxy{t: t, target: target, port: port, split: split, holds: h, links: map[*link]struct{}{}}
	t.Cleanup(p.close)
	return p
}

// Addr returns the host:port that clients connect to.
func (p *Proxy) Addr() string { return p.port.Addr() }

// Cut closes all connections, and refuses new ones until Heal.
func (p *Proxy) Cut() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.listener != nil {
		_ = p.listener.Close()
		p.listener = nil
	}
	for l := range p.links {
		l.close()
	}
}

// HalfOpen silently discards the traffic in direction d, and leaves the connections open. Each
// call overrides the previous one.
func (p *Proxy) HalfOpen(d Direction) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.discarded = d
}

// Delay delays all subsequent traffic by d, in both directions. Timer resolution adds about 0.3 to
// 0.8 ms to a round trip.
func (p *Proxy) Delay(d time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.delay = d
}

// Heal undoes Cut, HalfOpen and Delay. It closes the connections from which data was discarded,
// because their byte streams are incomplete.
func (p *Proxy) Heal() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.discarded, p.delay = 0, 0
	for l := range p.links {
		if l.lossy {
			l.close()
		}
	}
	if p.listener == nil {
		p.listenLocked()
	}
}

func (p *Proxy) listenLocked() {
	var c net.ListenConfig
	var ln net.Listener
	var err error
	wait.Within(wait.Timeout, func() bool { // another test may briefly bind the port to probe it
		ln, err = c.Listen(context.Background(), "tcp", p.Addr())
		return !errors.Is(err, syscall.EADDRINUSE)
	})
	if err != nil {
		p.t.Errorf("proxy for %s: %v", p.target, err)
		return
	}
	p.listener = ln
	p.running.Go(func() { p.acceptLoop(ln) })
}

// acceptLoop runs until Cut closes the listener.
func (p *Proxy) acceptLoop(ln net.Listener) {
	for {
		c, err := ln.Accept()
		if err != nil {
			return
		}
		p.startLink(ln, c)
	}
}

// startLink starts forwarding a connection, unless Cut was called after it was accepted.
func (p *Proxy) startLink(ln net.Listener, client net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.listener != ln {
		_ = client.Close()
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	l := &link{proxy: p, split: p.split(), client: client, cancel: cancel}
	p.links[l] = struct{}{}
	p.running.Go(func() {
		l.run(ctx)
		p.removeLink(l)
	})
}

func (p *Proxy) removeLink(l *link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.links, l)
}

// deliveryTime returns when to deliver a message that was just read, or zero if there is no
// delay.
func (p *Proxy) deliveryTime() time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.delay == 0 {
		return time.Time{}
	}
	return time.Now().Add(p.delay)
}

// shouldDiscard reports whether traffic in direction d is being discarded. If so, it marks the
// connection so that Heal will close it. It does both under one lock, so that Heal cannot run
// in between.
func (p *Proxy) shouldDiscard(l *link, d Direction) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.discarded&d == 0 {
		return false
	}
	l.lossy = true
	return true
}

// close stops the proxy permanently.
func (p *Proxy) close() {
	p.Cut()
	p.running.Wait()
	if err := p.port.Release(); err != nil {
		p.t.Errorf("proxy for %s: %v", p.target, err)
	}
}
