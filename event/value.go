package event

import (
	"bytes"
	"math"
)

// Kind says how to read a [Value].
type Kind uint8

// Null, Absent and Default are different things. Absent means that the row
// image does not hold the column (binlog_row_image MINIMAL or NOBLOB), and that
// nobody knows its value; Default, in a created row, that the statement did not
// name the column, which has what its definition gives it.
const (
	Absent Kind = iota
	Null
	Int        // Num is an int64
	Uint       // Num is a uint64
	Float32    // Num is math.Float32bits
	Float64    // Num is math.Float64bits
	Decimal    // Num is the unscaled int64; only for precision <= 18
	BigDecimal // Bytes is MySQL's packed decimal of the column's precision and scale
	Bit        // Num holds the bits, most significant first as the number they spell
	Enum       // Num is the 1-based index, 0 for the invalid empty label
	Set        // Num is the bitmap, bit 0 the first member
	Year       // Num is the year, 0 for 0000
	Date       // Num is a packed Civil without time; zero parts are kept
	Time       // Num is an int64 of microseconds, negative below zero
	Datetime   // Num is a packed Civil; zero parts are kept
	Timestamp  // Num is an int64 of microseconds since the epoch; 0 is the zero timestamp
	String     // Bytes is text in UTF-8, invalid input possible
	Binary     // Bytes is raw; BINARY(n) without its trailing zero bytes
	JSON       // Bytes is JSON text as Debezium prints it: of a copied row as the server does. See [Escaped]
	Geometry   // Bytes is 4 bytes of SRID, little-endian, then WKB
	Vector     // Bytes is little-endian float32 values
	Default    // nothing: the value is the column's DEFAULT
)

// Value is one column of one row, unboxed. Bytes aliases the event's buffer or
// the reader's scratch space and is valid until the next call of Rows.Next on
// the same Rows.
type Value struct {
	Kind  Kind
	Num   uint64
	Bytes []byte
}

// Same reports whether two values were read alike: of one kind, with equal number and bytes.
func (v *Value) Same(o *Value) bool {
	return v.Kind == o.Kind && v.Num == o.Num && bytes.Equal(v.Bytes, o.Bytes)
}

// Int64 returns Num as a signed number, for Int, Decimal, Time and Timestamp.
func (v *Value) Int64() int64 { return int64(v.Num) }

// Float returns the number of a Float32 or Float64.
func (v *Value) Float() float64 {
	if v.Kind == Float32 {
		return float64(math.Float32frombits(uint32(v.Num)))
	}
	return math.Float64frombits(v.Num)
}
