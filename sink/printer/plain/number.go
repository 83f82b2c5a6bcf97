package plain

import (
	"encoding/binary"
	"fmt"
	"math"

	"cdcd/sink/shape"
)

// Number writes a single fixed-width, big-endian number, like Kafka Connect's IntegerConverter,
// LongConverter and similar converters. A Boolean is one byte.
type Number struct{ Kind shape.Kind }

var _ shape.Printer = Number{}

// Compile implements [shape.Printer].
func (c Number) Compile(_ string, nodes ...*shape.Node) ([]*shape.Program, error) {
	for _, n := range nodes {
		if err := c.checkSchema(n.Schema); err != nil {
			return nil, err
		}
	}
	return compileNodes(appendNumber, nodes), nil
}

// Writer implements [shape.Printer].
func (c Number) Writer(_ string, s *shape.Schema) (shape.Writer, error) {
	return newWriter(appendNumber, s), c.checkSchema(s)
}

// Gap implements [shape.Printer]. It returns no writer, because transaction metadata cannot be
// inserted into a single number.
func (Number) Gap(shape.Field) (int, shape.Writer) { return 0, nil }

// checkSchema rejects kinds other than c.Kind, as the Java converters do.
func (c Number) checkSchema(s *shape.Schema) error {
	if s.Kind != c.Kind {
		return fmt.Errorf("this converter supports only type %s, not %s; use another converter, or a transform that produces the supported type", shape.Plain(c.Kind), s)
	}
	return nil
}

func appendNumber(dst []byte, _ *shape.Schema, v *shape.Value, _ *int) []byte {
	switch v.Kind {
	case shape.Boolean:
		return append(dst, byte(v.Num))
	case shape.Int16:
		return binary.BigEndian.AppendUint16(dst, uint16(v.Num))
	case shape.Int32:
		return binary.BigEndian.AppendUint32(dst, uint32(v.Num))
	case shape.Int64:
		return binary.BigEndian.AppendUint64(dst, v.Num)
	case shape.Float32:
		return binary.BigEndian.AppendUint32(dst, math.Float32bits(float32(v.Float())))
	case shape.Float64:
		return binary.BigEndian.AppendUint64(dst, v.Num)
	}
	return dst
}
