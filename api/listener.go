package api

import (
	"net"
	"sync"
	"sync/atomic"
)

// maxConnections limits concurrent HTTP connections, to bound memory use. A slow client can
// keep a connection open until a timeout expires (see newHTTP).
const maxConnections = 1000

// limitListener closes connections above the limit immediately, because queueing them would
// delay liveness probes.
func limitListener(l net.Listener, limit int64) net.Listener {
	return &boundedListener{Listener: l, limit: limit}
}

type boundedListener struct {
	net.Listener

	limit int64
	open  atomic.Int64
}

// Accept returns the next connection. It closes new connections while the maximum number are
// open.
func (l *boundedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		if l.open.Add(1) <= l.limit {
			return &boundedConn{Conn: conn, release: sync.OnceFunc(func() { l.open.Add(-1) })}, nil
		}
		l.open.Add(-1)
		_ = conn.Close()
	}
}

type boundedConn struct {
	net.Conn

	release func()
}

// Close closes the connection and decrements the listener's count of open connections.
func (c *boundedConn) Close() error {
	c.release()
	return c.Conn.Close()
}
