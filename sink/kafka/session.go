package kafka

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/segmentio/kafka-go/protocol"
)

// errExpired means that a connection is near the end of its login. Nothing was sent.
var errExpired = errors.New("sink: the login of the connection expires")

// session is a connection that ends by itself before its login does
// (connections.max.reauth.ms, KIP-368): a broker would close it at the next request, and
// leave open whether that was carried out. One goroutine at a time uses it.
type session struct {
	net.Conn
	expires time.Time // zero for never
	sending bool      // a request has begun, and nothing of its response was read
	login   []byte    // the response to SaslAuthenticate so far; nil when none is awaited
}

// dialer opens connections as configured, with TLS, so that session sees what is said.
func (c Config) dialer() func(ctx context.Context, network, address string) (net.Conn, error) {
	dial := c.Dial
	if dial == nil {
		dial = (&net.Dialer{Timeout: 3 * time.Second}).DialContext
	}
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dial(ctx, network, address)
		if err != nil || c.TLS == nil {
			return &session{Conn: conn}, err
		}
		config, err := c.tlsFor(address)
		if err != nil {
			_ = conn.Close()
			return nil, err
		}
		secure := tls.Client(conn, config)
		if err := secure.HandshakeContext(ctx); err != nil {
			_ = conn.Close()
			return nil, err
		}
		return &session{Conn: secure}, nil
	}
}

func (c Config) tlsFor(address string) (t *tls.Config, err error) {
	t = c.TLS.Clone()
	if c.Trusted != nil {
		if t.RootCAs, err = c.Trusted(); err != nil {
			return nil, fmt.Errorf("ssl.truststore.location: %w", err)
		}
	}
	if t.ServerName == "" {
		t.ServerName, _, _ = net.SplitHostPort(address)
	}
	return t, nil
}

// Write refuses to begin a request when the login expires.
func (s *session) Write(b []byte) (int, error) {
	if !s.sending {
		if !s.expires.IsZero() && time.Now().After(s.expires) {
			return 0, errExpired
		}
		s.sending = true
		if len(b) >= 8 && protocol.ApiKey(binary.BigEndian.Uint16(b[4:])) == protocol.SaslAuthenticate && binary.BigEndian.Uint16(b[6:]) > 0 {
			s.login = []byte{}
		}
	}
	return s.Conn.Write(b)
}

func (s *session) Read(b []byte) (int, error) {
	n, err := s.Conn.Read(b)
	if n > 0 {
		s.sending = false
	}
	if s.login != nil {
		s.learn(b[:n])
	}
	return n, err
}

// learn reads how long the login holds: the last field of the response, in milliseconds.
// A fifth of that is left for what is under way.
func (s *session) learn(b []byte) {
	s.login = append(s.login, b...)
	if len(s.login) < 4 || len(s.login) < 4+int(binary.BigEndian.Uint32(s.login)) {
		return
	}
	if n := len(s.login); n >= 20 {
		if lifetime := time.Duration(binary.BigEndian.Uint64(s.login[n-8:])) * time.Millisecond; lifetime > 0 {
			s.expires = time.Now().Add(lifetime / 5 * 4)
		}
	}
	s.login = nil
}
