package wire

import (
	"cmp"
	"context"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// wireListener accepts one kind of connection on the shared cluster port: raft or HTTP calls.
type wireListener struct {
	address net.Addr
	queue   chan net.Conn

	mu     sync.Mutex // guards the closed field; held to send on or close queue
	closed bool
}

var _ net.Listener = (*wireListener)(nil)

func newWireListener(address net.Addr) *wireListener {
	return &wireListener{address: address, queue: make(chan net.Conn, maxQueue)}
}

// Accept waits for a connection. The only possible error is net.ErrClosed.
func (l *wireListener) Accept() (net.Conn, error) {
	if c, ok := <-l.queue; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

// Addr returns the listen address of the cluster port.
func (l *wireListener) Addr() net.Addr { return l.address }

// Close closes the queued connections and rejects new ones.
func (l *wireListener) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return nil
	}
	l.closed = true
	close(l.queue)
	for c := range l.queue {
		c.Close()
	}
	return nil
}

// isFull reports whether tryEnqueue would currently reject a connection.
func (l *wireListener) isFull() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.closed || len(l.queue) == cap(l.queue)
}

// tryEnqueue queues a connection without blocking. It returns false if the queue is full or
// closed.
func (l *wireListener) tryEnqueue(c net.Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return false
	}
	select {
	case l.queue <- c:
		return true
	default:
		return false
	}
}

// RaftStream implements raft's stream layer over the shared cluster port. Nodes are dialled by
// id, not by address.
type RaftStream struct {
	net.Listener
	wire *Wire
}

var _ raft.StreamLayer = RaftStream{}

// NewRaftStream returns a raft stream layer over w, which must have been opened with a listen
// address.
func NewRaftStream(w *Wire) RaftStream { return RaftStream{w.Listener(ForRaft), w} }

// Dial connects to a node. Despite its type, id is a node id, not a network address.
func (s RaftStream) Dial(id raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.wire.ctx, cmp.Or(timeout, dialTimeout))
	defer cancel()
	return s.wire.Dial(ctx, string(id), ForRaft)
}

// Close closes the listener and raft's connections, which raft's transport leaves open.
// Connections for HTTP calls between nodes are unaffected.
func (s RaftStream) Close() error {
	err := s.Listener.Close()
	s.wire.End(ForRaft)
	return err
}
