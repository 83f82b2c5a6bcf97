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

// errBadResult says that an answer is none to a SELECT.
var errBadResult = errors.New("the server's answer to a query cannot be read")

// Stream runs one SELECT and gives each row to f as it comes in the text protocol:
// length-encoded strings, 0xFB for NULL. The bytes are valid until f returns. An
// error of f ends the connection, as an end of ctx does. A connection that ends among
// the rows is an io.ErrUnexpectedEOF.
// Source: MySQL sources, "Text Resultset" of the protocol documentation.
func (s *Server) Stream(ctx context.Context, query string, f func(row []byte) error) error {
	stop := context.AfterFunc(ctx, func() { interrupt(s.raw) })
	defer stop()
	warnings, err := s.stream(query, f)
	if err == nil && warnings > 0 {
		return s.cut(ctx)
	}
	switch {
	case err != nil && ctx.Err() != nil:
		return fmt.Errorf("query the server: %w", context.Cause(ctx))
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF): // callers take io.EOF for success
		return fmt.Errorf("query the server: the connection ended: %w", io.ErrUnexpectedEOF)
	case err != nil:
		return fmt.Errorf("query the server: %w", err)
	}
	return nil
}

// stream returns how many warnings the answer has.
func (s *Server) stream(query string, f func(row []byte) error) (warnings uint16, err error) {
	if err := s.send(query); err != nil {
		return 0, err
	}
	if s.packets == nil {
		opts := mysqlpacket.Options{MinBuffer: 64 << 10, MaxBuffer: 64 << 10, IgnoreSequence: true, ReuseLarge: true}
		// go-mysql reads no further than the end of an answer.
		s.packets = mysqlpacket.NewReader(s.conn.Conn.Conn, 0, opts)
	}
	columns, err := s.columns()
	if err != nil {
		return 0, err
	}
	for range columns {
		if _, err := s.packets.Next(); err != nil {
			return 0, err
		}
	}
	if _, err := s.packets.Next(); err != nil { // EOF
		return 0, err
	}
	return s.rows(f)
}

// ErrTruncated says that the server has left out a part of a value, or all of it.
var ErrTruncated = errors.New("the server has cut a value that is longer than a variable allows: raise it there")

// cuts are the warnings by which the server tells that, with the variable.
var cuts = map[string]string{"1301": "max_allowed_packet", "1260": "group_concat_max_len"}

// cut is an [ErrTruncated] where one of the warnings of the last answer says so.
func (s *Server) cut(ctx context.Context) error {
	rows, err := s.Query(ctx, "SHOW WARNINGS")
	if err != nil {
		return err
	}
	for _, row := range rows {
		if variable := cuts[row[1].String]; variable != "" {
			return fmt.Errorf("%w: %s", ErrTruncated, variable)
		}
	}
	return nil
}

// send begins a query.
func (s *Server) send(query string) error {
	command := []byte{0, 0, 0, 0, mysql.COM_QUERY} // room for the header
	s.conn.ResetSequence()
	return s.conn.WritePacket(append(command, query...))
}

// columns is how many columns the result has.
func (s *Server) columns() (int, error) {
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

func (s *Server) rows(f func(row []byte) error) (warnings uint16, err error) {
	for {
		b, err := s.packets.Next()
		switch {
		case err != nil:
			return 0, err
		case len(b) == 0:
			return 0, errBadResult
		case b[0] == mysql.ERR_HEADER:
			return 0, s.conn.HandleErrorPacket(b)
		case b[0] == mysql.EOF_HEADER && len(b) < 9: // a row whose first value begins so is longer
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
