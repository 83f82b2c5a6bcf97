package format

import (
	"errors"
	"strings"
	"unicode"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - With time.precision.mode=connect or isostring, a NOT NULL value outside a day is written, as
//     -1000 or "108:00:00Z"; Debezium fails or writes the default. Above 596 hours, connect
//     overflows and stops the connector. In a nullable column both write NULL.

// timeColumn maps a TIME column. A MySQL TIME is a signed duration, but
// time.precision.mode=connect and isostring support only a time of day. In those modes, a value
// such as 25:00:00 becomes NULL. If the column is NOT NULL, cdcd publishes the value unchanged,
// whereas Debezium fails or publishes the DEFAULT.
//
// Source: io.debezium.time.MicroTime, NanoTime, IsoTime.
func (enc *Encoder) timeColumn(c *schema.Column) column {
	col := column{accepts: shape.KindsOf(event.Time), literal: timeLiteral, zero: shape.Integer(shape.Int64, 0)}
	switch enc.cfg.TimeMode {
	case TimeStructured:
		return structuredTime(c)
	case TimeConnect:
		col.schema, col.zero = *shape.Logical(shape.Int32, shape.TimeName), shape.Integer(shape.Int32, 0)
		col.streamed = shape.IntegerReading{Kind: shape.Int32, Get: millisOfDay}
		col.required, col.errInvalid = shape.IntegerReading{Kind: shape.Int32, Get: durationMillis}, errLongTime
	case TimeISOString:
		col.schema, col.zero = *shape.Logical(shape.String, "io.debezium.time.IsoTime"), shape.Text("00:00:00Z")
		col.streamed = shape.ComputedReading{Kind: shape.String, Append: appendISOTime, Plain: true}
		col.required = shape.ComputedReading{Kind: shape.String, Append: appendISODuration, Plain: true}
	case TimeNanoseconds:
		col.schema = *shape.Logical(shape.Int64, "io.debezium.time.NanoTime")
		col.streamed = shape.IntegerReading{Kind: shape.Int64, Get: func(v *event.Value) (int64, bool) { return v.Int64() * 1000, true }}
	case TimeAdaptive, TimeMicroseconds:
		col.schema = *shape.Logical(shape.Int64, "io.debezium.time.MicroTime")
		col.streamed = shape.IntegerReading{Kind: shape.Int64}
	}
	return col
}

func isTimeOfDay(us int64) bool { return us >= 0 && us <= event.MicrosPerDay }

func millisOfDay(v *event.Value) (int64, bool) { return v.Int64() / 1000, isTimeOfDay(v.Int64()) }

// errLongTime reports a TIME that overflows 32 bits of milliseconds.
var errLongTime = rowerror.Mark(errors.New("a TIME of more than 596 hours does not fit time.precision.mode=connect: choose another mode"))

func durationMillis(v *event.Value) (int64, bool) {
	ms := v.Int64() / 1000
	return ms, ms == int64(int32(ms))
}

func appendISOTime(dst []byte, v *event.Value) ([]byte, bool) {
	if !isTimeOfDay(v.Int64()) {
		return dst, false
	}
	c := event.CivilAt(v.Int64())
	return append(c.AppendFraction(c.AppendClock(dst), c.FractionDigits()), 'Z'), true
}

func appendISODuration(dst []byte, v *event.Value) ([]byte, bool) {
	if isTimeOfDay(v.Int64()) {
		return appendISOTime(dst, v)
	}
	dst, _ = appendExactTime(dst, v)
	return append(dst, 'Z'), true
}

// timeLiteral parses a TIME literal as the server does: [-][d ]hh[:mm[:ss]][.ffffff], digits that
// end with the seconds, or the time part of a DATETIME literal. It returns false for the other
// notations of a number, such as 1e2, 0x31 and TRUE.
func timeLiteral(d schema.Default) (event.Value, bool) {
	if !d.Quoted && strings.ContainsFunc(d.Text, unicode.IsLetter) {
		return event.Value{}, false
	}
	text, negative := strings.CutPrefix(strings.TrimSpace(d.Text), "-")
	whole, fraction, _ := strings.Cut(text, ".")
	n := parseNumbers(whole)
	const minDatetime = 1e10 // YYMMDDhhmmss
	switch {
	case len(n) == 1 && n[0] >= minDatetime:
		n = []int{n[0] / 1e4 % 100, n[0] / 100 % 100, n[0] % 100}
	case len(n) == 1:
		n = []int{n[0] / 1e4, n[0] / 100 % 100, n[0] % 100}
	case len(n) >= 5:
		n = n[3:]
	case len(n) > 1 && strings.Contains(whole, " "): // the first number counts days
		n = append([]int{n[0]*24 + n[1]}, n[2:]...)
	}
	n = append(n, 0, 0, 0)
	us := int64(n[0]*3600+n[1]*60+n[2])*1e6 + int64(fractionMicros(fraction))
	if negative {
		us = -us
	}
	return event.Value{Kind: event.Time, Num: uint64(us)}, true
}
