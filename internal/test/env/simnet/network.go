package simnet

import (
	"net"
	"net/netip"
	"sync"
	"syscall"
)

// Network connects hosts to listeners. The zero value is ready to use.
type Network struct {
	listeners sync.Map // *listener by address
}

// Listen is like [net.Listen].
func (n *Network) Listen(network, address string) (net.Listener, error) {
	parsed, err := netip.ParseAddrPort(address)
	if err != nil {
		return nil, err
	}
	l := &listener{network: n, address: net.TCPAddrFromAddrPort(parsed), pending: make(chan net.Conn), closed: make(chan struct{})}
	if _, inUse := n.listeners.LoadOrStore(l.address.String(), l); inUse {
		return nil, &net.OpError{Op: "listen", Net: network, Addr: l.address, Err: syscall.EADDRINUSE}
	}
	return l, nil
}

func (n *Network) findListener(address string) (*listener, bool) {
	found, _ := n.listeners.Load(address)
	l, ok := found.(*listener)
	return l, ok
}

type listener struct {
	network *Network
	address net.Addr
	pending chan net.Conn
	closed  chan struct{}
}

func (l *listener) Addr() net.Addr { return l.address }

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.pending:
		return c, nil
	case <-l.closed:
		return nil, &net.OpError{Op: "accept", Net: "tcp", Addr: l.address, Err: net.ErrClosed}
	}
}

func (l *listener) Close() error {
	if l.network.listeners.CompareAndDelete(l.address.String(), l) {
		close(l.closed)
	}
	return nil
}
