package simnet

import (
	"errors"
	"io"
	"net"
	"syscall"
	"time"
)

// conn is one end of a connection.
type conn struct {
	in, out       *pipe
	local, remote net.Addr
	onClose       func() // may be nil
}

func newConnPair(address net.Addr) (client, server *conn) {
	requests, responses := newPipe(), newPipe()
	local := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)}
	return &conn{in: responses, out: requests, local: local, remote: address},
		&conn{in: requests, out: responses, local: address, remote: local}
}

func (c *conn) LocalAddr() net.Addr  { return c.local }
func (c *conn) RemoteAddr() net.Addr { return c.remote }

func (c *conn) Read(b []byte) (int, error) {
	n, err := c.in.read(b)
	return n, c.wrapError("read", err)
}

func (c *conn) Write(b []byte) (int, error) {
	n, err := c.out.write(b)
	return n, c.wrapError("write", err)
}

func (c *conn) wrapError(op string, err error) error {
	if err == nil || errors.Is(err, io.EOF) {
		return err
	}
	return &net.OpError{Op: op, Net: "tcp", Addr: c.remote, Err: err}
}

func (c *conn) Close() error {
	c.fail(net.ErrClosed)
	if c.onClose != nil {
		c.onClose()
	}
	return nil
}

func (c *conn) cut() { c.fail(syscall.ECONNRESET) }

// fail makes all I/O at this end return err.
func (c *conn) fail(err error) {
	c.in.update(func() { c.in.reader.err, c.in.segments = err, nil })
	c.out.update(func() { c.out.writer.err = err })
}

func (c *conn) setLink(l Link) {
	c.in.update(func() { c.in.link = l })
	c.out.update(func() { c.out.link = l })
}

func (c *conn) SetDeadline(t time.Time) error {
	return errors.Join(c.SetReadDeadline(t), c.SetWriteDeadline(t))
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.in.update(func() { c.in.reader.deadline = t })
	return nil
}

func (c *conn) SetWriteDeadline(t time.Time) error {
	c.out.update(func() { c.out.writer.deadline = t })
	return nil
}
