package format

import (
	"math"
	"time"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// DatePattern converts a DATE, TIME, DATETIME or TIMESTAMP to an optional string. A value that is not
// a calendar date or a time of day is written as with [Config.ExactValues]. The zero date is null,
// unless that option is set.
type DatePattern struct {
	Pattern    java.TimePattern
	Zone       *time.Location // the time zone for TIMESTAMP values and DATETIME defaults; must not be nil
	SchemaName string
	// OmitDefault omits the column's default from the schema.
	OmitDefault bool
	// ZeroAsEpoch writes the zero date as 1970-01-01 if the column is NOT NULL and has a default.
	ZeroAsEpoch bool
}

// Conversion returns the conversion for a column of one of the four types.
func (p DatePattern) Conversion() Conversion {
	repeatsTimes := !p.Pattern.HasAny(java.OffsetLetters) && setsClocksBack(p.Zone)
	return Conversion{datePattern: true, column: func(enc *Encoder, c *schema.Column) (column, error) {
		f := &dateFormatter{DatePattern: &p, keepsZero: enc.cfg.ExactValues}
		switch c.Type {
		case schema.TypeDate:
			f.kind, f.appendExact = event.Date, appendExactDate
		case schema.TypeDatetime:
			f.kind, f.appendExact = event.Datetime, appendExactDatetime
		case schema.TypeTimestamp:
			f.kind, f.appendExact = event.Timestamp, appendExactTimestamp
		case schema.TypeTime:
			f.kind, f.appendExact, f.keepsZero = event.Time, appendExactTime, true
		default:
			return column{}, unsupportedTypeError(c, "a date converter", "DATE, TIME, DATETIME and TIMESTAMP")
		}
		f.lossless = f.isLossless(c)
		col, _ := enc.exactColumn(schema.ID{}, c)
		col.schema.Name, col.schema.Optional, col.hasOwnDefault = p.SchemaName, true, true
		col.mergesValues = !f.lossless || (f.kind == event.Timestamp && repeatsTimes)
		col.streamed = shape.ComputedReading{Kind: shape.String, Append: f.appendValue, Invert: f.invert}
		col.snapshot = col.streamed
		if !p.OmitDefault {
			f.setDefault(enc, &col, c)
		}
		col.unknownBefore = new(shape.Value)
		if col.schema.Default != nil { // which would replace null
			col.unknownBefore = enc.textColumn().placeholder
		}
		if p.ZeroAsEpoch && !c.Nullable && c.Default.Kind != schema.DefaultNone {
			f.zeroText = p.Pattern.Append(nil, time.Unix(0, 0).UTC())
		}
		col.mergesZero = !f.keepsZero && (f.zeroText != nil || col.schema.Default != nil)
		col.zero = readValue(col.streamed, event.Value{Kind: f.kind})
		return col, nil
	}}
}

// setsClocksBack reports whether a local time occurs twice within the range of TIMESTAMP.
func setsClocksBack(zone *time.Location) bool {
	const week = 7 * 24 * 3600
	previous := math.MinInt
	for at := int64(0); at < math.MaxInt32; at += week {
		_, offset := time.Unix(at, 0).In(zone).Zone()
		if offset < previous {
			return true
		}
		previous = offset
	}
	return false
}

// dateFormatter applies a DatePattern to one column.
type dateFormatter struct {
	*DatePattern

	kind        event.Kind
	appendExact shape.Appender
	zeroText    []byte // replaces the zero date; nil for null
	keepsZero   bool   // takes precedence over zeroText
	lossless    bool
}

func (f *dateFormatter) appendValue(dst []byte, v *event.Value) ([]byte, bool) {
	if v.Num == 0 && !f.keepsZero {
		return append(dst, f.zeroText...), f.zeroText != nil
	}
	us, zone := v.Int64(), time.UTC
	var valid bool
	switch f.kind {
	case event.Time:
		valid = us >= 0 && us < event.MicrosPerDay
	case event.Timestamp:
		valid, zone = us != 0, f.Zone
	default:
		c := event.UnpackCivil(v.Num)
		valid, us = c.IsDate(), c.Micros()
	}
	if !valid {
		return f.appendExact(dst, v)
	}
	return f.Pattern.Append(dst, time.UnixMicro(us).In(zone)), true
}

// setDefault sets the schema's default as the Java classes do, because keys may contain that schema.
// Debezium adjusts the year, and replaces CURRENT_TIMESTAMP and the zero date with the epoch.
// Flink CDC then converts the default from UTC to the zone, even for a DATETIME.
func (f *dateFormatter) setDefault(enc *Encoder, col *column, c *schema.Column) {
	zone := f.Zone
	if f.kind == event.Date {
		zone = time.UTC
	}
	forDefault := *col
	forDefault.zero = shape.Value{Kind: shape.String, Bytes: f.Pattern.Append(nil, time.Unix(0, 0).In(zone))}
	if f.kind == event.Date || f.kind == event.Datetime {
		forDefault.snapshot = shape.ComputedReading{Kind: shape.String, Append: func(dst []byte, v *event.Value) ([]byte, bool) {
			at := event.UnpackCivil(v.Num)
			if !at.IsDate() {
				return f.appendValue(dst, v)
			}
			at.Year = enc.adjustYear(at.Year)
			return f.Pattern.Append(dst, time.UnixMicro(at.Micros()).In(zone)), true
		}}
	}
	forDefault.setDefault(c)
	col.schema.Default = forDefault.schema.Default
}

// isLossless reports whether the text identifies each local time of the column. The first probe
// detects missing fields, and the second adjacent fields of variable width.
func (f *dateFormatter) isLossless(c *schema.Column) bool {
	for _, probe := range []time.Time{time.Date(1987, 11, 23, 22, 47, 58, 123456000, time.UTC), time.Date(2, 3, 4, 5, 6, 7, 0, time.UTC)} {
		switch f.kind {
		case event.Date:
			probe = probe.Truncate(24 * time.Hour)
		case event.Time:
			probe = time.Unix(0, 0).UTC().Add(probe.Sub(probe.Truncate(24 * time.Hour)))
		}
		probe = probe.Truncate(time.Duration(math.Pow10(9 - max(c.Scale, 0))))
		if !f.Pattern.Guess(string(f.Pattern.Append(nil, probe))).Equal(probe) {
			return false
		}
	}
	return true
}

// invert implements [shape.ComputedReading].Invert.
func (f *dateFormatter) invert(text string) ([]event.Value, bool) {
	wall := f.Pattern.Guess(text)
	values := []event.Value{{Kind: f.kind}}
	switch f.kind {
	case event.Time:
		values = append(values, event.Value{Kind: f.kind, Num: uint64(wall.UnixMicro())})
	case event.Timestamp:
		for _, days := range []int{-1, 1} { // the offsets before and after a transition
			_, offset := wall.AddDate(0, 0, days).In(f.Zone).Zone()
			values = append(values, event.Value{Kind: f.kind, Num: uint64(max(0, wall.UnixMicro()-int64(offset)*1e6))})
		}
	default:
		values = append(values, event.Value{Kind: f.kind, Num: event.CivilAt(wall.UnixMicro()).Pack()})
	}
	return values, f.lossless
}
