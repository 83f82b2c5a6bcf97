package source

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/base/largebuf"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/problem"
)

// errBadResult reports that the response to a SELECT is not a valid result set.
var errBadResult = problem.New("source.protocol", "the server returned a malformed result set")

// Stream runs one SELECT and calls f with each raw text-protocol row: length-encoded strings,
// with 0xFB for NULL. The bytes are valid until f returns. If f fails or ctx is done, the
// connection becomes unusable. A disconnect during the result is reported as
// io.ErrUnexpectedEOF.
// Source: MySQL sources, "Text Resultset" of the protocol documentation.
func (s *Server) Stream(ctx context.Context, query string, f func(row []byte) error) error {
	if s.limitsSignalSQL() {
		var cancel context.CancelCauseFunc
		ctx, cancel = context.WithCancelCause(ctx)
		defer cancel(nil)
		defer s.startRowTimer(func() { cancel(ErrSlowFilter) })()
	}
	stop := context.AfterFunc(ctx, func() { interrupt(s.raw) })
	defer stop()
	warnings, results := 0, 0
	onRow := func(packet []byte) error {
		if results > 0 { // the caller would decode the row with the first result's columns
			return errBadResult
		}
		if s.rowTimer == nil {
			return f(packet)
		}
		return s.withoutRowTimer(func() error { return f(packet) })
	}
	err := s.streamResults(ctx, query, onRow, func(n int) { warnings, results = n, results+1 })
	if err != nil {
		s.killOnClose(ctx, query)
	}
	if err == nil && results != 1 {
		err = errBadResult
	}
	if err == nil && warnings > 0 {
		return s.checkTruncation(ctx)
	}
	return wrapStreamError(ctx, err)
}

// StreamAll is like Stream for several statements, separated by semicolons, in one round trip.
// It calls end after each result set, and leaves the handling of warnings to the caller. The
// server stops at the first statement that fails. The query timeout applies to the wait for each
// row, so the callbacks must not block.
func (s *Server) StreamAll(ctx context.Context, statements string, row func([]byte) error, end func(warnings int)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(ctx, func() { interrupt(s.raw) })
	defer stop()
	defer s.watchLocks(ctx)()
	onRow := row
	if s.timeout > 0 {
		timer := time.AfterFunc(s.timeout, func() { cancel(context.DeadlineExceeded) })
		defer timer.Stop()
		onRow = func(packet []byte) error {
			timer.Reset(s.timeout)
			return row(packet)
		}
	}
	return wrapStreamError(ctx, s.streamResults(ctx, statements, onRow, end))
}

func wrapStreamError(ctx context.Context, err error) error {
	switch {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("query the server: %w", context.Cause(ctx))
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF): // never return io.EOF, which callers treat as success
		return fmt.Errorf("query the server: the connection ended: %w", io.ErrUnexpectedEOF)
	case err != nil:
		return fmt.Errorf("query the server: %w", err)
	}
	return nil
}

// streamResults runs statements and reads all their results.
func (s *Server) streamResults(ctx context.Context, statements string, row func([]byte) error, end func(warnings int)) error {
	if err := s.sendQuery(statements); err != nil {
		return err
	}
	if s.packets == nil {
		opts := mysqlpacket.Options{MinBuffer: 4 << 10, MaxBuffer: 64 << 10, IgnoreSequence: true, ReuseLarge: true}
		// Reading directly from the connection is safe: go-mysql never reads past the end of a
		// response, so its buffer is empty.
		s.packets = mysqlpacket.NewReader(s.conn.Conn.Conn, 0, opts)
	}
	s.packets.BeforeLarge = func(length int) error {
		return s.withoutRowTimer(func() error { return largebuf.AwaitPermit(ctx, length) })
	}
	for {
		status, err := s.readResult(row, end)
		if err != nil || status&mysql.SERVER_MORE_RESULTS_EXISTS == 0 {
			return err
		}
	}
}

// ErrTruncated reports that the server truncated or omitted a value.
var ErrTruncated = problem.New("snapshot.truncated", "the server truncated a value; raise this server variable")

// truncationWarnings maps the code of each truncation warning to the variable that sets the
// limit.
var truncationWarnings = map[string]string{"1301": "max_allowed_packet", "1260": "group_concat_max_len"}

// checkTruncation returns [ErrTruncated] if the last statement caused a truncation warning.
func (s *Server) checkTruncation(ctx context.Context) error {
	rows, err := s.Query(ctx, "SHOW WARNINGS")
	if err != nil {
		return err
	}
	for _, row := range rows {
		if variable := truncationWarnings[row[1].String]; variable != "" {
			return fmt.Errorf("%w: %s", ErrTruncated, variable)
		}
	}
	return nil
}

// sendQuery writes a COM_QUERY packet.
func (s *Server) sendQuery(query string) error {
	command := []byte{0, 0, 0, 0, mysql.COM_QUERY} // the first four bytes are reserved for the packet header
	s.conn.ResetSequence()
	return s.conn.WritePacket(append(command, query...))
}

// readResult reads the response to one statement and returns the server's status flags.
func (s *Server) readResult(row func([]byte) error, end func(warnings int)) (status uint16, err error) {
	b, err := s.packets.Next()
	switch {
	case err != nil:
		return 0, err
	case len(b) == 0:
		return 0, errBadResult
	case b[0] == mysql.ERR_HEADER:
		return 0, s.conn.HandleErrorPacket(b)
	case b[0] == mysql.OK_HEADER:
		return parseOKStatus(b)
	}
	columns, null, used := mysql.LengthEncodedInt(b)
	if null || used != len(b) || columns == 0 {
		return 0, errBadResult
	}
	for range columns + 1 { // the column definitions and an EOF packet
		if _, err := s.packets.Next(); err != nil {
			return 0, err
		}
	}
	return s.readRows(row, end)
}

// parseOKStatus returns the status flags of an OK packet, which follow the number of affected
// rows and the last insert ID.
func parseOKStatus(b []byte) (status uint16, err error) {
	defer recoverProtocolPanic(&err)
	b = b[1:]
	for range 2 {
		_, _, used := mysql.LengthEncodedInt(b)
		b = b[used:]
	}
	return binary.LittleEndian.Uint16(b), nil
}

func (s *Server) readRows(f func(row []byte) error, end func(warnings int)) (status uint16, err error) {
	for {
		b, err := s.packets.Next()
		switch {
		case err != nil:
			return 0, err
		case len(b) == 0:
			return 0, errBadResult
		case b[0] == mysql.ERR_HEADER:
			return 0, s.conn.HandleErrorPacket(b)
		case b[0] == mysql.EOF_HEADER && len(b) < 9: // a row that starts with 0xFE has at least 9 bytes
			if len(b) < 5 {
				return 0, errBadResult
			}
			end(int(binary.LittleEndian.Uint16(b[1:])))
			return binary.LittleEndian.Uint16(b[3:]), nil
		}
		if err := f(b); err != nil {
			return 0, err
		}
	}
}
