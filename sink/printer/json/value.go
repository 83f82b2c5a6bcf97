package json

import (
	"encoding/base64"
	"strconv"

	"cdcd/digits"
	"cdcd/internal/base/java"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// appendValue appends v as JSON.
// Source: JsonConverter.convertToJson.
func (c Converter) appendValue(dst []byte, s *shape.Schema, v *shape.Value) []byte {
	if v.Null() {
		return c.appendNull(dst, s)
	}
	switch v.Kind {
	case shape.Boolean:
		return strconv.AppendBool(dst, v.Num != 0)
	case shape.Float32:
		return appendFloat(dst, v.Float(), 32)
	case shape.Float64:
		return appendFloat(dst, v.Float(), 64)
	case shape.String:
		return appendString(dst, v.Bytes)
	case shape.Bytes:
		if c.DecimalNumeric && s.Name == shape.DecimalName {
			return java.AppendDecimal(dst, v.Bytes, s.Scale())
		}
		return appendBase64(dst, v.Bytes)
	case shape.Array, shape.Struct, shape.Map:
		return c.appendItems(dst, s, v.Items)
	}
	return digits.AppendInt(dst, v.Int64())
}

// appendNull appends the schema's default, or null if there is none or KeepNulls is set.
func (c Converter) appendNull(dst []byte, s *shape.Schema) []byte {
	if c.KeepNulls || s.Default == nil {
		return append(dst, "null"...)
	}
	return c.appendValue(dst, s, s.Default)
}

func (c Converter) appendItems(dst []byte, s *shape.Schema, items []shape.Value) []byte {
	switch s.Kind {
	case shape.Struct:
		dst = append(dst, '{')
		for i := range items {
			dst = printing.AppendComma(dst, i)
			dst = append(appendString(dst, []byte(s.Fields[i].Name)), ':')
			dst = c.appendValue(dst, s.Fields[i].Schema, &items[i])
		}
		return append(dst, '}')
	case shape.Map: // assumes string keys; JsonConverter writes other maps as arrays of pairs
		dst = append(dst, '{')
		for i := 0; i < len(items); i += 2 {
			dst = printing.AppendComma(dst, i)
			dst = append(appendString(dst, items[i].Bytes), ':')
			dst = c.appendValue(dst, s.Items, &items[i+1])
		}
		return append(dst, '}')
	}
	dst = append(dst, '[')
	for i := range items {
		dst = printing.AppendComma(dst, i)
		dst = c.appendValue(dst, s.Items, &items[i])
	}
	return append(dst, ']')
}

// appendFloat appends a float. It quotes infinities and NaN, which are not JSON numbers.
func appendFloat(dst []byte, f float64, size int) []byte {
	if size == 32 {
		f = float64(float32(f)) // a REAL may overflow
	}
	if f-f != 0 { // infinity or NaN
		return append(java.AppendFloat(append(dst, '"'), f, size), '"')
	}
	return java.AppendFloat(dst, f, size)
}

func appendBase64(dst, b []byte) []byte {
	dst = append(dst, '"')
	dst = base64.StdEncoding.AppendEncode(dst, b)
	return append(dst, '"')
}
