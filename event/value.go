package event

import (
	"bytes"
	"math"
)

// Kind determines how the fields of a [Value] are interpreted.
type Kind uint8

// The kinds of value. Absent means that the row image omits the column (binlog_row_image
// MINIMAL or NOBLOB), so its value is unknown. Default means that an INSERT omitted the column,
// so it has its default value. Both differ from Null.
const (
	Absent Kind = iota
	Null
	Int        // Num is an int64
	Uint       // Num is a uint64
	Float32    // Num is math.Float32bits
	Float64    // Num is math.Float64bits
	Decimal    // Num is the unscaled int64; only for precision <= 18
	BigDecimal // Bytes is MySQL's packed decimal of the column's precision and scale
	Bit        // Num holds the bits as an unsigned integer
	Enum       // Num is the 1-based index, 0 for the invalid empty label
	Set        // Num is a bitmap in which bit 0 is the first member
	Year       // Num is the year, 0 for 0000
	Date       // Num is Civil.Pack of the date; month or day may be 0
	Time       // Num is a signed int64 of microseconds
	Datetime   // Num is Civil.Pack of the value; month or day may be 0
	Timestamp  // Num is an int64 of microseconds since the epoch; 0 is the zero timestamp
	String     // Bytes is UTF-8 text, not validated
	Binary     // Bytes is the data; BINARY(n) lacks its trailing zero bytes
	// JSON means that Bytes is JSON text. Binlog rows use Debezium's formatting, and snapshot
	// rows use the server's. Num is [Escaped] if the text is pre-escaped.
	JSON
	Geometry // Bytes is 4 bytes of SRID, little-endian, then WKB
	Vector   // Bytes is little-endian float32 values
	Default  // no data; the value is the column's DEFAULT
)

// Value is one column value of one row, stored without an interface allocation. Bytes points
// into the event or into a buffer of the reader, so it is valid only until the next call of
// [Rows.Next] on the same Rows.
type Value struct {
	Kind  Kind
	Num   uint64
	Bytes []byte
}

// Same reports whether v and o have equal Kind, Num and Bytes.
func (v *Value) Same(o *Value) bool {
	return v.Kind == o.Kind && v.Num == o.Num && bytes.Equal(v.Bytes, o.Bytes)
}

// Int64 returns Num as a signed number, for Int, Decimal, Time and Timestamp.
func (v *Value) Int64() int64 { return int64(v.Num) }

// Float returns the value of a Float32 or Float64.
func (v *Value) Float() float64 {
	if v.Kind == Float32 {
		return float64(math.Float32frombits(uint32(v.Num)))
	}
	return math.Float64frombits(v.Num)
}
