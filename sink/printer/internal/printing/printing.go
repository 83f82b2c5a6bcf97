package printing

import (
	"fmt"
	"strings"

	"cdcd/event"
	"cdcd/sink/shape"
)

// CompileRegistered compiles keys or values for a format whose output starts with a schema
// registry ID. It calls register once per distinct schema. A node that is always null becomes a
// Kafka null, so its schema is not registered.
func CompileRegistered(topic string, nodes []*shape.Node, register func(topic string, s *shape.Schema) ([]byte, error),
	compile func(prefix []byte, n *shape.Node) *shape.Program,
) ([]*shape.Program, error) {
	prefixes := map[*shape.Schema][]byte{}
	programs := make([]*shape.Program, len(nodes))
	for i, n := range nodes {
		if n.IsNull() {
			programs[i] = CompileValue(&shape.Node{Schema: n.Schema, Source: shape.Constant{}}, nil)
			continue
		}
		if _, known := prefixes[n.Schema]; !known {
			var err error
			if prefixes[n.Schema], err = register(topic, n.Schema); err != nil {
				return nil, err
			}
		}
		programs[i] = compile(prefixes[n.Schema], n.RejectNullFields())
	}
	return programs, nil
}

// CompileValue returns a program that stores the value of n in [shape.Row].Whole and calls
// write to encode it. A null value becomes a Kafka null instead.
func CompileValue(n *shape.Node, write func(dst []byte, r *shape.Row) []byte) *shape.Program {
	var b shape.Builder
	b.Whole(func(dst []byte, r *shape.Row) (_ []byte, err error) {
		if r.Whole, err = n.Value(r); err != nil {
			return dst, err
		}
		if r.Null = r.Whole.Null(); r.Null {
			return dst, nil
		}
		return write(dst, r), nil
	})
	return b.Program()
}

// NewEncoder returns a generic column encoder, for conversions that have no format-specific
// one. It converts each value with r and encodes the result with write. A constant is encoded
// only once.
func NewEncoder(r shape.Reading, write shape.Writer) shape.Encoder {
	if constant, ok := r.(shape.ConstantReading); ok {
		if constant.Value.Null() {
			return func([]byte, *event.Value) []byte { return nil }
		}
		text := write(nil, &constant.Value)
		return func(dst []byte, _ *event.Value) []byte { return append(dst, text...) }
	}
	return func(dst []byte, v *event.Value) []byte {
		read := r.Read(v, new(shape.Arena))
		if read.Null() {
			return nil
		}
		return write(dst, &read)
	}
}

// EscapeName URL-encodes a name, and replaces the remaining punctuation with underscores.
func EscapeName(name string) string {
	var b []byte
	for i := range len(name) {
		switch ch := name[i]; {
		case IsWordByte(ch):
			b = append(b, ch)
		case strings.IndexByte(" .-*", ch) >= 0: // URL encoding does not percent-encode these
			b = append(b, '_')
		default:
			b = fmt.Appendf(b, "_%02X", ch)
		}
	}
	return string(b)
}

// IsWordByte reports whether ch is an ASCII letter, a digit or an underscore.
func IsWordByte(ch byte) bool {
	return ('a' <= ch && ch <= 'z') || ('A' <= ch && ch <= 'Z') || ('0' <= ch && ch <= '9') || ch == '_'
}

// AppendComma appends the comma that precedes item i of a list, unless it is the first.
func AppendComma(dst []byte, i int) []byte {
	if i > 0 {
		return append(dst, ',')
	}
	return dst
}

// EnumEncoder returns an encoder that uses precomputed bytes for each ENUM label. text encodes a string.
func EnumEncoder(r shape.LabelReading, text shape.Encoder) shape.Encoder {
	var encoded [][]byte
	for _, label := range append([]string{""}, r.Members...) {
		encoded = append(encoded, text(nil, &event.Value{Kind: event.String, Bytes: []byte(label)}))
	}
	return func(dst []byte, v *event.Value) []byte {
		switch {
		case v.Kind == event.String:
			return text(dst, v)
		case v.Num < uint64(len(encoded)):
			return append(dst, encoded[v.Num]...)
		}
		return nil
	}
}

// Member is a field of a struct whose fields are all read from one row value.
type Member struct {
	Prefix, Null []byte
	Encode       shape.Encoder
}

// AppendMembers appends the prefix and value of each member.
func AppendMembers(dst []byte, members []Member, v *event.Value) []byte {
	for _, m := range members {
		dst = append(dst, m.Prefix...)
		if out := m.Encode(dst, v); out != nil {
			dst = out
		} else {
			dst = append(dst, m.Null...)
		}
	}
	return dst
}
