package format

import (
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// dateColumn maps DATE: days since the epoch, or text in isostring mode.
// Source: io.debezium.time.Date, IsoDate.
func (enc *Encoder) dateColumn() column {
	col := column{
		accepts:  shape.KindsOf(event.Date, event.Datetime),
		streamed: shape.IntegerReading{Kind: shape.Int32, Get: enc.epochDays},
		literal:  dateLiteral,
		zero:     shape.Integer(shape.Int32, 0),
	}
	switch enc.cfg.TimeMode {
	case TimeStructured:
		return enc.structuredDate()
	case TimeConnect:
		col.schema = *shape.Logical(shape.Int32, shape.DateName)
	case TimeISOString:
		col.schema = *shape.Logical(shape.String, "io.debezium.time.IsoDate")
		col.streamed, col.zero = shape.ComputedReading{Kind: shape.String, Append: enc.appendISODate, Plain: true}, shape.Text("1970-01-01Z")
	case TimeAdaptive, TimeMicroseconds, TimeNanoseconds:
		col.schema = *shape.Logical(shape.Int32, "io.debezium.time.Date")
	}
	return col
}

func (enc *Encoder) epochDays(v *event.Value) (int64, bool) {
	c := event.UnpackCivil(v.Num)
	if !c.IsDate() {
		return 0, false
	}
	c.Year = enc.adjustYear(c.Year)
	return c.Days(), true
}

func (enc *Encoder) appendISODate(dst []byte, v *event.Value) ([]byte, bool) {
	c := event.UnpackCivil(v.Num)
	if !c.IsDate() {
		return dst, false
	}
	c.Year = enc.adjustYear(c.Year)
	return append(c.AppendDate(dst), 'Z'), true
}

// adjustYear expands a two-digit year to four digits if enable.time.adjuster is set.
// Source: BinlogValueConverters.adjustTemporal.
func (enc *Encoder) adjustYear(year int) int {
	switch {
	case !enc.cfg.TimeAdjuster || year < 0 || year > 99:
		return year
	case year < 70:
		return year + 2000
	default:
		return year + 1900
	}
}

// dateLiteral reads the date of a DATE or DATETIME literal.
func dateLiteral(d schema.Default) (event.Value, bool) {
	v, ok := datetimeLiteral(d)
	c := event.UnpackCivil(v.Num)
	return event.Value{Kind: event.Date, Num: event.Civil{Year: c.Year, Month: c.Month, Day: c.Day}.Pack()}, ok
}

// datetimeLiteral parses year, month and day, and optionally hour, minute, second and fraction,
// with any separators. Like Debezium, it treats other input as the zero date.
// Source: BinlogDefaultValueConverter.
func datetimeLiteral(d schema.Default) (event.Value, bool) {
	whole, fraction, _ := strings.Cut(d.Text, ".")
	n := parseNumbers(whole)
	if len(n) < 3 {
		return event.Value{Kind: event.Datetime}, true
	}
	n = append(n, 0, 0, 0)
	c := event.Civil{Year: n[0], Month: n[1], Day: n[2], Hour: n[3], Minute: n[4], Second: n[5], Us: fractionMicros(fraction)}
	return event.Value{Kind: event.Datetime, Num: c.Pack()}, true
}

// parseNumbers returns the runs of digits in s.
func parseNumbers(s string) (list []int) {
	for _, f := range strings.FieldsFunc(s, func(r rune) bool { return r < '0' || r > '9' }) {
		n, _ := strconv.Atoi(f)
		list = append(list, n)
	}
	return list
}

func fractionMicros(digits string) int {
	n, _ := strconv.Atoi((digits + "000000")[:6])
	return n
}
