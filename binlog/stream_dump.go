package binlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/base/dial"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/problem"
)

// The read buffer starts small, because a node may have hundreds of idle dumps. It grows while
// the server keeps filling it.
const (
	minReadBuffer = 16 << 10
	maxReadBuffer = 256 << 10
)

// dumpStream is the [Stream] of a binlog dump connection. go-mysql only logs in and runs the
// setup statements. Events are then read from the socket in the caller's goroutine, so a
// discarded event costs no copy, allocation or channel operation. Unread data stays in the
// socket, which applies backpressure to the server.
type dumpStream struct {
	conn    *dumpConn
	client  *client.Conn
	packets *mysqlpacket.Reader
	batch   eventBatch
	plan    resumePlan
	err     error // the error that ended the dump
}

// openDump connects to the server and requests a binlog dump that starts at plan.request.
func openDump(ctx context.Context, cfg Config, plan resumePlan) (*dumpStream, error) {
	conn, c, err := dialServer(ctx, cfg)
	if err != nil {
		return nil, classifyDumpError(err, plan)
	}
	s := &dumpStream{conn: conn, client: c, plan: plan}
	if err := requestDump(ctx, c, cfg, plan); errors.Is(err, errNeedsPurged) {
		s.err = problem.Kind{Procedure: true}.Errorf("%w: requested %s; %s", err, plan.describeRequest(), plan.purgeAdvice()) // as from a server that rejects the dump
	} else if err != nil {
		return nil, errors.Join(classifyDumpError(err, plan), s.Close())
	}
	options := dumpOptions(cfg.QueueBytes)
	// Read directly from the connection from here on. No data is left in go-mysql's buffer,
	// because the server sends no events before the dump request.
	s.packets = mysqlpacket.NewReader(s.client.Conn.Conn, s.client.Sequence, options)
	if cfg.TLS != nil {
		s.conn.readAhead = options.MaxBuffer
	}
	return s, nil
}

// dumpOptions returns the packet reader's buffer and message size limits, for a read-ahead of
// up to queueBytes.
func dumpOptions(queueBytes int64) mysqlpacket.Options {
	limit := min(max(queueBytes, minReadBuffer), maxReadBuffer)
	return mysqlpacket.Options{MinBuffer: minReadBuffer, MaxBuffer: int(limit), MaxMessage: maxInnerEvent}
}

// dialServer connects and logs in. Reads from the connection fail when ctx ends.
func dialServer(ctx context.Context, cfg Config) (*dumpConn, *client.Conn, error) {
	cfg, err := cfg.withToken(ctx)
	if err != nil {
		return nil, nil, err
	}
	network, address := cfg.dialAddress()
	socket, err := dial.Open(ctx, network, address, cfg.ConnectTimeout)
	if err != nil {
		return nil, nil, err
	}
	conn := &dumpConn{Conn: socket, idleTimeout: cfg.ReadTimeout}
	conn.watchContext(ctx)
	c, err := logIn(ctx, conn, cfg)
	if err != nil {
		return nil, nil, errors.Join(mysqlpacket.RedactToken(err), conn.Close())
	}
	return conn, c, nil
}

// withToken returns the settings for one login.
func (c Config) withToken(ctx context.Context) (_ Config, err error) {
	if c.Account != nil {
		c.User, c.Password = c.Account()
	}
	if c.Token == nil {
		return c, nil
	}
	if c.TLS == nil {
		return c, fmt.Errorf("%w: a login token requires TLS; set database.ssl.mode to use TLS", ErrLogin)
	}
	if c.Password, err = c.Token(ctx); err != nil {
		return c, cmp.Or(ctx.Err(), fmt.Errorf("%w: %w", ErrLogin, err))
	}
	return c, nil
}

// dialAddress returns the server's address. If Port is 0, Host is "host:port" or a socket path.
func (c Config) dialAddress() (network, address string) {
	if c.Port == 0 {
		return mysql.GetNetProto(c.Host), c.Host
	}
	return "tcp", net.JoinHostPort(c.Host, strconv.Itoa(int(c.Port)))
}

func logIn(ctx context.Context, conn net.Conn, cfg Config) (_ *client.Conn, err error) {
	var guard cleartextGuard
	if cfg.TLS == nil {
		conn = EveryWay(conn, cfg.Password)
		if cfg.RefuseCleartext && !isLocal(conn.RemoteAddr()) {
			guard = cleartextGuard{Conn: conn, password: cfg.Password}
			conn = &guard
		}
	}
	defer func() {
		guard.password = ""
		// go-mysql panics on malformed packets. The panic message may contain received data.
		if recover() != nil {
			err = fmt.Errorf("%w: the server sent a malformed login packet", errConnectionLost)
		} else if guard.refused {
			err = errCleartext // go-mysql does not wrap write errors
		}
	}()
	network, address := cfg.dialAddress()
	dialed := func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	return client.ConnectWithDialer(ctx, network, address, cfg.User, cfg.Password, "", dialed, func(c *client.Conn) error {
		c.BufferSize = 4 << 10 // go-mysql reads only a few short responses
		c.SetTLSConfig(cfg.TLS)
		c.SetAttributes(map[string]string{"_client_role": "binary_log_listener"})
		return nil
	})
}

// minErrorPacket is the size of an error packet's type byte, code and SQL state.
const minErrorPacket = 9

// Pending reports whether part of the next event has arrived.
func (s *dumpStream) Pending() bool { return s.packets.Pending() || len(s.conn.unread) > 0 }

func (s *dumpStream) SetDeadline(t time.Time) { s.conn.deadline = t }

func (s *dumpStream) Verified() bool { return s.batch.verifyChecksums() }

// Next returns the buffered events, or waits for one.
func (s *dumpStream) Next(ctx context.Context) ([][]byte, error) {
	if s.err != nil {
		return nil, s.err
	}
	r := &s.batch
	clear(r.events[:max(r.count, 1)]) // let old events be garbage collected while the dump is idle
	if r.count, r.buf = s.packets.ReadBuffered(r.events[:], mysql.OK_HEADER); r.count == 0 {
		return s.awaitEvent(ctx)
	}
	return r.events[:r.count], nil
}

// awaitEvent waits for an event that is not completely buffered. It also handles the server's error
// and EOF packets.
func (s *dumpStream) awaitEvent(ctx context.Context) ([][]byte, error) {
	s.conn.watchContext(ctx)
	message, err := s.packets.Next()
	switch {
	case err == nil && len(message) > 0 && message[0] == mysql.OK_HEADER:
		return append(s.batch.events[:0], message[1:]), nil
	case errors.Is(err, os.ErrDeadlineExceeded) && ctx.Err() != nil:
		return nil, ctx.Err()
	case errors.Is(err, os.ErrDeadlineExceeded) && !s.conn.deadline.IsZero():
		return nil, nil
	case errors.Is(err, mysqlpacket.ErrTooLarge):
		s.err = fmt.Errorf("%w: an event exceeds the limit of %d bytes", ErrDump, maxInnerEvent)
	case err != nil && !errors.Is(err, io.EOF):
		s.err = fmt.Errorf("%w: %w", errConnectionLost, err)
	case len(message) >= minErrorPacket && message[0] == mysql.ERR_HEADER:
		s.err = classifyDumpError(s.client.HandleErrorPacket(message), s.plan)
	case len(message) > 0 && message[0] == mysql.EOF_HEADER:
		s.err = errEndOfBinlog
	default:
		s.err = classifyClientError(io.EOF)
	}
	return nil, s.err
}

// Close closes the socket. The server notices on its next write.
func (s *dumpStream) Close() error { return s.conn.Close() }

// eventPrefixSize is the size of the packet header and OK byte that precede each event in a
// dump.
const eventPrefixSize = mysqlpacket.HeaderSize + 1

// eventBatch holds consecutive events in the packet buffer. Their checksums are verified in one
// pass, because for a small event, starting and finishing a CRC costs three times as much as
// processing the bytes.
type eventBatch struct {
	buf    []byte      // the events, each preceded by its packet header and OK byte
	events [128][]byte // slices of buf
	count  int
}

// These constants let one CRC-32 pass verify a whole batch of events. The CRC-32 of any data
// followed by its own CRC-32 is always crcResidue, and appending the bytes of crcReset then
// returns the CRC to its initial state. So if the packet prefix between events is overwritten
// with crcReset, the CRC of an intact batch is crcResidue too. This detects a corrupt event as
// reliably as checking each event separately.
const (
	crcResidue = 0x2144df1c
	crcReset   = "\x00\x80\xfd\xfb\xab"
)

// verifyChecksums reports whether the batch is non-empty and all its checksums are correct.
func (r *eventBatch) verifyChecksums() bool {
	at := 0
	for _, raw := range r.events[:r.count] {
		copy(r.buf[at:][:eventPrefixSize], crcReset)
		at += eventPrefixSize + len(raw)
	}
	return r.count > 0 && crc32.ChecksumIEEE(r.buf[eventPrefixSize:]) == crcResidue
}
