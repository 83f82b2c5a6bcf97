package source

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/mysqlpacket"
)

// errBadResult reports that the response to a SELECT is not a valid result set.
var errBadResult = errors.New("the server returned a malformed result set")

// Stream runs one SELECT and calls f with each raw text-protocol row: length-encoded strings,
// with 0xFB for NULL. The bytes are valid until f returns. If f fails or ctx is done, the
// connection becomes unusable. A disconnect during the result is reported as
// io.ErrUnexpectedEOF.
// Source: MySQL sources, "Text Resultset" of the protocol documentation.
func (s *Server) Stream(ctx context.Context, query string, f func(row []byte) error) error {
	stop := context.AfterFunc(ctx, func() { interrupt(s.raw) })
	defer stop()
	warnings, err := s.streamResult(query, f)
	if err == nil && warnings > 0 {
		return s.checkTruncation(ctx)
	}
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

// streamResult runs query, passes each row to f, and returns the result's warning count.
func (s *Server) streamResult(query string, f func(row []byte) error) (warnings uint16, err error) {
	if err := s.sendQuery(query); err != nil {
		return 0, err
	}
	if s.packets == nil {
		opts := mysqlpacket.Options{MinBuffer: 64 << 10, MaxBuffer: 64 << 10, IgnoreSequence: true, ReuseLarge: true}
		// Reading directly from the connection is safe: go-mysql never reads past the end of a
		// response, so its buffer is empty.
		s.packets = mysqlpacket.NewReader(s.conn.Conn.Conn, 0, opts)
	}
	columns, err := s.readColumnCount()
	if err != nil {
		return 0, err
	}
	for range columns {
		if _, err := s.packets.Next(); err != nil {
			return 0, err
		}
	}
	if _, err := s.packets.Next(); err != nil { // the EOF packet after the column definitions
		return 0, err
	}
	return s.readRows(f)
}

// ErrTruncated reports that the server truncated or omitted a value.
var ErrTruncated = errors.New("the server truncated a value; raise this server variable")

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

// readColumnCount reads the first packet of a result set.
func (s *Server) readColumnCount() (int, error) {
	b, err := s.packets.Next()
	if err != nil {
		return 0, err
	}
	if len(b) > 0 && b[0] == mysql.ERR_HEADER {
		return 0, s.conn.HandleErrorPacket(b)
	}
	n, null, used := mysql.LengthEncodedInt(b)
	if null || used != len(b) || n == 0 {
		return 0, errBadResult
	}
	return int(n), nil
}

func (s *Server) readRows(f func(row []byte) error) (warnings uint16, err error) {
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
			if len(b) < 3 {
				return 0, errBadResult
			}
			return binary.LittleEndian.Uint16(b[1:]), nil
		}
		if err := f(b); err != nil {
			return 0, err
		}
	}
}
