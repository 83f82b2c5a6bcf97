package protobuf

import (
	"encoding/binary"
	"math"
	"strconv"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// appendField appends a field. It omits a null, and also a zero value unless the field has
// explicit presence or a wrapper.
// Source: ProtobufData.fromConnectData, com.google.protobuf.DynamicMessage.
func (c Converter) appendField(dst []byte, f *field, v *shape.Value) []byte {
	if v.Null() && f.schema.Default != nil && !c.KeepNulls {
		v = f.schema.Default
	}
	switch {
	case v.Kind == 0 || v.Kind == shape.Pending:
		return dst
	case v.Kind == shape.Array:
		return c.appendList(dst, f, v.Items)
	case v.Kind == shape.Map:
		return c.appendMap(dst, f, v.Items)
	case f.wrapped:
		dst, start := f.beginDelimited(dst)
		inner := wrapperField(f.schema)
		return shape.Sized(c.appendField(dst, &inner, v), start)
	case !f.present && isZero(f.schema, v):
		return dst
	}
	return c.appendBare(f.appendTag(dst), f.schema, v)
}

// isZero reports whether v is the Protobuf default of a scalar field.
func isZero(s *shape.Schema, v *shape.Value) bool {
	return isScalar(s) && v.Num == 0 && len(v.Bytes) == 0
}

// appendBare appends a value without its tag.
func (c Converter) appendBare(dst []byte, s *shape.Schema, v *shape.Value) []byte {
	start := len(dst)
	switch s.Name {
	case shape.DecimalName, shape.DateName, shape.TimeName, shape.TimestampName:
		return shape.Sized(c.appendLogical(append(dst, 0), s, v), start)
	}
	switch v.Kind {
	case shape.Float32:
		return binary.LittleEndian.AppendUint32(dst, math.Float32bits(float32(v.Float())))
	case shape.Float64:
		return binary.LittleEndian.AppendUint64(dst, v.Num)
	case shape.String:
		return appendText(dst, v.Bytes)
	case shape.Bytes:
		return appendBytes(dst, v.Bytes)
	case shape.Struct:
		return shape.Sized(c.appendFields(append(dst, 0), s, v.Items), start)
	}
	return binary.AppendUvarint(dst, v.Num)
}

// appendLogical appends the fields of the well-known message for a decimal, date or time.
func (c Converter) appendLogical(dst []byte, s *shape.Schema, v *shape.Value) []byte {
	if s.Name == shape.DecimalName {
		return appendDecimal(dst, v.Bytes, s.Scale())
	}
	return c.appendTime(dst, s.Name, v.Int64())
}

// appendFields appends the fields of a message.
func (c Converter) appendFields(dst []byte, s *shape.Schema, items []shape.Value) []byte {
	for i := range items {
		f := c.newField(i+1, s.Fields[i].Schema)
		dst = c.appendField(dst, &f, &items[i])
	}
	return dst
}

// appendList appends a repeated field. Numbers are packed; other elements each have their own
// tag.
func (c Converter) appendList(dst []byte, f *field, items []shape.Value) []byte {
	s := f.schema.Items
	if len(items) == 0 {
		return dst
	}
	if wireType(s) != wireBytes && !c.needsWrapper(s) {
		dst, start := f.beginDelimited(dst)
		for i := range items {
			dst = c.appendBare(dst, s, &items[i])
		}
		return shape.Sized(dst, start)
	}
	item := field{schema: s, tag: f.tag, present: true, wrapped: c.needsWrapper(s)}
	for i := range items {
		dst = c.appendField(dst, &item, &items[i])
	}
	return dst
}

// appendMap appends a map: a message for each entry.
func (c Converter) appendMap(dst []byte, f *field, items []shape.Value) []byte {
	entry := &shape.Schema{Kind: shape.Struct, Fields: entryFields(f.schema)}
	for i := 0; i < len(items); i += 2 {
		var start int
		dst, start = f.beginDelimited(dst)
		dst = shape.Sized(c.appendFields(dst, entry, items[i:i+2]), start)
	}
	return dst
}

func appendBytes(dst, b []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(b))), b...)
}

func appendText(dst, text []byte) []byte {
	if utf8.Valid(text) {
		return appendBytes(dst, text)
	}
	return shape.Sized(java.AppendUTF8(append(dst, 0), text), len(dst))
}

// appendNumber appends a varint field of a well-known type, unless it is zero.
func appendNumber(dst []byte, number byte, n int64) []byte {
	if n == 0 {
		return dst
	}
	return binary.AppendUvarint(append(dst, number<<3|wireVarint), uint64(n))
}

// appendDecimal appends the fields of a confluent.type.Decimal. The precision is that of the
// value, not of the column.
// Source: DecimalUtils.fromBigDecimal.
func appendDecimal(dst, unscaled []byte, scale int) []byte {
	dst = appendBytes(append(dst, 1<<3|wireBytes), unscaled)
	return appendNumber(appendNumber(dst, 2, int64(countDigits(unscaled))), 3, int64(scale))
}

func countDigits(unscaled []byte) int {
	var buf [100]byte
	if len(unscaled) > 8 {
		text := java.AppendDecimal(buf[:0], unscaled, 0)
		if text[0] == '-' {
			text = text[1:]
		}
		return len(text)
	}
	n := java.UnscaledInt64(unscaled)
	if n < 0 {
		n = -n // MinInt64 overflows, but is correct as a uint64
	}
	return len(strconv.AppendUint(buf[:0], uint64(n), 10))
}

// appendTime appends the fields of the message for a Kafka Connect Date, Time or Timestamp.
func (c Converter) appendTime(dst []byte, name string, n int64) []byte {
	const day = event.MicrosPerDay / 1000
	switch name {
	case shape.DateName:
		year, month, day := c.calendarDate(n)
		return appendNumber(appendNumber(appendNumber(dst, 1, year), 2, month), 3, day)
	case shape.TimeName:
		if n == day { // Java treats 24:00:00 as midnight
			n = 0
		}
		dst = appendNumber(appendNumber(dst, 1, n/3600_000), 2, n/60_000%60)
		return appendNumber(appendNumber(dst, 3, n/1000%60), 4, n%1000*1e6)
	}
	seconds := event.FloorDiv(n, 1000)
	return appendNumber(appendNumber(dst, 1, seconds), 2, (n-1000*seconds)*1e6)
}

// gregorianStart is the first day of the Gregorian calendar, 1582-10-15, in days since the epoch.
const gregorianStart = -141427

// calendarDate converts days since the epoch to a date. Unless c.Gregorian is set, dates before
// October 1582 use the Julian calendar, as in java.util.Calendar, and Java consumers convert them back.
func (c Converter) calendarDate(days int64) (year, month, day int64) {
	if days >= gregorianStart || c.Gregorian {
		date := event.CivilAt(days * event.MicrosPerDay)
		return int64(date.Year), int64(date.Month), int64(date.Day)
	}
	n := days + 2440588 + 32082 // days since March 1 of the leap year -4800
	year = (4*n + 3) / 1461
	n -= 1461 * year / 4
	m := (5*n + 2) / 153
	return year - 4800 + m/10, m + 3 - 12*(m/10), n - (153*m+2)/5 + 1
}
