package plain

import (
	"bytes"
	"encoding/base64"
	"strconv"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// Simple writes values as SimpleHeaderConverter does. The output resembles JSON, but only
// nested strings are quoted.
// Source: org.apache.kafka.connect.data.Values.convertToString.
type Simple struct{}

var _ shape.Printer = Simple{}

// Compile implements [shape.Printer].
func (Simple) Compile(_ string, nodes ...*shape.Node) ([]*shape.Program, error) {
	return compileNodes(appendSimple, nodes), nil
}

// Writer implements [shape.Printer].
func (Simple) Writer(_ string, s *shape.Schema) (shape.Writer, error) {
	return newWriter(appendSimple, s), nil
}

// Gap implements [shape.Printer].
func (Simple) Gap(f shape.Field) (int, shape.Writer) {
	return len("null"), newWriter(appendInner, f.Schema)
}

func appendSimple(dst []byte, s *shape.Schema, v *shape.Value, late *int) []byte {
	switch {
	case v.Kind == shape.String:
		return appendText(dst, v.Bytes)
	case v.Kind == shape.Bytes && s.Name != shape.DecimalName:
		return base64.StdEncoding.AppendEncode(dst, v.Bytes)
	}
	return appendInner(dst, s, v, late)
}

// appendInner appends a value in the form that it has inside a struct, map or array.
func appendInner(dst []byte, s *shape.Schema, v *shape.Value, late *int) []byte {
	v = s.Or(v)
	switch v.Kind {
	case 0:
		return append(dst, "null"...)
	case shape.Pending:
		*late = len(dst)
		return append(dst, "null"...)
	case shape.Boolean:
		return strconv.AppendBool(dst, v.Num != 0)
	case shape.Float32:
		return java.AppendFloat(dst, v.Float(), 32)
	case shape.Float64:
		return java.AppendFloat(dst, v.Float(), 64)
	case shape.String:
		return appendQuoted(dst, v.Bytes)
	case shape.Bytes:
		if s.Name == shape.DecimalName {
			return java.AppendDecimal(dst, v.Bytes, s.Scale())
		}
		return append(base64.StdEncoding.AppendEncode(append(dst, '"'), v.Bytes), '"')
	case shape.Struct:
		dst = append(dst, '{')
		for i := range v.Items {
			dst = append(appendQuoted(printing.AppendComma(dst, i), []byte(s.Fields[i].Name)), ':')
			dst = appendInner(dst, s.Fields[i].Schema, &v.Items[i], late)
		}
		return append(dst, '}')
	case shape.Map:
		dst = append(dst, '{')
		for i := 0; i < len(v.Items); i += 2 {
			dst = append(appendInner(printing.AppendComma(dst, i), s.Keys, &v.Items[i], late), ':')
			dst = appendInner(dst, s.Items, &v.Items[i+1], late)
		}
		return append(dst, '}')
	case shape.Array:
		dst = append(dst, '[')
		for i := range v.Items {
			dst = appendInner(printing.AppendComma(dst, i), s.Items, &v.Items[i], late)
		}
		return append(dst, ']')
	}
	return appendInteger(dst, s, v)
}

// appendInteger appends an integer, formatted as a date if the schema is a Date, Time or
// Timestamp.
func appendInteger(dst []byte, s *shape.Schema, v *shape.Value) []byte {
	ms := v.Int64()
	switch s.Name {
	case shape.DateName:
		return appendDate(dst, ms*event.MicrosPerDay)
	case shape.TimestampName:
		return appendDate(dst, ms*1000)
	case shape.TimeName:
		if ms < 0 || ms*1000 > event.MicrosPerDay { // a MySQL TIME that is not a time of day
			return append(shape.AppendDuration(dst, ms*1000, 3), 'Z')
		}
		return appendDate(dst, ms*1000)
	}
	return strconv.AppendInt(dst, v.Int64(), 10)
}

// appendDate formats microseconds since the epoch like a java.util.Date header: as a time if
// the value is less than a day, as a date if it is midnight, and as a timestamp otherwise.
// Source: Values.dateFormatFor.
func appendDate(dst []byte, us int64) []byte {
	c := event.CivilAt(us)
	switch {
	case us < event.MicrosPerDay:
		return append(c.AppendFraction(c.AppendClock(dst), 3), 'Z')
	case us%event.MicrosPerDay == 0:
		return c.AppendDate(dst)
	}
	return c.AppendInstant(dst, 3)
}

// appendQuoted quotes text. Only quotes and backslashes are escaped.
func appendQuoted(dst, text []byte) []byte {
	dst = append(dst, '"')
	for {
		i := bytes.IndexAny(text, `"\`)
		if i < 0 {
			return append(appendText(dst, text), '"')
		}
		dst = append(appendText(dst, text[:i]), '\\', text[i])
		text = text[i+1:]
	}
}
