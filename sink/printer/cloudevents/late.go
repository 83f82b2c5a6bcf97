package cloudevents

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"slices"

	"cdcd/sink/shape"
)

// blockPatcher inserts transaction metadata into the Avro-encoded data attribute of a
// CloudEvent. The usual insertion at a byte offset does not work there, because the attribute
// is length-prefixed or base64-encoded.
type blockPatcher struct {
	printer   shape.Printer // encodes the data attribute as Avro
	prefixLen int           // number of bytes before the Avro payload
	data      *shape.Node
	event     *shape.Schema // the event's schema, whose last field is the data; nil for JSON events
}

// containsLate reports whether n is or contains transaction metadata, which is inserted after
// encoding.
func containsLate(n *shape.Node) bool {
	_, is := n.Source.(shape.Late)
	return is || slices.ContainsFunc(n.Parts, containsLate)
}

// patchEvent inserts the transaction metadata (block) into the encoded CloudEvent in
// dst[start:]. It implements [shape.Envelope].Complete.
func (l *blockPatcher) patchEvent(dst []byte, start int, block *shape.Value) []byte {
	if l.event == nil {
		end := len(dst) - len(`"}`)
		at := start + bytes.LastIndexByte(dst[start:end], '"') + 1
		old, err := base64.StdEncoding.AppendDecode(nil, dst[at:end])
		if err != nil {
			return dst // not the base64 that this package writes; leave it unchanged
		}
		dst = base64.StdEncoding.AppendEncode(dst[:at], l.patchData(old, block))
		return append(dst, `"}`...)
	}
	at, last := dst[start+l.prefixLen:], len(l.event.Fields)-1
	for _, f := range l.event.Fields[:last] {
		at = at[avroSize(f.Schema, at):]
	}
	_, n := binary.Varint(at)
	data := l.patchData(at[n:], block)
	dst = binary.AppendVarint(dst[:len(dst)-len(at)], int64(len(data)))
	return append(dst, data...)
}

// patchData returns a copy of the data with the transaction block filled in.
func (l *blockPatcher) patchData(old []byte, block *shape.Value) []byte {
	result := append(make([]byte, 0, len(old)+128), old[:l.prefixLen]...)
	result, _ = l.patchNode(result, old[l.prefixLen:], l.data, block)
	return result
}

// patchNode copies the Avro encoding of n from src to dst, filling in the transaction metadata
// from block. It also returns the unread rest of src.
func (l *blockPatcher) patchNode(dst, src []byte, n *shape.Node, block *shape.Value) (out, rest []byte) {
	if from, is := n.Source.(shape.Late); is {
		gap, write := l.printer.Gap(shape.Field{Schema: n.Schema})
		if from.Field > 0 {
			block = &block.Items[from.Field-1]
		}
		return write(dst, block), src[gap:]
	}
	if !containsLate(n) {
		length := avroSize(n.Schema, src)
		return append(dst, src[:length]...), src[length:]
	}
	if n.Schema.Optional {
		dst, src = append(dst, src[0]), src[1:]
	}
	for _, part := range n.Parts {
		dst, src = l.patchNode(dst, src, part, block)
	}
	return dst, src
}

// avroSize returns the size of the Avro value with schema s at the start of b.
func avroSize(s *shape.Schema, b []byte) (n int) {
	if s.Optional {
		n = 1
		if isNull := (b[0] == 0) == (s.Default == nil); isNull {
			return n
		}
	}
	switch s.Kind {
	case shape.Boolean:
		return n + 1
	case shape.Float32:
		return n + 4
	case shape.Float64:
		return n + 8
	case shape.String, shape.Bytes:
		length, digits := binary.Varint(b[n:])
		return n + digits + int(length)
	case shape.Struct:
		for _, f := range s.Fields {
			n += avroSize(f.Schema, b[n:])
		}
		return n
	case shape.Array, shape.Map:
		return n + avroCollectionSize(s, b[n:])
	}
	_, digits := binary.Varint(b[n:])
	return n + digits
}

// avroCollectionSize returns the size of an array or map, which consists of a count, the items
// and a terminating zero.
func avroCollectionSize(s *shape.Schema, b []byte) int {
	count, n := binary.Varint(b)
	for range count {
		if s.Kind == shape.Map {
			n += avroSize(s.Keys, b[n:])
		}
		n += avroSize(s.Items, b[n:])
	}
	if count > 0 {
		n++
	}
	return n
}
