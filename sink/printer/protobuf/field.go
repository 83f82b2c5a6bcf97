package protobuf

import (
	"encoding/binary"

	"cdcd/sink/shape"
)

// Protobuf wire types.
const (
	wireVarint  = 0
	wireFixed64 = 1
	wireBytes   = 2 // length-delimited
	wireFixed32 = 5
)

// field describes how a message field is encoded.
type field struct {
	schema  *shape.Schema
	tag     uint64 // field number and wire type
	present bool   // the field has explicit presence, so a zero value is written
	wrapped bool   // the value is inside a wrapper message
}

// newField returns the field with the given number. Numbers start at 1.
func (c Converter) newField(number int, s *shape.Schema) field {
	f := field{schema: s, present: c.Optional && s.Optional, wrapped: c.needsWrapper(s)}
	f.tag = uint64(number)<<3 | wireBytes
	if !f.wrapped {
		f.tag = uint64(number)<<3 | wireType(s)
	}
	return f
}

// wrapperField returns the only field of a wrapper message.
func wrapperField(s *shape.Schema) field { return field{schema: s, tag: 1<<3 | wireType(s)} }

func wireType(s *shape.Schema) uint64 {
	if !isScalar(s) {
		return wireBytes
	}
	switch s.Kind {
	case shape.Float32:
		return wireFixed32
	case shape.Float64:
		return wireFixed64
	case shape.String, shape.Bytes:
		return wireBytes
	}
	return wireVarint
}

func (f *field) appendTag(dst []byte) []byte { return binary.AppendUvarint(dst, f.tag) }

// beginDelimited appends the tag and reserves a byte for the length. The caller appends the
// content and then passes start to [shape.Sized].
func (f *field) beginDelimited(dst []byte) (out []byte, start int) {
	dst = f.appendTag(dst)
	return append(dst, 0), len(dst)
}
