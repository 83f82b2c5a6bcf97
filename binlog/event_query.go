package binlog

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"cdcd/binlog/internal/column"
	"cdcd/binlog/internal/fields"
	"cdcd/internal/base/sqlscan"
	"cdcd/schema"
)

// queryEvent is a decoded QUERY event.
type queryEvent struct {
	thread   uint32
	failed   bool // the statement was logged with an error code
	database string
	text     string
	vars     statusVars
}

// maxQuery limits the decompressed size of a query. It equals the server's maximum packet size.
const maxQuery = 1 << 30

// loadExtra is the size of the fields that EXECUTE_LOAD_QUERY adds before the status variables:
// the file id, two offsets and the duplicate handling mode.
const loadExtra = 13

// parseQuery decodes a QUERY event, MariaDB's QUERY_COMPRESSED_EVENT, or
// EXECUTE_LOAD_QUERY.
func parseQuery(t eventType, body []byte) (queryEvent, error) {
	f := fields.Reader{Data: body}
	q := queryEvent{thread: f.U32()}
	f.Skip(4)
	dbLen := int(f.U8())
	q.failed = f.U16() != 0
	varsLen := int(f.U16())
	if t == typeExecuteLoadQuery {
		f.Skip(loadExtra)
	}
	q.vars = parseStatusVars(f.Bytes(varsLen))
	q.database = string(f.Bytes(dbLen))
	f.Skip(1)
	text := f.Rest()
	if f.Err != nil {
		return q, fmt.Errorf("query event: %w", f.Err)
	}
	if t == typeMariaQueryCompressed {
		var err error
		if text, err = inflateMaria(text, maxQuery); err != nil {
			return q, fmt.Errorf("compressed query event: %w", err)
		}
	}
	q.text = string(text)
	return q, nil
}

// parseBegin recognises the BEGIN query that starts a MySQL transaction, without decoding the
// whole event.
func parseBegin(t eventType, body []byte) (thread uint32, ok bool) {
	// A QUERY event's post-header is 13 bytes long. The length of the database name is at byte
	// 8, and the length of the status variables is at byte 11.
	const database, variables, head = 8, 11, 13
	if t != typeQuery || len(body) < head {
		return 0, false
	}
	text := head + int(binary.LittleEndian.Uint16(body[variables:])) + int(body[database]) + 1
	return binary.LittleEndian.Uint32(body), text < len(body) && string(body[text:]) == "BEGIN"
}

// inflateMaria decompresses the data of a MariaDB compressed event. The first byte encodes the
// algorithm and the size of the length field. The big-endian uncompressed length and the zlib
// data follow. Source: MariaDB sql/log_event.cc, binlog_buf_uncompress.
func inflateMaria(b []byte, limit int) ([]byte, error) {
	if len(b) == 0 || len(b) < 1+int(b[0]&7) || b[0]&0x80 == 0 {
		return nil, fields.ErrTruncated
	}
	if b[0]>>4&7 != 0 {
		return nil, fmt.Errorf("unknown compression algorithm %d", b[0]>>4&7)
	}
	n, size := int(b[0]&7), 0
	for _, c := range b[1 : 1+n] {
		size = size<<8 | int(c)
	}
	if size > limit {
		return nil, fmt.Errorf("decompressed size of %d bytes exceeds the limit of %d bytes for a compressed binlog event", size, limit)
	}
	z, err := zlib.NewReader(bytes.NewReader(b[1+n:]))
	if err != nil {
		return nil, errors.New("compressed data is malformed")
	}
	out, err := readSized(z, nil, size)
	if extra, end := io.CopyN(io.Discard, z, 1); err != nil || extra > 0 || !errors.Is(end, io.EOF) {
		return nil, errors.New("decompressed data does not match its declared length; the binlog is corrupt or cdcd has a bug: check this position with mysqlbinlog")
	}
	return out, nil
}

// utf8Text returns the statement converted to UTF-8.
func (q queryEvent) utf8Text() (string, error) {
	if q.vars.clientCharset == 0 && q.vars.unknown != 0 && strings.IndexFunc(q.text, func(r rune) bool { return r >= utf8.RuneSelf }) >= 0 {
		return "", q.vars.errCharset()
	}
	return toUTF8(q.vars.clientCharset, q.text)
}

// firstKeyword skips leading comments and white space. It returns the first word in upper case
// and the statement starting at that word.
func (q queryEvent) firstKeyword() (word, rest string) {
	s := skipSpace(q.text)
	end := strings.IndexFunc(s, func(r rune) bool { return r != '_' && (r < 'A' || r > 'Z') && (r < 'a' || r > 'z') })
	if end < 0 {
		end = len(s)
	}
	return strings.ToUpper(s[:end]), s
}

// skipSpace skips white space and comments, except executable comments (/*! and /*M!).
func skipSpace(s string) string {
	for {
		s = strings.TrimLeft(s, " \t\r\n\v\f;(")
		n, _ := sqlscan.Comment(s)
		if opener, _ := sqlscan.Versioned(s); n == 0 || opener != "" {
			return s
		}
		s = s[n:]
	}
}

// DecodeText converts text from the named MySQL character set to UTF-8, in the same way as
// column values. It returns false if the character set is unknown or the result is not valid
// UTF-8.
func DecodeText(charsetName string, text []byte) (string, bool) {
	decoded, err := column.ToUTF8(charsetName, string(text))
	if err != nil {
		return "", false
	}
	return decoded, utf8.ValidString(decoded)
}

// toUTF8 converts a statement from its session's character_set_client.
func toUTF8(collation uint16, text string) (string, error) {
	if collation == 0 {
		return text, nil
	}
	name, ok := schema.CollationCharset(uint64(collation))
	if !ok {
		return "", fmt.Errorf("statement has an unknown character set: collation id %d; upgrade cdcd, or report the id and the server's version", collation)
	}
	if name == "binary" {
		return text, nil
	}
	return column.ToUTF8(name, text)
}
