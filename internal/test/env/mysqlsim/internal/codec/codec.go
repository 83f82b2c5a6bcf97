package codec

import (
	"cmp"
	"encoding/binary"
	"strconv"

	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// Codec describes a column type.
type Codec struct {
	Code     byte   // in the table map
	Metadata []byte // in the table map
	Numeric  bool   // the table map reports its signedness
	Unsigned bool
	Binary   bool   // the table map reports the character set binary
	Zero     string // the implicit default
	Labels   []string

	Encode func(value string) []byte // returns a value as it appears in a row event
	Pad    func(value string) string // completes a literal; may be nil
	Number func(value string) int64  // nil except for ENUM and SET
}

// New returns the codec of a type with a lower-case name.
func New(name string, args []string, unsigned bool) *Codec {
	var sizes [2]int
	for i, arg := range args[:min(len(args), len(sizes))] {
		sizes[i], _ = strconv.Atoi(arg) // labels have no size
	}
	if c := newNumber(name, sizes[0], sizes[1]); c != nil {
		c.Numeric, c.Unsigned = true, c.Unsigned || unsigned
		return c
	}
	if c := cmp.Or(newTemporal(name, sizes[0]), newBytes(name, sizes[0]), newMembers(name, args)); c != nil {
		return c
	}
	panic(sqlerr.Unsupported("column type %s", name))
}

func littleEndian[T int | int64 | uint32 | uint64](n T, size int) []byte {
	return binary.LittleEndian.AppendUint64(nil, uint64(n))[:size]
}

func bigEndian(n int64, size int) []byte {
	return binary.BigEndian.AppendUint64(nil, uint64(n))[8-size:]
}

// must returns the result of parsing a value, or reports that the value is unsupported.
func must[T any](v T, err error) T {
	if err != nil {
		panic(sqlerr.Unsupported("value: %v", err))
	}
	return v
}

func parseInt(s string) int64 { return must(strconv.ParseInt(s, 10, 64)) }
