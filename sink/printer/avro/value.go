package avro

import (
	"encoding/binary"
	"math"
	"slices"
	"unicode/utf8"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// union holds the encoded union indexes for null and for a value. Both are empty for a required
// schema.
type union struct{ null, value []byte }

// unionOf returns the union indexes for s. Avro requires the type of the default to come first.
func unionOf(s *shape.Schema) union {
	first, second := []byte{0}, []byte{2}
	switch {
	case !s.Optional:
		return union{}
	case s.Default != nil:
		return union{value: first, null: second}
	}
	return union{null: first, value: second}
}

// appendValue appends v, including its union index.
// Source: AvroData.fromConnectData, org.apache.avro.generic.GenericDatumWriter.
func (c Converter) appendValue(dst []byte, s *shape.Schema, v *shape.Value) []byte {
	if !v.Null() {
		return c.appendBare(append(dst, unionOf(s).value...), s, v)
	}
	return c.appendNull(dst, s)
}

// appendNull appends the schema's default, or null if there is none or KeepNulls applies.
func (c Converter) appendNull(dst []byte, s *shape.Schema) []byte {
	if (c.KeepNulls && s.Optional) || s.Default == nil {
		return append(dst, unionOf(s).null...)
	}
	return c.appendValue(dst, s, s.Default)
}

// appendBare appends a non-null value without its union index.
func (c Converter) appendBare(dst []byte, s *shape.Schema, v *shape.Value) []byte {
	switch v.Kind {
	case shape.Boolean:
		return append(dst, byte(v.Num))
	case shape.Float32:
		return binary.LittleEndian.AppendUint32(dst, math.Float32bits(float32(v.Float())))
	case shape.Float64:
		return binary.LittleEndian.AppendUint64(dst, v.Num)
	case shape.String:
		return appendText(dst, v.Bytes)
	case shape.Bytes:
		return appendBytes(dst, v.Bytes)
	case shape.Struct:
		for i := range v.Items {
			dst = c.appendValue(dst, s.Fields[i].Schema, &v.Items[i])
		}
		return dst
	case shape.Array, shape.Map:
		return c.appendItems(dst, s, v.Items)
	}
	return appendLong(dst, v.Int64())
}

// appendItems appends an array or a map as one Avro block with all items, followed by the empty
// block that ends it.
func (c Converter) appendItems(dst []byte, s *shape.Schema, items []shape.Value) []byte {
	entry := 1
	if s.Kind == shape.Map {
		entry = 2
	}
	if len(items) > 0 {
		dst = appendLong(dst, int64(len(items)/entry))
	}
	for i := 0; i < len(items); i += entry {
		if entry > 1 {
			dst = appendText(dst, items[i].Bytes)
		}
		dst = c.appendValue(dst, s.Items, &items[i+entry-1])
	}
	return append(dst, 0)
}

func appendBytes(dst, b []byte) []byte {
	return append(appendLong(dst, int64(len(b))), b...)
}

func appendText(dst, text []byte) []byte {
	if utf8.Valid(text) {
		return appendBytes(dst, text)
	}
	start := len(dst)
	return insertLength(java.AppendUTF8(append(dst, 0), text), start)
}

// insertLength writes the length of dst[start+1:] as a varint at dst[start]. The caller has
// reserved one byte there. If the varint is longer, the data is moved to make room.
func insertLength(dst []byte, start int) []byte {
	n := len(dst) - start - 1
	if n < 64 {
		dst[start] = byte(n << 1)
		return dst
	}
	var length [binary.MaxVarintLen64]byte
	size := binary.PutVarint(length[:], int64(n))
	dst = slices.Grow(dst, size-1)[:len(dst)+size-1]
	copy(dst[start+size:], dst[start+1:start+1+n])
	copy(dst[start:], length[:size])
	return dst
}
