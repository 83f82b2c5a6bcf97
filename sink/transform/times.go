package transform

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - Patterns and StringConverter use the Gregorian calendar for dates before 15 October 1582, so
//     that the text equals MySQL's. Java uses the Julian calendar.
//   - A conversion from string to string always writes UTC. Java switches to the last zone name
//     that it has parsed.
//   - A rare zone name, a date from before the zone's current offset, an exponent, non-ASCII digits
//     or a huge number is an error, because Java's result can depend on its version.

const millisPerDay int64 = event.MicrosPerDay / 1000

// timestampConverter converts a time to another representation.
// Source: org.apache.kafka.connect.transforms.TimestampConverter.
type timestampConverter struct {
	side

	field       string // "" for the whole key or value
	target      string
	pattern     string
	format      *java.DateFormat // the compiled "format" option; nil if it is not set
	unit        time.Duration    // the unit of Unix times, from unix.precision
	replaceNull bool
}

func newTimestampConverter(o *Options, s side) Transform {
	units := map[string]time.Duration{
		"seconds": time.Second, "milliseconds": time.Millisecond, "microseconds": time.Microsecond, "nanoseconds": time.Nanosecond,
	}
	t := &timestampConverter{
		side: s, field: o.readTrimmed("field", ""), target: o.readTrimmed("target.type", ""), pattern: o.readTrimmed("format", ""),
		unit:        units[o.readEnum("unix.precision", "milliseconds", "seconds", "microseconds", "nanoseconds")],
		replaceNull: o.replacesNull(),
	}
	if t.targetSchema() == nil {
		o.addError("target.type", "%q: want one of string, unix, Date, Time, Timestamp", t.target)
	}
	if strings.TrimSpace(t.pattern) != "" {
		t.format = compileDateFormat(o, "format", t.pattern)
	} else if t.target == "string" {
		o.addError("format", "is required if target.type=string")
	}
	return t
}

func compileDateFormat(o *Options, name, pattern string) *java.DateFormat {
	f, err := java.CompileDateFormat(pattern, time.Now())
	if err != nil {
		o.addError(name, "%q: %v", pattern, err)
	}
	return f
}

func (t *timestampConverter) targetSchema() *shape.Schema {
	switch t.target {
	case "string":
		return shape.Plain(shape.String)
	case "unix":
		return shape.Plain(shape.Int64)
	case "Date":
		return shape.Logical(shape.Int32, shape.DateName)
	case "Time":
		return shape.Logical(shape.Int32, shape.TimeName)
	case "Timestamp":
		return shape.Logical(shape.Int64, shape.TimestampName)
	}
	return nil
}

// timeConversions holds the operations of TimestampConverter that have two implementations: the
// current one, and that of cdcd 0.2.
type timeConversions struct {
	parse    func(text []byte) (int64, error) // parses to epoch milliseconds; nil without the "format" option
	format   func(dst []byte, millis int64) []byte
	multiply func(n, factor int64) int64
	days     func(millis int64) (int64, error)
}

func (t *timestampConverter) currentConversions() timeConversions {
	c := timeConversions{multiply: saturatedProduct, days: connectDays}
	if t.format != nil {
		c.parse, c.format = t.format.Parse, t.format.Append
	}
	return c
}

// connectDays converts epoch milliseconds to a Kafka Connect Date: days since the epoch,
// truncated to 32 bits.
func connectDays(millis int64) (int64, error) {
	days := event.FloorDiv(millis, millisPerDay)
	if days < math.MinInt64/millisPerDay {
		return 0, rowerror.Mark(errors.New("the time is out of range for a Date; check unix.precision"))
	}
	return int64(int32(days)), nil
}

// saturatedProduct returns n*factor, clamped to the int64 range like Java's TimeUnit.convert.
func saturatedProduct(n, factor int64) int64 {
	switch limit := math.MaxInt64 / factor; {
	case n > limit:
		return math.MaxInt64
	case n < -limit:
		return math.MinInt64
	}
	return n * factor
}

func (c *timeConversions) convertUnit(n int64, from, to time.Duration) int64 {
	if from > to {
		return c.multiply(n, int64(from/to))
	}
	return n / int64(to/from)
}

func (t *timestampConverter) Apply(c *Context, r *Record) (keep bool, err error) {
	n, conversions := *t.nodePtr(r), t.currentConversions()
	if c.legacyKeys {
		n, conversions = t.nonNullNode(r), t.legacyConversions()
	}
	if n == nil {
		return true, nil
	}
	if t.field == "" {
		*t.nodePtr(r), err = t.convertNode(n, &conversions)
		return true, err
	}
	f, err := copyFields(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	switch i := slices.Index(f.names, t.field); {
	case i < 0:
	case n.IsNull(): // no value to convert, so the field's type is not checked
		f.parts[i] = constantNode(t.schemaFor(f.parts[i]), shape.Value{})
	default:
		if f.parts[i], err = t.convertNode(f.parts[i], &conversions); err != nil {
			return false, fmt.Errorf("field %s: %w", t.field, err)
		}
	}
	*t.nodePtr(r) = f.rebuildStruct()
	return true, nil
}

// schemaFor returns the schema of n's converted value. The schema has no default value.
func (t *timestampConverter) schemaFor(n *shape.Node) *shape.Schema {
	if n.Schema.Optional {
		return t.targetSchema().Maybe()
	}
	return t.targetSchema()
}

// convertNode returns a node that converts the value of n to the type in the target.type
// option.
func (t *timestampConverter) convertNode(n *shape.Node, c *timeConversions) (*shape.Node, error) {
	toMillis, err := t.millisReader(n.Schema, c)
	if err != nil {
		return nil, err
	}
	return computedNode(t.schemaFor(n), n, func(v shape.Value, row *shape.Row) (shape.Value, error) {
		if v.Null() {
			return v, nil
		}
		millis, err := toMillis(v)
		if err != nil {
			return shape.Value{}, err
		}
		return t.targetValue(millis, c, row)
	}), nil
}

// millisReader returns the function that converts a value of the schema to milliseconds since the epoch.
func (t *timestampConverter) millisReader(s *shape.Schema, c *timeConversions) (func(shape.Value) (int64, error), error) {
	switch {
	case s.Name == shape.DateName:
		return func(v shape.Value) (int64, error) { return v.Int64() * millisPerDay, nil }, nil
	case s.Name == shape.TimeName, s.Name == shape.TimestampName:
		return func(v shape.Value) (int64, error) { return v.Int64(), nil }, nil
	case s.Kind == shape.Int64:
		return func(v shape.Value) (int64, error) { return c.convertUnit(v.Int64(), t.unit, time.Millisecond), nil }, nil
	case s.Kind != shape.String:
		return nil, fmt.Errorf("cannot convert the type %s; want INT64, STRING, or Kafka Connect's Date, Time or Timestamp (time.precision.mode=connect)", s)
	}
	return func(v shape.Value) (int64, error) {
		if c.parse == nil {
			return 0, errors.New("the \"format\" option is required to parse a string")
		}
		millis, err := c.parse(v.Bytes)
		if err != nil {
			return 0, rowerror.Mark(problem.Errorf("transform.date", "cannot parse with format %q: %w", t.pattern, err))
		}
		return millis, nil
	}, nil
}

// targetValue converts milliseconds since the epoch to target.type. The row provides memory for
// a string result; it is nil when a constant is converted.
func (t *timestampConverter) targetValue(millis int64, c *timeConversions, row *shape.Row) (shape.Value, error) {
	switch t.target {
	case "string":
		if row == nil {
			return shape.Text(string(c.format(nil, millis))), nil
		}
		return row.Room.Number(millis, c.format), nil
	case "unix":
		return shape.Integer(shape.Int64, c.convertUnit(millis, time.Millisecond, t.unit)), nil
	case "Date":
		days, err := c.days(millis)
		return shape.Integer(shape.Int32, days), err
	case "Time":
		return shape.Integer(shape.Int32, millis-event.FloorDiv(millis, millisPerDay)*millisPerDay), nil
	}
	return shape.Integer(shape.Int64, millis), nil
}

// timestampRouter adds the record's timestamp to the topic name.
// Source: org.apache.kafka.connect.transforms.TimestampRouter.
type timestampRouter struct {
	topic  string
	format *java.DateFormat
}

var errNoTimestamp = problem.New("transform.timestamp", "the record has no timestamp; an earlier transform must set one, as EventRouter does")

func newTimestampRouter(o *Options) Transform {
	return &timestampRouter{
		topic:  o.readTrimmed("topic.format", "${topic}-${timestamp}"),
		format: compileDateFormat(o, "timestamp.format", o.readTrimmed("timestamp.format", "yyyyMMdd")),
	}
}

func (t *timestampRouter) Apply(c *Context, r *Record) (bool, error) {
	timestamp := r.Timestamp
	if timestamp == nil {
		return false, errNoTimestamp
	}
	formatted, err := c.Ask(func(row *shape.Row) (shape.Value, error) {
		v, err := timestamp.Value(row)
		switch {
		case err != nil:
			return v, err
		case v.Null():
			return v, errNoTimestamp
		}
		return shape.Value{Kind: shape.String, Bytes: t.format.Append(nil, v.Int64())}, nil
	})
	if err == nil {
		r.Topic = strings.ReplaceAll(strings.ReplaceAll(t.topic, "${topic}", r.Topic), "${timestamp}", string(formatted.Bytes))
	}
	return true, err
}
