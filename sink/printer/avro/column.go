package avro

import (
	"encoding/binary"
	"math"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/internal/java"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// encoder writes what a row holds of a column, without its branch.
func (c Converter) encoder(s *shape.Schema, r shape.Reading) shape.Encoder {
	switch r := r.(type) {
	case shape.IntegerReading:
		return integers(r)
	case shape.FloatReading:
		return floats(r)
	case shape.StoredReading:
		return stored(r)
	case shape.MadeReading:
		return made(r.Append, r.Kind == shape.String && !r.Plain)
	case shape.PaddedReading:
		return made(r.Append, false)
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
		return label(r)
	case shape.LabelsReading:
		return made(r.Append, true)
	case shape.VectorReading:
		return appendVector
	case shape.StructReading:
		return c.structs(s, r)
	}
	return printing.NewEncoder(r, func(dst []byte, v *shape.Value) []byte { return c.appendBare(dst, s, v) })
}

func integers(r shape.IntegerReading) shape.Encoder {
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

func floats(r shape.FloatReading) shape.Encoder {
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

func stored(r shape.StoredReading) shape.Encoder {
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

// made writes what is made of a value, whose length is known when it is there. Text that
// Java would encode otherwise is written once more after it, and that takes its place.
func made(read shape.Appender, text bool) shape.Encoder {
	return func(dst []byte, v *event.Value) []byte {
		start := len(dst)
		dst, ok := read(append(dst, 0), v)
		if !ok {
			return nil
		}
		if end := len(dst); text && !utf8.Valid(dst[start+1:]) {
			dst = java.AppendUTF8(dst, dst[start+1:end])
			dst = dst[:start+1+copy(dst[start+1:], dst[end:])]
		}
		return sized(dst, start)
	}
}

// label has the label of an ENUM ready.
func label(r shape.LabelReading) shape.Encoder {
	texts := [][]byte{{0}}
	for _, m := range r.Members {
		texts = append(texts, appendText(nil, []byte(m)))
	}
	return func(dst []byte, v *event.Value) []byte {
		switch {
		case v.Kind == event.String:
			return appendText(dst, v.Bytes)
		case v.Num < uint64(len(texts)):
			return append(dst, texts[v.Num]...)
		}
		return nil
	}
}

// appendVector appends floats, which the server has as Avro does.
func appendVector(dst []byte, v *event.Value) []byte {
	n := len(v.Bytes) / 4
	if n > 0 {
		dst = append(appendLong(dst, int64(n)), v.Bytes[:4*n]...)
	}
	return append(dst, 0)
}

// structs writes a struct of which each field is read from the same value.
func (c Converter) structs(s *shape.Schema, r shape.StructReading) shape.Encoder {
	type member struct {
		null   []byte
		encode shape.Encoder
	}
	members := make([]member, len(r.Fields))
	for i, f := range r.Fields {
		of := s.Fields[i].Schema
		members[i] = member{null: c.appendNull(nil, of), encode: c.branched(of, f)}
	}
	return func(dst []byte, v *event.Value) []byte {
		if len(v.Bytes) < r.Least {
			return nil
		}
		for i := range members {
			if out := members[i].encode(dst, v); out != nil {
				dst = out
			} else {
				dst = append(dst, members[i].null...)
			}
		}
		return dst
	}
}

// branched writes what a row holds of a column, after its branch.
func (c Converter) branched(s *shape.Schema, r shape.Reading) shape.Encoder {
	encode := c.encoder(s, r)
	if !s.Optional {
		return encode
	}
	branch := unionOf(s).value[0]
	return func(dst []byte, v *event.Value) []byte { return encode(append(dst, branch), v) }
}
