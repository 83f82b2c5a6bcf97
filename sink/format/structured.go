package format

import (
	"slices"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// component is a field of a date or time under time.precision.mode=structured.
type component struct {
	name    string
	kind    shape.Kind
	reading shape.Reading
}

func computedComponent(name string, kind shape.Kind, get func(v *event.Value) int64) component {
	return component{name, kind, shape.IntegerReading{Kind: kind, Get: func(v *event.Value) (int64, bool) { return get(v), true }}}
}

func constantComponent(name string, kind shape.Kind, v shape.Value) component {
	return component{name, kind, shape.ConstantReading{Value: v}}
}

// specialValue returns the field that marks an infinity. It is always null, because MySQL and
// MariaDB have no infinite dates.
func specialValue() component { return constantComponent("specialValue", shape.String, shape.Value{}) }

func precisionComponent(c *schema.Column) component {
	return constantComponent("precision", shape.Int32, int32OrNull(typeLength(c)))
}

// structuredColumn returns a struct column with the given components. Its schema has no
// default, because Kafka Connect rejects defaults for structs.
func structuredColumn(name string, accepts shape.Kinds, exact func(schema.Default) (event.Value, bool), components []component) column {
	s := shape.StructOf("io.debezium.time." + name)
	for _, c := range components {
		s.Fields = append(s.Fields, shape.Field{Name: c.name, Schema: shape.Plain(c.kind).Maybe()})
	}
	r := structReading(components)
	return column{schema: *s, accepts: accepts, streamed: r, exactLiteral: exact, zero: readValue(r, event.Value{})}
}

func structReading(components []component) (r shape.StructReading) {
	for _, c := range components {
		r.Fields = append(r.Fields, c.reading)
	}
	return r
}

// calendar splits a temporal column value into its date and time components.
type calendar func(v *event.Value) event.Civil

func (at calendar) dateComponents() []component {
	return []component{
		computedComponent("year", shape.Int32, func(v *event.Value) int64 { return int64(at(v).Year) }),
		computedComponent("month", shape.Int8, func(v *event.Value) int64 { return int64(at(v).Month) }),
		computedComponent("day", shape.Int8, func(v *event.Value) int64 { return int64(at(v).Day) }),
	}
}

func (at calendar) datetimeComponents(more ...component) []component {
	return slices.Concat(at.dateComponents(), []component{
		computedComponent("hour", shape.Int8, func(v *event.Value) int64 { return int64(at(v).Hour) }),
		computedComponent("minute", shape.Int8, func(v *event.Value) int64 { return int64(at(v).Minute) }),
		computedComponent("second", shape.Int8, func(v *event.Value) int64 { return int64(at(v).Second) }),
		computedComponent("nanos", shape.Int32, func(v *event.Value) int64 { return int64(at(v).Us) * 1000 }),
	}, more)
}

// asStored returns the date and time of v unchanged. It is used for snapshot values, to which
// enable.time.adjuster does not apply.
func asStored(v *event.Value) event.Civil { return event.UnpackCivil(v.Num) }

// withAdjustedYear returns the date and time of a binlog value, with enable.time.adjuster
// applied. It leaves a zero or invalid date unchanged.
func (enc *Encoder) withAdjustedYear(v *event.Value) event.Civil {
	c := asStored(v)
	if c.IsDate() {
		c.Year = enc.adjustYear(c.Year)
	}
	return c
}

// inUTC returns the date and time of a TIMESTAMP value in UTC.
func inUTC(v *event.Value) event.Civil {
	if v.Num == 0 {
		return event.Civil{}
	}
	return event.CivilAt(v.Int64())
}

// structuredDate maps DATE to a struct, for time.precision.mode=structured.
// Source: io.debezium.time.StructuredDate.
func (enc *Encoder) structuredDate() column {
	components := func(at calendar) []component { return append(at.dateComponents(), specialValue()) }
	col := structuredColumn("StructuredDate", shape.KindsOf(event.Date, event.Datetime), dateLiteral, components(enc.withAdjustedYear))
	col.snapshot = structReading(components(asStored))
	return col
}

// structuredDatetime maps DATETIME to a struct, for time.precision.mode=structured.
// Source: io.debezium.time.StructuredTimestamp.
func (enc *Encoder) structuredDatetime(c *schema.Column) column {
	components := func(at calendar) []component { return at.datetimeComponents(specialValue(), precisionComponent(c)) }
	col := structuredColumn("StructuredTimestamp", shape.KindsOf(event.Date, event.Datetime), datetimeLiteral, components(enc.withAdjustedYear))
	col.snapshot = structReading(components(asStored))
	return col
}

// structuredTimestamp maps TIMESTAMP to a struct, for time.precision.mode=structured.
// Source: io.debezium.time.StructuredZonedTimestamp.
func structuredTimestamp(c *schema.Column) column {
	return structuredColumn("StructuredZonedTimestamp", shape.KindsOf(event.Timestamp), timestampLiteral, calendar(inUTC).datetimeComponents(
		constantComponent("offsetSeconds", shape.Int32, shape.Integer(shape.Int32, 0)), constantComponent("zoneId", shape.String, shape.Text("Z")),
		specialValue(), precisionComponent(c)))
}

// structuredTime maps TIME to a struct, for time.precision.mode=structured. In a negative TIME,
// every nonzero component is negative.
// Source: io.debezium.time.StructuredDuration.
func structuredTime(c *schema.Column) column {
	none := shape.Integer(shape.Int32, 0)
	return structuredColumn("StructuredDuration", shape.KindsOf(event.Time), timeLiteral, []component{
		constantComponent("years", shape.Int32, none), constantComponent("months", shape.Int32, none), constantComponent("days", shape.Int32, none),
		computedComponent("hours", shape.Int32, func(v *event.Value) int64 { return v.Int64() / 3600e6 }),
		computedComponent("minutes", shape.Int32, func(v *event.Value) int64 { return v.Int64() / 60e6 % 60 }),
		computedComponent("seconds", shape.Int64, func(v *event.Value) int64 { return v.Int64() / 1e6 % 60 }),
		computedComponent("nanos", shape.Int32, func(v *event.Value) int64 { return v.Int64() % 1e6 * 1000 }),
		precisionComponent(c),
	})
}
