package json

import (
	"strconv"

	"cdcd/digits"
	"cdcd/event"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// columnEncoder returns an encoder that writes a column value as JSON.
func (c Converter) columnEncoder(s *shape.Schema, r shape.Reading) shape.Encoder {
	switch r := r.(type) {
	case shape.IntegerReading:
		return integerEncoder(r)
	case shape.FloatReading:
		return floatEncoder(r)
	case shape.StoredReading:
		return storedEncoder(r)
	case shape.ComputedReading:
		return computedEncoder(r)
	case shape.PaddedReading:
		return func(dst []byte, v *event.Value) []byte {
			if len(v.Bytes) >= r.Size {
				return appendBase64(dst, v.Bytes)
			}
			var b [shape.MaxPadded]byte
			copy(b[:], v.Bytes)
			return appendBase64(dst, b[:r.Size])
		}
	case shape.DecimalReading:
		return c.decimalEncoder(r)
	case shape.LabelReading:
		return printing.EnumEncoder(r, func(dst []byte, v *event.Value) []byte { return appendString(dst, v.Bytes) })
	case shape.LabelsReading:
		return setEncoder(r)
	case shape.VectorReading:
		return appendVector
	case shape.StructReading:
		return c.structEncoder(s, r)
	case shape.ConstantReading:
		text := c.appendValue(nil, s, &r.Value)
		return func(dst []byte, _ *event.Value) []byte { return append(dst, text...) }
	}
	return printing.NewEncoder(r, func(dst []byte, v *shape.Value) []byte { return c.appendValue(dst, s, v) })
}

func integerEncoder(r shape.IntegerReading) shape.Encoder {
	get := r.Get
	switch {
	case get == nil && r.Kind == shape.Boolean:
		return func(dst []byte, v *event.Value) []byte { return strconv.AppendBool(dst, v.Num != 0) }
	case get == nil:
		return func(dst []byte, v *event.Value) []byte { return digits.AppendInt(dst, v.Int64()) }
	case r.Kind == shape.Boolean:
		return func(dst []byte, v *event.Value) []byte {
			n, ok := get(v)
			if !ok {
				return nil
			}
			return strconv.AppendBool(dst, n != 0)
		}
	}
	return func(dst []byte, v *event.Value) []byte {
		n, ok := get(v)
		if !ok {
			return nil
		}
		return digits.AppendInt(dst, n)
	}
}

func floatEncoder(r shape.FloatReading) shape.Encoder {
	size, get := 64, r.Get
	if r.Kind == shape.Float32 {
		size = 32
	}
	if get == nil {
		return func(dst []byte, v *event.Value) []byte { return appendFloat(dst, v.Float(), size) }
	}
	return func(dst []byte, v *event.Value) []byte {
		f, ok := get(v)
		if !ok {
			return nil
		}
		return appendFloat(dst, f, size)
	}
}

func storedEncoder(r shape.StoredReading) shape.Encoder {
	switch {
	case r.Document:
		return func(dst []byte, v *event.Value) []byte {
			switch {
			case len(v.Bytes) == 0:
				return nil
			case v.Num == event.Escaped:
				return append(append(append(dst, '"'), v.Bytes...), '"')
			}
			return appendDocument(dst, v.Bytes)
		}
	case r.Kind == shape.Bytes:
		return func(dst []byte, v *event.Value) []byte { return appendBase64(dst, v.Bytes) }
	}
	return func(dst []byte, v *event.Value) []byte { return appendString(dst, v.Bytes) }
}

// computedEncoder returns an encoder for a computed string or bytes. If the value needs
// escaping or base64, the encoder appends the raw value, appends its encoding, and moves the
// encoding over the raw value.
func computedEncoder(r shape.ComputedReading) shape.Encoder {
	read := r.Append
	if r.Plain {
		return func(dst []byte, v *event.Value) []byte {
			dst, ok := read(append(dst, '"'), v)
			if !ok {
				return nil
			}
			return append(dst, '"')
		}
	}
	encode := appendString
	if r.Kind == shape.Bytes {
		encode = appendBase64
	}
	return func(dst []byte, v *event.Value) []byte {
		start := len(dst)
		dst, ok := read(dst, v)
		if !ok {
			return nil
		}
		end := len(dst)
		dst = encode(dst, dst[start:end])
		return dst[:start+copy(dst[start:], dst[end:])]
	}
}

func (c Converter) decimalEncoder(r shape.DecimalReading) shape.Encoder {
	if c.DecimalNumeric {
		return func(dst []byte, v *event.Value) []byte {
			dst, ok := r.AppendNumber(dst, v)
			if !ok {
				return nil
			}
			return dst
		}
	}
	return func(dst []byte, v *event.Value) []byte {
		var b [40]byte
		unscaled, ok := r.Unscaled(v, &b)
		if !ok {
			return nil
		}
		return appendBase64(dst, unscaled)
	}
}

// setEncoder returns an encoder that uses pre-escaped SET labels.
func setEncoder(r shape.LabelsReading) shape.Encoder {
	texts := make([]string, len(r.Members))
	for i, m := range r.Members {
		text := appendString(nil, []byte(m))
		texts[i] = string(text[1 : len(text)-1])
	}
	escaped := shape.LabelsReading{Members: texts}
	return func(dst []byte, v *event.Value) []byte {
		if v.Kind == event.String {
			return appendString(dst, v.Bytes)
		}
		dst, _ = escaped.Append(append(dst, '"'), v)
		return append(dst, '"')
	}
}

func appendVector(dst []byte, v *event.Value) []byte {
	dst = append(dst, '[')
	for i := range len(v.Bytes) / 4 {
		dst = printing.AppendComma(dst, i)
		dst = appendFloat(dst, shape.FloatAt(v.Bytes, i), 32)
	}
	return append(dst, ']')
}

// structEncoder returns an encoder for a struct whose fields are all read from one row value.
func (c Converter) structEncoder(s *shape.Schema, r shape.StructReading) shape.Encoder {
	members := make([]printing.Member, len(r.Fields))
	for i, f := range r.Fields {
		field := s.Fields[i]
		members[i] = printing.Member{Prefix: fieldPrefix(i, field.Name), Null: c.appendNull(nil, field.Schema), Encode: c.columnEncoder(field.Schema, f)}
	}
	return func(dst []byte, v *event.Value) []byte {
		if len(v.Bytes) < r.Least {
			return nil
		}
		dst = append(dst, '{')
		return append(printing.AppendMembers(dst, members, v), '}')
	}
}
