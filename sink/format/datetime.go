package format

import (
	"math"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// datetimeColumn maps DATETIME, read as if it were UTC.
// Source: io.debezium.time.Timestamp, MicroTimestamp, NanoTimestamp, IsoTimestamp.
func (enc *Encoder) datetimeColumn(c *schema.Column) column {
	col := column{
		accepts: shape.KindsOf(event.Datetime, event.Date),
		literal: datetimeLiteral,
		zero:    shape.Integer(shape.Int64, 0),
	}
	var unit func(us int64) (int64, bool)
	switch enc.cfg.TimeMode {
	case TimeStructured:
		return enc.structuredDatetime(c)
	case TimeConnect:
		col.schema, unit = *shape.Logical(shape.Int64, shape.TimestampName), inMillis
	case TimeISOString:
		col.schema, col.zero = *shape.Logical(shape.String, "io.debezium.time.IsoTimestamp"), shape.Text("1970-01-01T00:00:00Z")
		col.streamed, col.snapshot = enc.isoReading(streamedDatetime), enc.isoReading(jdbcDatetime)
		return col
	case TimeNanoseconds:
		col.schema, unit = *shape.Logical(shape.Int64, "io.debezium.time.NanoTimestamp"), inNanos
	case TimeMicroseconds:
		col.schema, unit = *shape.Logical(shape.Int64, "io.debezium.time.MicroTimestamp"), inMicros
	case TimeAdaptive:
		col.schema, unit = *shape.Logical(shape.Int64, "io.debezium.time.MicroTimestamp"), inMicros
		if c.Scale <= 3 {
			col.schema, unit = *shape.Logical(shape.Int64, "io.debezium.time.Timestamp"), inMillis
		}
	}
	col.streamed, col.snapshot = enc.epochReading(streamedDatetime, unit), enc.epochReading(jdbcDatetime, unit)
	return col
}

// epochReading converts a DATETIME to the time since the epoch. The calendar function validates
// and may adjust the date. The unit function converts microseconds to the output unit.
func (enc *Encoder) epochReading(calendar func(*event.Civil) bool, unit func(us int64) (int64, bool)) shape.Reading {
	return shape.IntegerReading{Kind: shape.Int64, Get: func(v *event.Value) (int64, bool) {
		c := event.UnpackCivil(v.Num)
		if !calendar(&c) {
			return 0, false
		}
		c.Year = enc.adjustYear(c.Year)
		return unit(c.Micros())
	}}
}

// isoReading converts a DATETIME to an ISO 8601 string. The calendar function validates and may
// adjust the date.
func (enc *Encoder) isoReading(calendar func(*event.Civil) bool) shape.Reading {
	return shape.ComputedReading{Kind: shape.String, Plain: true, Append: func(dst []byte, v *event.Value) ([]byte, bool) {
		c := event.UnpackCivil(v.Num)
		if !calendar(&c) {
			return dst, false
		}
		c.Year = enc.adjustYear(c.Year)
		return appendInstant(dst, c.Micros()), true
	}}
}

func streamedDatetime(c *event.Civil) bool { return c.IsDate() }

// jdbcDatetime adjusts c as java.sql.Timestamp does, and reports whether it is a valid date.
// Days that the Gregorian reform skipped move ten days ahead. Year 0 is 1 BC, which Java
// reports as year 1.
func jdbcDatetime(c *event.Civil) bool {
	if c.Year == 0 && c.Month > 0 && c.Day > 0 {
		c.Year = 1
	}
	if c.Year == 1582 && c.Month == 10 && c.Day > 4 && c.Day < 15 {
		c.Day += 10
	}
	return c.IsDate()
}

func inMicros(us int64) (int64, bool) { return us, true }
func inMillis(us int64) (int64, bool) { return event.FloorDiv(us, 1000), true }

// inNanos converts microseconds since the epoch to nanoseconds. It returns false if the result
// overflows int64, as it does before the year 1677 and after 2262.
func inNanos(us int64) (int64, bool) {
	return us * 1000, us <= math.MaxInt64/1000 && us >= math.MinInt64/1000
}

// appendInstant appends an ISO 8601 instant with only as many fractional digits as it needs.
func appendInstant(dst []byte, us int64) []byte {
	c := event.CivilAt(us)
	return c.AppendInstant(dst, c.FractionDigits())
}
