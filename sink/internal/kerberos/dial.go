package kerberos

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"net"
	"strings"
	"sync"
	"time"
)

const (
	// exchangeTimeout limits the wait for one KDC, which leaves time for the others.
	exchangeTimeout = 3 * time.Second
	maxReplyBytes   = 1 << 20
)

// dialFunc implements client.KDCDialer.
type dialFunc func(network, address string) (net.Conn, error)

// Dial calls f.
func (f dialFunc) Dial(network, address string) (net.Conn, error) { return f(network, address) }

// newDialer returns a dialer that skips the addresses in failed, and adds each KDC that does not
// reply. Its connections are closed when ctx ends.
func newDialer(ctx context.Context, failed *sync.Map) dialFunc {
	return func(network, address string) (net.Conn, error) {
		if strings.Contains(address, "://") {
			return nil, errors.New("KDC proxies are not supported; set kdc to a host and port")
		}
		if _, skip := failed.Load(address); skip {
			return nil, errors.New("skipped this KDC because it did not reply to an earlier request")
		}
		exchange, cancel := context.WithTimeout(ctx, exchangeTimeout)
		finish := func(replied bool) {
			cancel()
			if !replied && ctx.Err() == nil {
				failed.Store(address, true)
			}
		}
		conn, err := new(net.Dialer).DialContext(exchange, network, address)
		if err != nil {
			finish(false)
			return nil, err
		}
		context.AfterFunc(exchange, func() { _ = conn.Close() })
		return &kdcConn{Conn: conn, finish: finish}, nil
	}
}

// kdcConn carries one request and its reply.
type kdcConn struct {
	net.Conn
	reply   *bufio.Reader // nil before the first read
	replied bool
	finish  func(replied bool)
}

// Read validates the reply's length, which the library reads with one call and allocates unchecked.
func (c *kdcConn) Read(b []byte) (int, error) {
	if c.reply == nil {
		c.reply = bufio.NewReader(c.Conn)
		length, err := c.reply.Peek(4)
		switch {
		case errors.Is(err, net.ErrClosed):
			return 0, errors.New("timeout")
		case err != nil:
			return 0, err
		case binary.BigEndian.Uint32(length) > maxReplyBytes:
			return 0, errors.New("the server is not a KDC; check the kdc entries in krb5.conf")
		}
		c.replied = true
	}
	return c.reply.Read(b)
}

// Close closes the connection and stops its timer.
func (c *kdcConn) Close() error {
	defer c.finish(c.replied)
	return c.Conn.Close()
}
