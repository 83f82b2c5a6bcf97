package avro

import (
	"encoding/binary"
	"math"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// columnEncoder returns an encoder that writes a column value without its union index.
func (c Converter) columnEncoder(s *shape.Schema, r shape.Reading) shape.Encoder {
	switch r := r.(type) {
	case shape.IntegerReading:
		return integerEncoder(r)
	case shape.FloatReading:
		return floatEncoder(r)
	case shape.StoredReading:
		return storedEncoder(r)
	case shape.ComputedReading:
		return computedEncoder(r.Append, r.Kind == shape.String && !r.Plain)
	case shape.PaddedReading:
		return computedEncoder(r.Append, false)
	case shape.DecimalReading:
		return func(dst []byte, v *event.Value) []byte {
			var b [40]byte
			unscaled, ok := r.Unscaled(v, &b)
			if !ok {
				return nil
			}
			return appendBytes(dst, unscaled)
		}
	case shape.LabelReading:
		return printing.EnumEncoder(r, func(dst []byte, v *event.Value) []byte { return appendText(dst, v.Bytes) })
	case shape.LabelsReading:
		return computedEncoder(r.Append, true)
	case shape.VectorReading:
		return appendVector
	case shape.StructReading:
		return c.structEncoder(s, r)
	}
	return printing.NewEncoder(r, func(dst []byte, v *shape.Value) []byte { return c.appendBare(dst, s, v) })
}

func integerEncoder(r shape.IntegerReading) shape.Encoder {
	get := r.Get
	switch {
	case get == nil && r.Kind == shape.Boolean:
		return func(dst []byte, v *event.Value) []byte { return appendFlag(dst, v.Num != 0) }
	case get == nil:
		return func(dst []byte, v *event.Value) []byte { return appendLong(dst, v.Int64()) }
	}
	return func(dst []byte, v *event.Value) []byte {
		switch n, ok := get(v); {
		case !ok:
			return nil
		case r.Kind == shape.Boolean:
			return appendFlag(dst, n != 0)
		default:
			return appendLong(dst, n)
		}
	}
}

func appendFlag(dst []byte, set bool) []byte {
	if set {
		return append(dst, 1)
	}
	return append(dst, 0)
}

func floatEncoder(r shape.FloatReading) shape.Encoder {
	get := r.Get
	return func(dst []byte, v *event.Value) []byte {
		f := v.Float()
		if get != nil {
			var ok bool
			if f, ok = get(v); !ok {
				return nil
			}
		}
		if r.Kind == shape.Float32 {
			return binary.LittleEndian.AppendUint32(dst, math.Float32bits(float32(f)))
		}
		return binary.LittleEndian.AppendUint64(dst, math.Float64bits(f))
	}
}

func storedEncoder(r shape.StoredReading) shape.Encoder {
	if r.Kind == shape.Bytes {
		return func(dst []byte, v *event.Value) []byte { return appendBytes(dst, v.Bytes) }
	}
	return func(dst []byte, v *event.Value) []byte {
		if r.Document && len(v.Bytes) == 0 {
			return nil
		}
		return appendText(dst, v.Bytes)
	}
}

// computedEncoder returns an encoder that writes a length prefix followed by the output of
// read(). With text=true, it re-encodes invalid UTF-8 as Java does.
func computedEncoder(read shape.Appender, text bool) shape.Encoder {
	return func(dst []byte, v *event.Value) []byte {
		start := len(dst)
		dst, ok := read(append(dst, 0), v)
		if !ok {
			return nil
		}
		end := len(dst)
		if text && !utf8.Valid(dst[start+1:]) {
			dst = java.AppendUTF8(dst, dst[start+1:end])
			dst = dst[:start+1+copy(dst[start+1:], dst[end:])]
		}
		return insertLength(dst, start)
	}
}

// appendVector appends an array of floats. The server stores floats in the same format as Avro.
func appendVector(dst []byte, v *event.Value) []byte {
	n := len(v.Bytes) / 4
	if n > 0 {
		dst = append(appendLong(dst, int64(n)), v.Bytes[:4*n]...)
	}
	return append(dst, 0)
}

// structEncoder returns an encoder for a struct whose fields are all read from one row value.
func (c Converter) structEncoder(s *shape.Schema, r shape.StructReading) shape.Encoder {
	members := make([]printing.Member, len(r.Fields))
	for i, f := range r.Fields {
		fieldSchema := s.Fields[i].Schema
		members[i] = printing.Member{Null: c.appendNull(nil, fieldSchema), Encode: c.unionEncoder(fieldSchema, f)}
	}
	return func(dst []byte, v *event.Value) []byte {
		if len(v.Bytes) < r.Least {
			return nil
		}
		return printing.AppendMembers(dst, members, v)
	}
}

// unionEncoder is like columnEncoder, but first writes the union index if s is optional.
func (c Converter) unionEncoder(s *shape.Schema, r shape.Reading) shape.Encoder {
	encode := c.columnEncoder(s, r)
	if !s.Optional {
		return encode
	}
	branch := unionOf(s).value[0]
	return func(dst []byte, v *event.Value) []byte { return encode(append(dst, branch), v) }
}
