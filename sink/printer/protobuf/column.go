package protobuf

import (
	"encoding/binary"
	"errors"
	"math"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/internal/java"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// encoder writes what a row holds of a column, as a whole field.
func (c Converter) encoder(f field, r shape.Reading) shape.Encoder {
	if f.wrapped {
		return wrapping(f, c.encoder(value(f.schema), r))
	}
	switch r := r.(type) {
	case shape.IntegerReading:
		return integers(f, r)
	case shape.FloatReading:
		return floats(f, r)
	case shape.StoredReading:
		return stored(f, r)
	case shape.MadeReading:
		return made(f, r.Append, r.Kind == shape.String && !r.Plain)
	case shape.PaddedReading:
		return made(f, r.Append, false)
	case shape.DecimalReading:
		return func(dst []byte, v *event.Value) []byte {
			var b [40]byte
			unscaled, ok := r.Unscaled(v, &b)
			if !ok {
				return nil
			}
			dst, start := f.open(dst)
			return shape.Sized(appendDecimal(dst, unscaled, r.Scale), start)
		}
	case shape.LabelReading:
		return c.label(f, r)
	case shape.LabelsReading:
		return made(f, r.Append, true)
	case shape.VectorReading:
		return func(dst []byte, v *event.Value) []byte { // floats, which the server has as Protobuf does
			if len(v.Bytes) < 4 {
				return dst
			}
			return appendBytes(f.appendTag(dst), v.Bytes[:len(v.Bytes)&^3])
		}
	case shape.StructReading:
		return c.structs(f, r)
	}
	return printing.NewEncoder(r, func(dst []byte, v *shape.Value) []byte { return c.append(dst, &f, v) })
}

// wrapping writes a value into a message of its own.
func wrapping(f field, encode shape.Encoder) shape.Encoder {
	return func(dst []byte, v *event.Value) []byte {
		dst, start := f.open(dst)
		if dst = encode(dst, v); dst == nil {
			return nil
		}
		return shape.Sized(dst, start)
	}
}

func integers(f field, r shape.IntegerReading) shape.Encoder {
	get := r.Get
	if get == nil {
		get = func(v *event.Value) (int64, bool) { return v.Int64(), true }
	}
	switch name := f.schema.Name; {
	case name == shape.TimeName:
		return times(f, func(v *event.Value) (int64, bool) {
			ms, ok := get(v)
			return ms, ok && ms >= 0 && ms*1000 <= event.MicrosPerDay
		})
	case name == shape.DateName || name == shape.TimestampName:
		return times(f, get)
	case r.Kind == shape.Boolean:
		whole := get
		get = func(v *event.Value) (int64, bool) {
			n, ok := whole(v)
			if n != 0 {
				n = 1
			}
			return n, ok
		}
	}
	return func(dst []byte, v *event.Value) []byte {
		switch n, ok := get(v); {
		case !ok:
			return nil
		case n == 0 && !f.present:
			return dst
		default:
			return binary.AppendUvarint(f.appendTag(dst), uint64(n))
		}
	}
}

func times(f field, get func(v *event.Value) (int64, bool)) shape.Encoder {
	return func(dst []byte, v *event.Value) []byte {
		n, ok := get(v)
		if !ok {
			return nil
		}
		dst, start := f.open(dst)
		return shape.Sized(appendTime(dst, f.schema.Name, n), start)
	}
}

// errTime is about a TIME in a column that cannot be NULL.
var errTime = errors.New("a TIME below zero or beyond 24 hours is no time of day, which Protobuf wants with time.precision.mode=connect: choose another mode")

func floats(f field, r shape.FloatReading) shape.Encoder {
	get := r.Get
	return func(dst []byte, v *event.Value) []byte {
		n := v.Float()
		if get != nil {
			var ok bool
			if n, ok = get(v); !ok {
				return nil
			}
		}
		bits := math.Float64bits(n)
		switch {
		case bits == 0 && !f.present:
			return dst
		case r.Kind == shape.Float32:
			return binary.LittleEndian.AppendUint32(f.appendTag(dst), math.Float32bits(float32(n)))
		}
		return binary.LittleEndian.AppendUint64(f.appendTag(dst), bits)
	}
}

func stored(f field, r shape.StoredReading) shape.Encoder {
	write := appendBytes
	if r.Kind == shape.String {
		write = appendText
	}
	return func(dst []byte, v *event.Value) []byte {
		switch {
		case len(v.Bytes) > 0 || f.present && !r.Document:
			return write(f.appendTag(dst), v.Bytes)
		case r.Document:
			return nil
		}
		return dst
	}
}

// made writes what is made of a value, whose length is known when it is there. Text that
// Java would encode otherwise is written once more after it, and that takes its place.
func made(f field, read shape.Appender, text bool) shape.Encoder {
	return func(dst []byte, v *event.Value) []byte {
		begin := len(dst)
		dst, start := f.open(dst)
		dst, ok := read(dst, v)
		if !ok {
			return nil
		}
		end := len(dst)
		if end == start+1 && !f.present {
			return dst[:begin]
		}
		if text && !utf8.Valid(dst[start+1:]) {
			dst = java.AppendUTF8(dst, dst[start+1:end])
			dst = dst[:start+1+copy(dst[start+1:], dst[end:])]
		}
		return shape.Sized(dst, start)
	}
}

// label has the field with each label of an ENUM ready.
func (c Converter) label(f field, r shape.LabelReading) shape.Encoder {
	texts := make([][]byte, len(r.Members)+1)
	for i := range texts {
		label := shape.Text("")
		if i > 0 {
			label = shape.Text(r.Members[i-1])
		}
		texts[i] = c.append(nil, &f, &label)
	}
	other := stored(f, shape.StoredReading{Kind: shape.String})
	return func(dst []byte, v *event.Value) []byte {
		switch {
		case v.Kind == event.String:
			return other(dst, v)
		case v.Num < uint64(len(texts)):
			return append(dst, texts[v.Num]...)
		}
		return nil
	}
}

// structs writes a struct of which each field is read from the same value.
func (c Converter) structs(f field, r shape.StructReading) shape.Encoder {
	type member struct {
		null   []byte
		encode shape.Encoder
	}
	members := make([]member, len(r.Fields))
	for i, reading := range r.Fields {
		of := c.field(i+1, f.schema.Fields[i].Schema)
		members[i] = member{null: c.append(nil, &of, &shape.Value{}), encode: c.encoder(of, reading)}
	}
	return func(dst []byte, v *event.Value) []byte {
		if len(v.Bytes) < r.Least {
			return nil
		}
		dst, start := f.open(dst)
		for i := range members {
			if out := members[i].encode(dst, v); out != nil {
				dst = out
			} else {
				dst = append(dst, members[i].null...)
			}
		}
		return shape.Sized(dst, start)
	}
}
