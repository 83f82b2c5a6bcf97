package wire

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
)

// wireConn is a connection between two nodes. Its [Wire] tracks it in order to close it at
// shutdown.
type wireConn struct {
	net.Conn // the TCP connection, wrapped in TLS if that is enabled
	raw      net.Conn
	wire     *Wire
	purpose  Purpose // raft or HTTP calls; guarded by wire.mu
}

// Close closes the connection. It may be called more than once. It sends no TLS close_notify,
// which could block on the peer and is unnecessary because raft and HTTP both detect a
// truncated message.
func (c *wireConn) Close() error {
	c.wire.untrackConn(c)
	if err := c.raw.Close(); !errors.Is(err, net.ErrClosed) {
		return err
	}
	return nil
}

// handshakeTLS performs a mutual TLS handshake and returns the peer's certificate. side is
// tls.Client or tls.Server. It does nothing if TLS is disabled.
func (c *wireConn) handshakeTLS(ctx context.Context, side func(net.Conn, *tls.Config) *tls.Conn, usage x509.ExtKeyUsage, check func(*x509.Certificate) error) (*x509.Certificate, error) {
	if c.wire.credentials == nil {
		return nil, nil
	}
	conn := side(c.raw, c.wire.credentials.currentKeys().tlsConfig(usage, check))
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	c.Conn = conn
	return conn.ConnectionState().PeerCertificates[0], nil
}

// sendPreamble performs the client's TLS handshake and sends p, the opening message that names
// the cluster and both nodes. It returns an error if the peer rejects the connection.
func (c *wireConn) sendPreamble(ctx context.Context, p preamble, address string) error {
	text, err := p.encode()
	if err != nil {
		return err
	}
	check := func(cert *x509.Certificate) error { return checkNode(cert, p.to, address) }
	if _, err := c.handshakeTLS(ctx, tls.Client, x509.ExtKeyUsageServerAuth, check); err != nil {
		return c.explainNoReply(err, address)
	}
	_, _ = c.Write(text) // if the write fails, the read below returns the cause
	r, err := readReply(c)
	if err != nil {
		return c.explainNoReply(err, address)
	}
	return r.asError(p, address)
}

// explainNoReply adds the likely cause to a failed handshake or read. In TLS 1.3 the client
// completes its handshake before the server verifies the client certificate, so a rejection may
// appear as a read error.
func (c *wireConn) explainNoReply(err error, address string) error {
	var remote *net.OpError
	var garbage tls.RecordHeaderError
	switch {
	case errors.As(err, &remote) && remote.Op == "remote error" && strings.Contains(err.Error(), "certificate"):
		return fmt.Errorf("%w by %s (certificate file %s; see that node's log for the reason): %w", ErrCertificate, address, c.wire.cfg.TLS.Cert, err)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, syscall.ECONNRESET), errors.As(err, &garbage):
		return fmt.Errorf("no response from %s: %w: %s", address, err, tlsHint)
	}
	return fmt.Errorf("no response from %s: %w", address, err)
}

// drainInput discards input until the peer closes the connection or the handshake deadline
// passes. If the socket were closed with unread input, the peer might not receive the reply
// that was just sent.
func (c *wireConn) drainInput() {
	if tcp, ok := c.raw.(*net.TCPConn); ok {
		_ = tcp.CloseWrite()
	}
	_, _ = io.Copy(io.Discard, io.LimitReader(c.raw, 1<<16))
}
