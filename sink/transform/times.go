package transform

import (
	"fmt"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/sink/shape"
)

// timestampConverter writes a time in another form.
// Source: org.apache.kafka.connect.transforms.TimestampConverter.
type timestampConverter struct {
	side

	field       string // "" for the whole
	target      string
	format      *dateFormat // nil without one
	unit        int64       // of unix times, in a second
	replaceNull bool
}

func newTimestampConverter(o *Options, s side) Transform {
	t := &timestampConverter{
		side: s, field: o.text("field", ""), target: o.text("target.type", ""), replaceNull: o.replacesNull(),
		unit: map[string]int64{"milliseconds": 1e3, "seconds": 1, "microseconds": 1e6, "nanoseconds": 1e9}[o.choice("unix.precision", "milliseconds", "seconds", "microseconds", "nanoseconds")],
	}
	switch t.target {
	case "string", "unix", "Date", "Time", "Timestamp":
	default:
		o.fail("target.type", "%q: want one of string, unix, Date, Time, Timestamp", t.target)
	}
	if pattern := o.text("format", ""); strings.TrimSpace(pattern) != "" {
		var err error
		if t.format, err = parseDateFormat(pattern); err != nil {
			o.fail("format", "%v", err)
		}
	} else if t.target == "string" {
		o.fail("format", "is required by target.type=string")
	}
	return t
}

func (t *timestampConverter) Apply(_ *Context, r *Record) (bool, error) {
	n := t.side.present(r)
	if n == nil {
		return true, nil
	}
	if t.field == "" {
		whole, err := t.converted(n)
		*t.side.of(r) = whole
		return true, err
	}
	f, err := open(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	for i, name := range f.names {
		if name == t.field {
			if f.parts[i], err = t.converted(f.parts[i]); err != nil {
				return false, fmt.Errorf("field %s: %w", name, err)
			}
		}
	}
	made := f.closed()
	made.Schema.Optional = n.Schema.Optional
	*t.side.of(r) = made
	return true, nil
}

// converted is a part with the target's type.
func (t *timestampConverter) converted(n *shape.Node) (*shape.Node, error) {
	read, err := t.reader(n.Schema)
	if err != nil {
		return nil, err
	}
	var s *shape.Schema
	switch t.target {
	case "string":
		s = shape.Plain(shape.String)
	case "unix":
		s = shape.Plain(shape.Int64)
	case "Date":
		s = shape.Logical(shape.Int32, shape.DateName)
	case "Time":
		s = shape.Logical(shape.Int32, shape.TimeName)
	default:
		s = shape.Logical(shape.Int64, shape.TimestampName)
	}
	if n.Schema.Optional {
		s = s.Maybe()
	}
	return computed(s, n, func(v shape.Value, _ *shape.Row) (shape.Value, error) {
		if v.Null() {
			return v, nil
		}
		ms, err := read(v)
		if err != nil {
			return v, err
		}
		return t.write(ms), nil
	}), nil
}

// reader reads a value as milliseconds since the epoch.
func (t *timestampConverter) reader(s *shape.Schema) (func(v shape.Value) (int64, error), error) {
	const day = event.MicrosPerDay / 1000
	switch {
	case s.Name == shape.DateName:
		return func(v shape.Value) (int64, error) { return v.Int64() * day, nil }, nil
	case s.Name == shape.TimeName, s.Name == shape.TimestampName:
		return func(v shape.Value) (int64, error) { return v.Int64(), nil }, nil
	case s.Kind == shape.Int64:
		return func(v shape.Value) (int64, error) {
			if t.unit < 1e3 {
				return v.Int64() * 1e3, nil
			}
			return v.Int64() / (t.unit / 1e3), nil
		}, nil
	case s.Kind == shape.String && t.format != nil:
		return func(v shape.Value) (int64, error) { return t.format.parse(string(v.Bytes)) }, nil
	case s.Kind == shape.String:
		return nil, fmt.Errorf("the option format is needed to read a text")
	}
	return nil, fmt.Errorf("the type %s is no time: an INT64, a text or a time of Kafka Connect is", s)
}

func (t *timestampConverter) write(ms int64) shape.Value {
	const day = event.MicrosPerDay / 1000
	switch t.target {
	case "string":
		return shape.Value{Kind: shape.String, Bytes: t.format.append(nil, ms)}
	case "unix":
		if t.unit < 1e3 {
			return shape.Integer(shape.Int64, ms/1e3)
		}
		return shape.Integer(shape.Int64, ms*(t.unit/1e3))
	case "Date":
		return shape.Integer(shape.Int32, event.FloorDiv(ms, day))
	case "Time":
		return shape.Integer(shape.Int32, ms-event.FloorDiv(ms, day)*day)
	}
	return shape.Integer(shape.Int64, ms)
}

// timestampRouter names the topic by the record's time.
// Source: org.apache.kafka.connect.transforms.TimestampRouter.
type timestampRouter struct {
	topic string
	time  *dateFormat
}

func newTimestampRouter(o *Options) Transform {
	t := &timestampRouter{topic: o.text("topic.format", "${topic}-${timestamp}")}
	var err error
	if t.time, err = parseDateFormat(o.text("timestamp.format", "yyyyMMdd")); err != nil {
		o.fail("timestamp.format", "%v", err)
	}
	return t
}

func (t *timestampRouter) Apply(c *Context, r *Record) (bool, error) {
	if r.Timestamp == nil {
		return false, fmt.Errorf("the record has no time yet: a transform in front of this one must give it one, as EventRouter does")
	}
	stamp, err := c.Ask(func(row *shape.Row) (shape.Value, error) {
		v, err := r.Timestamp.Value(row)
		return shape.Value{Kind: shape.String, Bytes: t.time.append(nil, v.Int64())}, err
	})
	if err == nil {
		r.Topic = strings.NewReplacer("${topic}", r.Topic, "${timestamp}", string(stamp.Bytes)).Replace(t.topic)
	}
	return true, err
}

// dateFormat is a pattern of java.text.SimpleDateFormat, in UTC.
type dateFormat struct {
	layout string // of package time
	parts  []datePart
}

// datePart is a run of one letter, or text.
type datePart struct {
	letter byte // 0 for text
	text   string
}

// layouts are what the letters of a pattern are to package time, by how many there are.
var layouts = map[string]string{
	"yyyy": "2006", "yy": "06", "y": "2006", "MMMM": "January", "MMM": "Jan", "MM": "01", "M": "1", "dd": "02", "d": "2", "DDD": "002",
	"HH": "15", "hh": "03", "h": "3", "mm": "04", "m": "4", "ss": "05", "s": "5", "SSS": "000", "a": "PM",
	"EEEE": "Monday", "EEE": "Mon", "EE": "Mon", "E": "Mon", "XXX": "Z07:00", "XX": "Z0700", "X": "Z07", "Z": "-0700", "z": "MST",
}

func parseDateFormat(pattern string) (*dateFormat, error) {
	f := &dateFormat{}
	for rest := pattern; rest != ""; {
		c := rest[0]
		switch {
		case c == '\'':
			text, after, ok := quotedDate(rest)
			if !ok {
				return nil, fmt.Errorf("%q: a quote is not closed", pattern)
			}
			f.parts, rest = append(f.parts, datePart{text: text}), after
		case c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z':
			n := len(rest) - len(strings.TrimLeft(rest, string(c)))
			if _, ok := layouts[rest[:n]]; !ok && rest[:n] != "H" {
				return nil, fmt.Errorf("%q: %s is not known: yyyy, MM, dd, HH, mm, ss, SSS, EEE, a, XXX and their like are", pattern, rest[:n])
			}
			f.parts, rest = append(f.parts, datePart{letter: c, text: rest[:n]}), rest[n:]
		default:
			f.parts, rest = append(f.parts, datePart{text: rest[:1]}), rest[1:]
		}
	}
	for _, p := range f.parts {
		switch {
		case p.letter == 0:
			f.layout += p.text
		case p.text == "H":
			f.layout += "15"
		case p.letter == 'S':
			f.layout += "000" // Go takes a fraction after a point or a comma
		default:
			f.layout += layouts[p.text]
		}
	}
	return f, nil
}

// quotedDate reads a text in quotes, in which two are one. Two alone are a quote.
func quotedDate(pattern string) (text, rest string, ok bool) {
	if rest, ok = strings.CutPrefix(pattern, "''"); ok {
		return "'", rest, true
	}
	for rest = pattern[1:]; ; rest = rest[1:] {
		part, after, closed := strings.Cut(rest, "'")
		if !closed {
			return "", "", false
		}
		if text += part; !strings.HasPrefix(after, "'") {
			return text, after, true
		}
		text, rest = text+"'", after
	}
}

func (f *dateFormat) append(dst []byte, ms int64) []byte {
	at := time.UnixMilli(ms).UTC()
	for _, p := range f.parts {
		switch {
		case p.letter == 0:
			dst = append(dst, p.text...)
		case p.letter == 'S':
			dst = fmt.Appendf(dst, "%03d", at.Nanosecond()/1e6)
		case p.text == "H":
			dst = fmt.Appendf(dst, "%d", at.Hour())
		case p.letter == 'z':
			dst = append(dst, "UTC"...)
		default:
			dst = at.AppendFormat(dst, layouts[p.text])
		}
	}
	return dst
}

// parse reads a text. The error does not have it: it is a value of a row.
func (f *dateFormat) parse(text string) (int64, error) {
	at, err := time.Parse(f.layout, text)
	if err != nil {
		return 0, fmt.Errorf("a text does not match the format")
	}
	return at.UnixMilli(), nil
}
