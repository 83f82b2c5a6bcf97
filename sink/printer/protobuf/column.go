package protobuf

import (
	"encoding/binary"
	"math"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// columnEncoder returns an encoder that writes a column value as a field, including its tag.
func (c Converter) columnEncoder(f field, r shape.Reading) shape.Encoder {
	if f.wrapped {
		return wrapperEncoder(f, c.columnEncoder(wrapperField(f.schema), r))
	}
	switch r := r.(type) {
	case shape.IntegerReading:
		return c.integerEncoder(f, r)
	case shape.FloatReading:
		return floatEncoder(f, r)
	case shape.StoredReading:
		return storedEncoder(f, r)
	case shape.ComputedReading:
		return computedEncoder(f, r.Append, r.Kind == shape.String && !r.Plain)
	case shape.PaddedReading:
		return computedEncoder(f, r.Append, false)
	case shape.DecimalReading:
		return func(dst []byte, v *event.Value) []byte {
			var b [40]byte
			unscaled, ok := r.Unscaled(v, &b)
			if !ok {
				return nil
			}
			dst, start := f.beginDelimited(dst)
			return shape.Sized(appendDecimal(dst, unscaled, r.Scale+r.Shift), start)
		}
	case shape.LabelReading:
		return printing.EnumEncoder(r, storedEncoder(f, shape.StoredReading{Kind: shape.String}))
	case shape.LabelsReading:
		return computedEncoder(f, r.Append, true)
	case shape.VectorReading:
		return func(dst []byte, v *event.Value) []byte { // the server's format matches Protobuf's packed floats
			if len(v.Bytes) < 4 {
				return dst
			}
			return appendBytes(f.appendTag(dst), v.Bytes[:len(v.Bytes)&^3])
		}
	case shape.StructReading:
		return c.structEncoder(f, r)
	}
	return printing.NewEncoder(r, func(dst []byte, v *shape.Value) []byte { return c.appendField(dst, &f, v) })
}

// wrapperEncoder returns an encoder that puts the output of encode in a wrapper message.
func wrapperEncoder(f field, encode shape.Encoder) shape.Encoder {
	return func(dst []byte, v *event.Value) []byte {
		dst, start := f.beginDelimited(dst)
		if dst = encode(dst, v); dst == nil {
			return nil
		}
		return shape.Sized(dst, start)
	}
}

func (c Converter) integerEncoder(f field, r shape.IntegerReading) shape.Encoder {
	get := r.Get
	if get == nil {
		get = func(v *event.Value) (int64, bool) { return v.Int64(), true }
	}
	switch name := f.schema.Name; {
	case name == shape.TimeName:
		return c.timeEncoder(f, func(v *event.Value) (int64, bool) {
			ms, ok := get(v)
			return ms, ok && ms >= 0 && ms*1000 <= event.MicrosPerDay
		})
	case name == shape.DateName || name == shape.TimestampName:
		return c.timeEncoder(f, get)
	case r.Kind == shape.Boolean:
		readInt := get
		get = func(v *event.Value) (int64, bool) {
			n, ok := readInt(v)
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

func (c Converter) timeEncoder(f field, get func(v *event.Value) (int64, bool)) shape.Encoder {
	return func(dst []byte, v *event.Value) []byte {
		n, ok := get(v)
		if !ok {
			return nil
		}
		dst, start := f.beginDelimited(dst)
		return shape.Sized(c.appendTime(dst, f.schema.Name, n), start)
	}
}

// errTimeOutOfRange means that a TIME value is negative or above 24 hours. It applies only to
// NOT NULL columns.
var errTimeOutOfRange = rowerror.Mark(problem.New("format.protobuf-type", "a TIME below zero or above 24 hours cannot be written in Protobuf with time.precision.mode=connect; choose another mode"))

func floatEncoder(f field, r shape.FloatReading) shape.Encoder {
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

func storedEncoder(f field, r shape.StoredReading) shape.Encoder {
	write := appendBytes
	if r.Kind == shape.String {
		write = appendText
	}
	return func(dst []byte, v *event.Value) []byte {
		switch {
		case len(v.Bytes) > 0 || (f.present && !r.Document):
			return write(f.appendTag(dst), v.Bytes)
		case r.Document:
			return nil
		}
		return dst
	}
}

// computedEncoder returns an encoder that writes a computed string or bytes as a
// length-delimited field. For a string (text=true), it replaces invalid UTF-8 as Java does.
func computedEncoder(f field, read shape.Appender, text bool) shape.Encoder {
	return func(dst []byte, v *event.Value) []byte {
		begin := len(dst)
		dst, start := f.beginDelimited(dst)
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

// structEncoder returns an encoder for a struct whose fields are all read from one row value.
func (c Converter) structEncoder(f field, r shape.StructReading) shape.Encoder {
	members := make([]printing.Member, len(r.Fields))
	for i, reading := range r.Fields {
		inner := c.newField(i+1, f.schema.Fields[i].Schema)
		members[i] = printing.Member{Null: c.appendField(nil, &inner, &shape.Value{}), Encode: c.columnEncoder(inner, reading)}
	}
	return func(dst []byte, v *event.Value) []byte {
		if len(v.Bytes) < r.Least {
			return nil
		}
		dst, start := f.beginDelimited(dst)
		return shape.Sized(printing.AppendMembers(dst, members, v), start)
	}
}
