package transform

import (
	"bytes"
	"fmt"
	"slices"

	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// side selects the key or the value of a record, according to the transform's class name.
type side bool

const (
	keySide   side = true  // the class name ends in $Key
	valueSide side = false // the class name ends in $Value
)

// writesKey reports whether a transform is the $Key variant. It implements [keyWriter].
func (s side) writesKey() bool { return s == keySide }

func (s side) operand() side { return s }

func (s side) nodePtr(r *Record) **shape.Node {
	if s == keySide {
		return &r.Key
	}
	return &r.Value
}

// nonNullNode returns the key or value, or nil if it is null. Some Kafka Connect transforms
// fail the task on a null, whereas cdcd passes tombstones through.
func (s side) nonNullNode(r *Record) *shape.Node {
	if n := *s.nodePtr(r); n != nil && !n.IsNull() {
		return n
	}
	return nil
}

// fields is a mutable copy of a struct's fields.
type fields struct {
	schema *shape.Schema
	names  []string
	parts  []*shape.Node
	isNull bool // the struct is null: only its schema changes
}

// copyFields returns the fields of struct n. If replaceNull is set, nulls are replaced with
// defaults.
func copyFields(n *shape.Node, replaceNull bool) (f fields, err error) {
	if n.Schema.Kind != shape.Struct {
		return f, fmt.Errorf("the transform requires a struct, but its input has type %s; check the order of the transforms, or skip such records with a predicate", n.Schema)
	}
	f.schema, f.parts, f.isNull = n.Schema, slices.Clone(n.Open()), n.IsNull()
	for i, field := range n.Schema.Fields {
		f.names = append(f.names, field.Name)
		if f.isNull {
			f.parts = append(f.parts, constantNode(field.Schema, shape.Value{}))
		}
		if replaceNull {
			f.parts[i] = f.parts[i].Defaulted()
		}
	}
	return f, nil
}

// add appends a field. An existing field with the same name and the same source column or
// constant is replaced. Any other duplicate name makes [Chain.Apply] reject the record.
func (f *fields) add(name string, part *shape.Node) {
	if i := slices.Index(f.names, name); i >= 0 && sameSource(f.parts[i], part) {
		f.parts[i] = part
		return
	}
	f.names, f.parts = append(f.names, name), append(f.parts, part)
}

func sameSource(a, b *shape.Node) bool {
	if x, ok := a.Source.(*shape.Column); ok {
		y, ok := b.Source.(*shape.Column)
		return ok && x.Image == y.Image && x.Index == y.Index
	}
	x, known := a.Known()
	y, alsoKnown := b.Known()
	return known && alsoKnown && bytes.Equal(x.Append(nil), y.Append(nil))
}

// set replaces the field of that name, or appends one.
func (f *fields) set(name string, part *shape.Node) {
	if i := slices.Index(f.names, name); i >= 0 {
		f.parts[i] = part
		return
	}
	f.add(name, part)
}

// remove deletes the named field if it exists.
func (f *fields) remove(name string) {
	if i := slices.Index(f.names, name); i >= 0 {
		f.names, f.parts = slices.Delete(f.names, i, i+1), slices.Delete(f.parts, i, i+1)
	}
}

// buildStruct returns the fields as a required struct without a default, like Kafka Connect's
// SchemaUtil.copySchemaBasics.
func (f *fields) buildStruct() *shape.Node {
	n := copySchemaBasics(f.schema).Struct(f.names, f.parts)
	if f.isNull {
		return constantNode(n.Schema, shape.Value{})
	}
	return n
}

// rebuildStruct is like buildStruct, but an optional struct stays optional.
func (f *fields) rebuildStruct() *shape.Node {
	n := f.buildStruct()
	n.Schema.Optional = f.schema.Optional
	return n
}

// copySchemaBasics returns a copy of s that is required and has no default.
func copySchemaBasics(s *shape.Schema) *shape.Schema {
	kept := *s
	kept.Optional, kept.Default = false, nil
	return &kept
}

// constantNode returns a node whose value is the same for every row.
func constantNode(s *shape.Schema, v shape.Value) *shape.Node {
	return &shape.Node{Schema: s, Source: shape.Constant{Value: v}}
}

// stringNode returns a constant string node.
func stringNode(s string) *shape.Node { return constantNode(shape.Plain(shape.String), shape.Text(s)) }

// optionalStringNode returns a constant string node with an optional schema.
func optionalStringNode(s string) *shape.Node {
	return constantNode(shape.Plain(shape.String).Maybe(), shape.Text(s))
}

// withSchema returns a copy of n with schema s and the same values.
func withSchema(n *shape.Node, s *shape.Schema) *shape.Node {
	return &shape.Node{Schema: s, Source: n.Source, Parts: n.Parts}
}

// computedNode returns a node that applies convert to the value of input. A constant input is
// converted immediately.
func computedNode(s *shape.Schema, input *shape.Node, convert func(v shape.Value, r *shape.Row) (shape.Value, error)) *shape.Node {
	if v, ok := input.Known(); ok {
		converted, err := convert(v, nil)
		if err == nil {
			return constantNode(s, converted)
		}
		err = rowerror.Unmark(err)
		return &shape.Node{Schema: s, Source: shape.Computed(func(*shape.Row) (shape.Value, error) { return shape.Value{}, err })}
	}
	return &shape.Node{Schema: s, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		v, err := input.Value(r)
		if err != nil {
			return v, err
		}
		return convert(v, r)
	})}
}
