package binlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/mysqlpacket"
)

// The buffer of a dump begins small, for a node may have hundreds that are idle, and grows
// while the server has more to send than it holds.
const (
	minReadBuffer = 16 << 10
	maxReadBuffer = 256 << 10
)

// dumpStream is a dump connection. go-mysql logs in and runs the statements before the dump.
// Its events are framed here, by the goroutine that wants them: one that nobody keeps costs
// no copy, allocation or channel. What is not read waits in the socket, which slows the
// server down.
type dumpStream struct {
	conn    *dumpConn
	client  *client.Conn
	packets *mysqlpacket.Reader
	run     eventRun
	plan    resume
	err     error // that has ended the dump
}

// openDump connects and asks for the dump that the plan says.
func openDump(ctx context.Context, cfg Config, plan resume) (*dumpStream, error) {
	conn, c, err := dialServer(ctx, cfg)
	if err != nil {
		return nil, dumpError(err, plan)
	}
	s := &dumpStream{conn: conn, client: c, plan: plan}
	if err := requestDump(ctx, c, cfg, plan); err != nil {
		return nil, errors.Join(dumpError(err, plan), s.Close())
	}
	options := dumpOptions(cfg.QueueBytes)
	// go-mysql has read nothing ahead: the server was silent until it was asked.
	s.packets = mysqlpacket.NewReader(s.client.Conn.Conn, s.client.Sequence, options)
	if cfg.TLS != nil {
		s.conn.limit = options.MaxBuffer
	}
	return s, nil
}

// dumpOptions returns the limits of a dump that reads up to queueBytes ahead.
func dumpOptions(queueBytes int64) mysqlpacket.Options {
	limit := min(max(queueBytes, minReadBuffer), maxReadBuffer)
	return mysqlpacket.Options{MinBuffer: minReadBuffer, MaxBuffer: int(limit), MaxMessage: maxInnerEvent}
}

// dialServer connects and logs in. Reads of the connection end with ctx.
func dialServer(ctx context.Context, cfg Config) (*dumpConn, *client.Conn, error) {
	network, address := cfg.address()
	dialer := net.Dialer{Timeout: cfg.ConnectTimeout, KeepAlive: 15 * time.Second}
	socket, err := dialer.DialContext(ctx, network, address)
	if err != nil {
		return nil, nil, err
	}
	conn := &dumpConn{Conn: socket, idle: cfg.ReadTimeout}
	conn.watch(ctx)
	c, err := logIn(ctx, conn, cfg)
	if err != nil {
		return nil, nil, errors.Join(err, conn.Close())
	}
	return conn, c, nil
}

// address is where the server listens. Without a port Host says all: "host:port", or a socket.
func (c Config) address() (network, address string) {
	if c.Port == 0 {
		return mysql.GetNetProto(c.Host), c.Host
	}
	return "tcp", net.JoinHostPort(c.Host, strconv.Itoa(int(c.Port)))
}

func logIn(ctx context.Context, conn net.Conn, cfg Config) (*client.Conn, error) {
	if cfg.TLS == nil {
		conn = EveryWay(conn, cfg.Password)
	}
	network, address := cfg.address()
	dialed := func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	return client.ConnectWithDialer(ctx, network, address, cfg.User, cfg.Password, "", dialed, func(c *client.Conn) error {
		c.BufferSize = 4 << 10 // it reads a few short answers
		c.SetTLSConfig(cfg.TLS)
		c.SetAttributes(map[string]string{"_client_role": "binary_log_listener"})
		return nil
	})
}

// minErrorPacket is an error's mark, code and SQL state.
const minErrorPacket = 9

// Pending reports whether part of the next event has arrived.
func (s *dumpStream) Pending() bool { return s.packets.Pending() || len(s.conn.unread) > 0 }

func (s *dumpStream) SetDeadline(t time.Time) { s.conn.by = t }

func (s *dumpStream) Verified() bool { return s.run.intact() }

// Next returns the buffered events, or waits for one.
func (s *dumpStream) Next(ctx context.Context) ([][]byte, error) {
	if s.err != nil {
		return nil, s.err
	}
	r := &s.run
	clear(r.events[:max(r.count, 1)]) // An idle dump must not keep a large event or an old buffer.
	if r.count, r.buf = s.packets.ReadBuffered(r.events[:], mysql.OK_HEADER); r.count == 0 {
		return s.await(ctx)
	}
	return r.events[:r.count], nil
}

// await waits for an event that is not completely buffered. It also handles the server's error
// and EOF packets.
func (s *dumpStream) await(ctx context.Context) ([][]byte, error) {
	s.conn.watch(ctx)
	message, err := s.packets.Next()
	switch {
	case err == nil && len(message) > 0 && message[0] == mysql.OK_HEADER:
		return append(s.run.events[:0], message[1:]), nil
	case errors.Is(err, os.ErrDeadlineExceeded) && ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, os.ErrDeadlineExceeded) && !s.conn.by.IsZero():
		return nil, nil
	case errors.Is(err, mysqlpacket.ErrTooLarge):
		s.err = fmt.Errorf("%w: it sends an event of more than %d bytes", ErrDump, maxInnerEvent)
	case err != nil && !errors.Is(err, io.EOF):
		s.err = fmt.Errorf("%w: %w", errLost, err)
	case len(message) >= minErrorPacket && message[0] == mysql.ERR_HEADER:
		s.err = dumpError(s.client.HandleErrorPacket(message), s.plan)
	default:
		s.err = lost(io.EOF)
	}
	return nil, s.err
}

// Close cuts the connection, which the server notices when it next writes.
func (s *dumpStream) Close() error { return s.conn.Close() }
