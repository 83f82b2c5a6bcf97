package checker

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"strconv"
)

// kind determines how a column's values are compared. The kind of an integer type is its width
// in bytes, because the binlog has no signedness and only the bits can be compared.
type kind byte

const (
	skipped kind = 0 // a type that is not compared
	text    kind = 's'
)

// layout specifies how a table's columns are compared. Byte i is the [kind] of column i.
type layout string

func (l layout) kindAt(column int) kind {
	if column < len(l) {
		return kind(l[column])
	}
	return skipped
}

// image is a row in a canonical form that is the same for the binlog, a topic and a table.
type image struct {
	seed    maphash.Seed
	bytes   []byte
	columns int
}

func newImage() *image { return &image{seed: maphash.MakeSeed()} }

func (m *image) reset() { m.bytes, m.columns = m.bytes[:0], 0 }

// sum returns the row's hash. The hash is never 0, because 0 is reserved for "no row".
func (m *image) sum() uint64 {
	return max(1, maphash.Bytes(m.seed, binary.AppendUvarint(m.bytes, uint64(m.columns))))
}

// hash returns a non-zero hash of b. A nil slice and an empty slice hash differently.
func (m *image) hash(b []byte) uint64 {
	if b == nil {
		return 1
	}
	return max(2, maphash.Bytes(m.seed, b))
}

func (m *image) addNull(k kind) { m.addValue(k, 'n', nil) }

func (m *image) addText(k kind, value []byte) {
	if k != text && k != skipped {
		m.addValue(k, '?', value)
		return
	}
	m.addValue(k, 's', value)
}

// addInteger appends an integer, given as decimal text, to the row. Only its bits are compared:
// in a TINYINT, -1 equals 255.
func (m *image) addInteger(k kind, value []byte) {
	v, ok := parseInteger(value)
	if k == text || !ok {
		m.addValue(k, '?', value)
		return
	}
	if k < 8 {
		v &= 1<<(8*k) - 1
	}
	var bits [8]byte
	binary.BigEndian.PutUint64(bits[:], v)
	m.addValue(k, 'i', bits[:])
}

func (m *image) addValue(k kind, tag byte, value []byte) {
	m.columns++
	if k == skipped {
		tag, value = 'x', nil
	}
	m.bytes = append(m.bytes, tag)
	m.bytes = binary.AppendUvarint(m.bytes, uint64(len(value)))
	m.bytes = append(m.bytes, value...)
}

// parseInteger parses a signed or unsigned 64-bit decimal.
func parseInteger(b []byte) (uint64, bool) {
	s := string(b)
	if len(b) > 0 && b[0] == '-' {
		v, err := strconv.ParseInt(s, 10, 64)
		return uint64(v), err == nil
	}
	v, err := strconv.ParseUint(s, 10, 64)
	return v, err == nil
}

// unquote reverses a binlog tool's string escaping. mysqlbinlog escapes quotes, backslashes and
// control characters. mariadb-binlog escapes only control characters, as in \x0a, so any other
// backslash is literal.
func unquote(b []byte, mysql bool) []byte {
	if bytes.IndexByte(b, '\\') < 0 {
		return b
	}
	out := make([]byte, 0, len(b))
	for len(b) > 0 {
		c, n := b[0], 1
		if c == '\\' {
			c, n = decodeEscape(b, mysql)
		}
		out, b = append(out, c), b[n:]
	}
	return out
}

// decodeEscape returns the byte that the escape sequence at the start of b encodes, and the
// length of the sequence.
func decodeEscape(b []byte, mysql bool) (byte, int) {
	if len(b) >= 4 && b[1] == 'x' {
		if v, err := strconv.ParseUint(string(b[2:4]), 16, 8); err == nil && (mysql || v < ' ') {
			return byte(v), 4
		}
	}
	if len(b) < 2 || !mysql {
		return b[0], 1
	}
	const codes, chars = `ntrb0Z`, "\n\t\r\b\x00\x1a"
	if i := bytes.IndexByte([]byte(codes), b[1]); i >= 0 {
		return chars[i], 2
	}
	return b[1], 2
}
