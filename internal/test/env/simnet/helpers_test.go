package simnet

import (
	"errors"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/test/env/virtual"
)

const primary, replica, spare = "127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"

// fixture is a network with two servers, and a host that is connected to the primary.
type fixture struct {
	*testing.T

	network        Network
	host           *Host
	client, server net.Conn
	accepted       chan net.Conn
	began          time.Time
}

func runInBubble(t *testing.T, test func(*fixture)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{T: t, accepted: make(chan net.Conn, 1), began: time.Now()}
		go f.accept(f.listen(primary))
		go f.accept(f.listen(replica))
		f.host = f.network.Host()
		f.client, f.server = f.connect(f.host, primary)
		test(f)
	})
}

func (f *fixture) listen(address string) net.Listener {
	f.Helper()
	l, err := f.network.Listen("tcp", address)
	f.expectError(err, nil)
	f.Cleanup(func() { l.Close() })
	return l
}

func (f *fixture) accept(l net.Listener) {
	for c, err := l.Accept(); err == nil; c, err = l.Accept() {
		f.accepted <- c
	}
}

func (f *fixture) connect(h *Host, address string) (client, server net.Conn) {
	f.Helper()
	client, err := h.Dial(f.Context(), "tcp", address)
	f.expectError(err, nil)
	return client, <-f.accepted
}

func (f *fixture) tryDial(address string) error {
	_, err := f.host.Dial(f.Context(), "tcp", address)
	return err
}

func tryRead(c net.Conn) error {
	_, err := c.Read(make([]byte, 1))
	return err
}

func tryWrite(c net.Conn) error {
	_, err := c.Write([]byte{0})
	return err
}

func (f *fixture) send(c net.Conn, data string) {
	f.Helper()
	_, err := io.WriteString(c, data)
	f.expectError(err, nil)
}

func (f *fixture) expectData(c net.Conn, want string) {
	f.Helper()
	got := make([]byte, len(want))
	if _, err := io.ReadFull(c, got); err != nil || string(got) != want {
		f.Fatalf("read %q, %v; want %q", got, err, want)
	}
}

func (f *fixture) expectError(got, want error) {
	f.Helper()
	if !errors.Is(got, want) {
		f.Fatalf("got the error %v, want %v", got, want)
	}
}

func (f *fixture) expectElapsed(want time.Duration) {
	f.Helper()
	if got := virtual.Since(f.began); got != want {
		f.Fatalf("%v have elapsed, want %v", got, want)
	}
}
