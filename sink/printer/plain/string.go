package plain

import (
	"strconv"
	"time"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// String writes values as StringConverter does, in the format of Java's toString.
type String struct{}

var _ shape.Printer = String{}

// Compile implements [shape.Printer].
func (String) Compile(_ string, nodes ...*shape.Node) ([]*shape.Program, error) {
	return compileNodes(appendJava, nodes), nil
}

// Writer implements [shape.Printer].
func (String) Writer(_ string, s *shape.Schema) (shape.Writer, error) {
	return newWriter(appendJava, s), nil
}

// Gap implements [shape.Printer].
func (String) Gap(f shape.Field) (int, shape.Writer) {
	write := newWriter(appendJava, f.Schema)
	return 0, func(dst []byte, v *shape.Value) []byte {
		return write(append(append(append(dst, ','), f.Name...), '='), v)
	}
}

func appendJava(dst []byte, s *shape.Schema, v *shape.Value, late *int) []byte {
	switch v.Kind {
	case 0:
		return append(dst, "null"...)
	case shape.Boolean:
		return strconv.AppendBool(dst, v.Num != 0)
	case shape.Float32:
		return java.AppendFloat(dst, v.Float(), 32)
	case shape.Float64:
		return java.AppendFloat(dst, v.Float(), 64)
	case shape.String:
		return appendText(dst, v.Bytes)
	case shape.Bytes:
		return appendJavaBytes(dst, s, v.Bytes)
	case shape.Struct:
		return appendJavaStruct(dst, s, v.Items, late)
	case shape.Map:
		dst = append(dst, '{')
		for i := 0; i < len(v.Items); i += 2 {
			dst = append(appendJava(appendSeparator(dst, i), s.Keys, &v.Items[i], late), '=')
			dst = appendJava(dst, s.Items, &v.Items[i+1], late)
		}
		return append(dst, '}')
	case shape.Array:
		dst = append(dst, '[')
		for i := range v.Items {
			dst = appendJava(appendSeparator(dst, i), s.Items, &v.Items[i], late)
		}
		return append(dst, ']')
	}
	return appendJavaInteger(dst, s, v.Int64())
}

// appendText appends text as UTF-8. It replaces invalid sequences as Java does.
func appendText(dst, text []byte) []byte {
	if utf8.Valid(text) {
		return append(dst, text...)
	}
	return java.AppendUTF8(dst, text)
}

func appendSeparator(dst []byte, i int) []byte {
	if i > 0 {
		return append(dst, ", "...)
	}
	return dst
}

// appendJavaStruct appends a struct. It omits null fields, even if they have a default.
// Source: org.apache.kafka.connect.data.Struct.toString.
func appendJavaStruct(dst []byte, s *shape.Schema, fields []shape.Value, late *int) []byte {
	dst = append(dst, "Struct{"...)
	start := len(dst)
	for i := range fields {
		switch fields[i].Kind {
		case 0:
			continue
		// Transaction metadata is inserted here later. It is written with a leading comma, so
		// it must not be the first field.
		case shape.Pending:
			*late = len(dst)
			continue
		}
		if len(dst) > start {
			dst = append(dst, ',')
		}
		dst = append(append(dst, s.Fields[i].Name...), '=')
		dst = appendJava(dst, s.Fields[i].Schema, &fields[i], late)
	}
	return append(dst, '}')
}

// appendJavaBytes appends a Bytes value as Java's toString prints it. For a ByteBuffer, Java
// prints only the length. For a byte[], Java prints an identity hash; cdcd always writes
// "[B@0". A decimal is printed as a number.
func appendJavaBytes(dst []byte, s *shape.Schema, b []byte) []byte {
	switch {
	case s.Name == shape.DecimalName:
		return java.AppendDecimal(dst, b, s.Scale())
	case s.Name != "" || s.Array:
		return append(dst, "[B@0"...)
	}
	dst = append(dst, "java.nio.HeapByteBuffer[pos=0 lim="...)
	dst = strconv.AppendInt(dst, int64(len(b)), 10)
	dst = append(dst, " cap="...)
	return append(strconv.AppendInt(dst, int64(len(b)), 10), ']')
}

// appendJavaInteger appends an integer, formatted as a java.util.Date if the schema is a Date,
// Time or Timestamp.
func appendJavaInteger(dst []byte, s *shape.Schema, n int64) []byte {
	switch s.Name {
	case shape.DateName:
		n *= event.MicrosPerDay / 1000
	case shape.TimeName, shape.TimestampName:
	default:
		return strconv.AppendInt(dst, n, 10)
	}
	return time.UnixMilli(n).UTC().AppendFormat(dst, "Mon Jan 02 15:04:05 UTC 2006")
}
