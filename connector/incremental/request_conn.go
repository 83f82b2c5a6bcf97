package incremental

import (
	"context"
	"sync/atomic"
	"time"

	"cdcd/source"
)

const (
	// requestLimits makes the server end a request's transaction, and release its metadata lock, if the
	// process freezes. Both exceed requestTimeout and maxIdleTime.
	requestLimits = "SET SESSION net_write_timeout = 10, wait_timeout = 10"
	maxIdleTime   = 5 * time.Second
)

// requestConns provides the connections of barriers and repairs. It keeps one between requests, because a
// repair by key sends several in a second. It is safe for concurrent use.
type requestConns struct {
	dial func(context.Context) (*source.Server, error)
	idle atomic.Pointer[idleConn]
}

// idleConn identifies one idle period of a connection.
type idleConn struct{ *source.Server }

// use calls read with a connection. Unless read fails, it must end its transaction.
func (c *requestConns) use(ctx context.Context, read func(*source.Server) error) error {
	s, err := c.acquire(ctx)
	if err != nil {
		return err
	}
	if err := read(s); err != nil {
		_ = s.Close() // nothing was written
		return err
	}
	if idle := (&idleConn{s}); c.idle.CompareAndSwap(nil, idle) {
		time.AfterFunc(maxIdleTime, func() { c.quit(idle) })
	} else {
		_ = s.Quit()
	}
	return nil
}

// acquire returns the idle connection if it still responds, or a new one.
func (c *requestConns) acquire(ctx context.Context) (*source.Server, error) {
	if idle := c.idle.Swap(nil); idle != nil && limitSession(ctx, idle.Server) == nil {
		return idle.Server, nil
	}
	s, err := c.dial(ctx)
	if err != nil {
		return nil, err
	}
	return s, limitSession(ctx, s)
}

// limitSession applies requestLimits, and closes the connection if that fails.
func limitSession(ctx context.Context, s *source.Server) error {
	_, err := s.Query(ctx, requestLimits)
	if err != nil {
		_ = s.Close()
	}
	return err
}

// quit closes a connection if it is still idle. idle may be nil.
func (c *requestConns) quit(idle *idleConn) {
	if idle != nil && c.idle.CompareAndSwap(idle, nil) {
		_ = idle.Quit() // nothing was written
	}
}

// close closes the idle connection. That of a running request is closed after maxIdleTime at the latest.
func (c *requestConns) close() { c.quit(c.idle.Load()) }
