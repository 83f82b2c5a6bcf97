package binlog

import (
	"context"
	"errors"
	"net"
	"os"
	"time"
)

// dumpConn is the socket of a binlog dump. A read fails when the context passed to watchContext
// ends, or when the server is silent for idleTimeout. The timeout starts with each read, so
// time spent waiting for Kafka between reads does not count. Only one goroutine may read at a
// time.
type dumpConn struct {
	net.Conn
	idleTimeout time.Duration
	deadline    time.Time // reads time out at this time; zero for no deadline

	// readAhead is the maximum size of buf. Reads are buffered because crypto/tls would
	// otherwise make a system call for each TLS record.
	readAhead int
	buf       []byte
	unread    []byte // the part of buf that Read has not returned yet

	done    <-chan struct{} // Done channel of the context passed to watchContext
	unwatch func() bool
}

// expiredDeadline returns a deadline in the past.
func expiredDeadline() time.Time { return time.Unix(1, 0) }

// watchContext interrupts reads when ctx ends. They fail with a timeout, which leaves a TLS
// connection usable.
func (c *dumpConn) watchContext(ctx context.Context) {
	if c.unwatch != nil {
		if ctx.Done() == c.done {
			return
		}
		c.unwatch()
	}
	c.done = ctx.Done()
	c.unwatch = context.AfterFunc(ctx, func() { _ = c.SetReadDeadline(expiredDeadline()) })
}

func (c *dumpConn) Read(b []byte) (int, error) {
	if len(c.unread) == 0 {
		if len(b) >= c.readAhead {
			return c.readSocket(b)
		}
		if size := len(c.buf); size < c.readAhead && cap(c.unread) == 0 { // grow buf, because the last read filled it
			c.buf = make([]byte, min(max(2*size, minReadBuffer), c.readAhead))
		}
		n, err := c.readSocket(c.buf)
		c.unread = c.buf[:n]
		if n == 0 {
			return 0, err
		}
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *dumpConn) readSocket(b []byte) (int, error) {
	now := time.Now()
	deadline := now.Add(c.idleTimeout)
	if !c.deadline.IsZero() && c.deadline.Before(deadline) {
		deadline = c.deadline
	}
	for ; now.Before(deadline); now = time.Now() {
		if err := c.SetReadDeadline(deadline); err != nil {
			return 0, err
		}
		select {
		// Check for cancellation here, because the call above may have overwritten the expired
		// deadline that watchContext sets to interrupt reads.
		case <-c.done:
			return 0, os.ErrDeadlineExceeded
		default:
		}
		if n, err := c.Conn.Read(b); !errors.Is(err, os.ErrDeadlineExceeded) {
			return n, err
		}
		// The timeout may be spurious: a context from an earlier watchContext call can still
		// interrupt a read. Retry until the real deadline.
	}
	return 0, os.ErrDeadlineExceeded
}

// Close closes the socket. It may be called more than once.
func (c *dumpConn) Close() error {
	c.unwatch()
	if err := c.Conn.Close(); !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}
