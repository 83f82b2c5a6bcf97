package codec

import (
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"
)

func newBytes(name string, size int) *Codec {
	switch name {
	case "bit":
		return &Codec{Code: mysql.MYSQL_TYPE_BIT, Metadata: []byte{byte(size % 8), byte(size / 8)}, Zero: strings.Repeat("\x00", (size+7)/8), Encode: withLength(0)}
	case "binary":
		return &Codec{
			Code: mysql.MYSQL_TYPE_STRING, Metadata: []byte{mysql.MYSQL_TYPE_STRING, byte(size)}, Binary: true,
			Pad:    func(s string) string { return s + strings.Repeat("\x00", size-len(s)) },
			Encode: func(s string) []byte { return withLength(1)(strings.TrimRight(s, "\x00")) },
		}
	case "varbinary":
		return &Codec{Code: mysql.MYSQL_TYPE_VARCHAR, Metadata: littleEndian(size, 2), Binary: true, Encode: withLength(min(1+size/256, 2))}
	case "vector":
		return &Codec{Code: mysql.MYSQL_TYPE_VECTOR, Metadata: []byte{4}, Binary: true, Encode: withLength(4)}
	case "point", "geometry":
		return &Codec{Code: mysql.MYSQL_TYPE_GEOMETRY, Metadata: []byte{4}, Encode: withLength(4)}
	case "json":
		return &Codec{Code: mysql.MYSQL_TYPE_JSON, Metadata: []byte{4}, Zero: "null", Encode: func(s string) []byte { return withLength(4)(encodeJSON(s)) }}
	}
	return nil
}

// withLength returns an encoder that prefixes a value with its length, in size bytes.
func withLength(size int) func(string) []byte {
	return func(s string) []byte { return append(littleEndian(len(s), size), s...) }
}

// newMembers returns an ENUM or SET of up to eight labels.
func newMembers(name string, labels []string) *Codec {
	c := &Codec{Code: mysql.MYSQL_TYPE_STRING, Labels: labels}
	c.Encode = func(s string) []byte { return littleEndian(c.Number(s), 1) }
	switch {
	case len(labels) == 0 || len(labels) > 8:
		return nil
	case name == "enum":
		c.Metadata, c.Zero = []byte{mysql.MYSQL_TYPE_ENUM, 1}, labels[0]
		c.Number = func(s string) int64 { return int64(slices.Index(labels, s) + 1) }
	case name == "set":
		c.Metadata = []byte{mysql.MYSQL_TYPE_SET, 1}
		c.Number = func(s string) (bits int64) {
			for i, label := range labels {
				if slices.Contains(strings.Split(s, ","), label) {
					bits |= 1 << i
				}
			}
			return bits
		}
	default:
		return nil
	}
	return c
}
