package transform

import (
	"cmp"
	"slices"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - If VectorToJsonConverter gets a value that is not a struct, the value passes; Debezium fails.

// fieldMapper is a transform that replaces fields of the record's value at any depth. The
// function returns a field's replacement, or nil to keep the field.
//
// The transform also replaces every null with its default, because the corresponding Debezium
// transforms copy each struct with Struct.get.
type fieldMapper func(field *shape.Node) *shape.Node

func (t fieldMapper) Apply(c *Context, r *Record) (bool, error) {
	n := valueSide.nonNullNode(r)
	if n == nil || n.Schema.Kind != shape.Struct {
		return true, nil
	}
	r.Value = t.mapStruct(n, !c.legacyKeys)
	if c.legacyKeys {
		r.Value = cmp.Or(t(n), r.Value)
	}
	return true, nil
}

// differsFrom02 reports that this transform behaved differently in cdcd 0.2. That release did
// not replace nulls with their defaults. It also converted a top-level geometry value, not only
// geometry fields.
func (fieldMapper) differsFrom02() bool { return true }

func (t fieldMapper) mapStruct(n *shape.Node, replaceNull bool) *shape.Node {
	f, _ := copyFields(n, false) // cannot fail: n is a struct
	s, changed := *n.Schema, false
	s.Fields = slices.Clone(s.Fields)
	for i, part := range f.parts {
		mapped := t(part)
		switch {
		case mapped != nil:
		case isStruct(part):
			mapped = t.mapStruct(part, replaceNull)
		case replaceNull && !f.isNull:
			mapped = part.Defaulted()
		default:
			continue
		}
		f.parts[i], s.Fields[i].Schema, changed = mapped, mapped.Schema, changed || mapped != part
	}
	switch {
	case !changed:
		return n
	case f.isNull:
		return constantNode(&s, shape.Value{})
	}
	return &shape.Node{Schema: &s, Parts: f.parts}
}

// newVectorToJSON converts vectors to JSON strings.
// Source: io.debezium.transforms.VectorToJsonConverter.
func newVectorToJSON(*Options) Transform {
	return fieldMapper(func(n *shape.Node) *shape.Node {
		isVector := n.Schema.Name == "io.debezium.data.FloatVector" || n.Schema.Name == "io.debezium.data.DoubleVector"
		if !isVector || n.Schema.Kind != shape.Array {
			return nil
		}
		s := shape.Logical(shape.String, "io.debezium.data.Json")
		s.Optional = n.Schema.Optional
		size := 64
		if n.Schema.Items.Kind == shape.Float32 {
			size = 32
		}
		return computedNode(s, n, func(v shape.Value, _ *shape.Row) (shape.Value, error) {
			if v.Null() {
				return v, nil
			}
			text := []byte(`{ "values": [`)
			for i := range v.Items {
				if i > 0 {
					text = append(text, ", "...)
				}
				text = java.AppendFloat(text, v.Items[i].Float(), size)
			}
			return shape.Value{Kind: shape.String, Bytes: append(text, "] }"...)}, nil
		})
	})
}
