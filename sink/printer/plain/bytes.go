package plain

import (
	"fmt"
	"slices"

	"cdcd/sink/shape"
)

// Bytes writes bytes unchanged, like Kafka Connect's ByteArrayConverter and Debezium's
// BinaryDataConverter.
type Bytes struct {
	// Arrays accepts only values that Java holds in a byte[], as Debezium's ByteArrayConverter
	// does. This excludes binary columns, which use a ByteBuffer.
	Arrays bool
	// Delegate writes values of other types. If it is nil, they are rejected.
	Delegate shape.Printer
}

var _ shape.Printer = Bytes{}

// Compile implements [shape.Printer].
func (b Bytes) Compile(topic string, nodes ...*shape.Node) ([]*shape.Program, error) {
	for _, n := range nodes {
		if b.supportsSchema(n.Schema) {
			continue
		}
		if b.Delegate == nil {
			return nil, b.unsupportedTypeError(n.Schema)
		}
		return b.Delegate.Compile(topic, withKafkaNulls(nodes)...)
	}
	return compileNodes(appendBytes, nodes), nil
}

// withKafkaNulls wraps each Bytes node so that a null value becomes a Kafka null, instead of
// the delegate converter's encoding of null.
func withKafkaNulls(nodes []*shape.Node) []*shape.Node {
	out := slices.Clone(nodes)
	for i, n := range nodes {
		if n.Schema.Kind != shape.Bytes {
			continue
		}
		out[i] = &shape.Node{Schema: n.Schema, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
			v, err := n.Value(r)
			r.Null = v.Null()
			return v, err
		})}
	}
	return out
}

// Writer implements [shape.Printer].
func (b Bytes) Writer(topic string, s *shape.Schema) (shape.Writer, error) {
	switch {
	case b.supportsSchema(s):
		return newWriter(appendBytes, s), nil
	case b.Delegate == nil:
		return nil, b.unsupportedTypeError(s)
	}
	return b.Delegate.Writer(topic, s)
}

// supportsSchema reports whether Java holds the values of s as bytes. That excludes decimals.
func (b Bytes) supportsSchema(s *shape.Schema) bool {
	return s.Kind == shape.Bytes && s.Name != shape.DecimalName && (!b.Arrays || s.Array || s.Name != "")
}

// Gap implements [shape.Printer].
func (b Bytes) Gap(f shape.Field) (int, shape.Writer) {
	if b.Delegate == nil {
		return 0, nil
	}
	return b.Delegate.Gap(f)
}

func (Bytes) unsupportedTypeError(s *shape.Schema) error {
	return fmt.Errorf("this converter supports only bytes, not type %s; use BinaryDataConverter with delegate.converter.type, or another converter", s)
}

func appendBytes(dst []byte, _ *shape.Schema, v *shape.Value, _ *int) []byte {
	return append(dst, v.Bytes...)
}
