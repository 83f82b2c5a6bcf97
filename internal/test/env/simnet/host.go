package simnet

import (
	"context"
	"net"
	"sync"
	"syscall"
	"time"
)

// Link describes the path from a host to one address. The zero value is a healthy link.
type Link struct {
	Down  bool          // connections are refused
	Delay time.Duration // the time that data takes in each direction
	Gap   time.Duration // if set, each write arrives in small packets with this interval
	// Target is the address that new connections reach instead, as after a change in DNS.
	Target string
}

// Host is a client's attachment to the network.
type Host struct {
	network *Network

	mu       sync.Mutex // guards the fields below
	detached bool
	links    map[string]Link
	conns    map[*conn]string // the dialed address of each open connection
}

// Host attaches a new client.
func (n *Network) Host() *Host {
	return &Host{network: n, links: map[string]Link{}, conns: map[*conn]string{}}
}

// Dial is like [net.Dialer.DialContext].
func (h *Host) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	c, err := h.connect(ctx, address)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	return c, nil
}

func (h *Host) connect(ctx context.Context, address string) (*conn, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	l, client, server := h.open(address)
	if l == nil {
		return nil, syscall.ECONNREFUSED
	}
	select {
	case l.pending <- server:
		return client, nil
	case <-l.closed:
		_ = client.Close()
		return nil, syscall.ECONNREFUSED
	case <-ctx.Done():
		_ = client.Close()
		return nil, ctx.Err()
	}
}

// open returns the listener for an address and both ends of a new connection. The listener is nil
// if the address is unreachable.
func (h *Host) open(address string) (l *listener, client, server *conn) {
	h.mu.Lock()
	defer h.mu.Unlock()
	link := h.links[address]
	if link.Target == "" {
		link.Target = address
	}
	l, ok := h.network.findListener(link.Target)
	if !ok || link.Down || h.detached {
		return nil, nil, nil
	}
	client, server = newConnPair(l.address)
	client.setLink(link)
	client.onClose = func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.conns, client)
	}
	h.conns[client] = address
	return l, client, server
}

// SetLink changes the path to an address. It cuts the open connections if the link is down or has
// a new target. The server still receives the data that was already sent, so a request can succeed
// without a response.
func (h *Host) SetLink(address string, link Link) {
	h.mu.Lock()
	defer h.mu.Unlock()
	cut := link.Down || link.Target != h.links[address].Target
	h.links[address] = link
	for c, dialed := range h.conns {
		if dialed != address {
			continue
		}
		c.setLink(link)
		if cut {
			c.cut()
		}
	}
}

// Detach cuts all connections and refuses new ones, as if the host had crashed.
func (h *Host) Detach() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.detached = true
	for c := range h.conns {
		c.cut()
	}
}
