package transform

import (
	"bytes"
	"fmt"
	"slices"

	"cdcd/sink/shape"
)

// side is the part of a record that a transform is for, by the end of its class name.
type side bool

const (
	ofKey   side = true  // …$Key
	ofValue side = false // …$Value
)

// writesKey implements [keyWriter] for the transforms that embed a side.
func (s side) writesKey() bool { return s == ofKey }

func (s side) operand() side { return s }

func (s side) of(r *Record) **shape.Node {
	if s == ofKey {
		return &r.Key
	}
	return &r.Value
}

// present returns the part, nil where it is null. Kafka's own transforms end the task at
// some of those; a tombstone passes here.
func (s side) present(r *Record) *shape.Node {
	if n := *s.of(r); n != nil && !n.IsNull() {
		return n
	}
	return nil
}

// fields are those of a struct, to be changed.
type fields struct {
	schema *shape.Schema
	names  []string
	parts  []*shape.Node
	none   bool // the struct is null: only its schema changes
}

// open returns the fields of a struct, with defaults in place of nulls where that is asked
// for.
func open(n *shape.Node, replaceNull bool) (f fields, err error) {
	if n.Schema.Kind != shape.Struct {
		return f, fmt.Errorf("want a struct, not %s", n.Schema)
	}
	f.schema, f.parts, f.none = n.Schema, slices.Clone(n.Open()), n.IsNull()
	for i, field := range n.Schema.Fields {
		if f.names = append(f.names, field.Name); f.none {
			f.parts = append(f.parts, constant(field.Schema, shape.Value{}))
		}
		if replaceNull {
			f.parts[i] = f.parts[i].Defaulted()
		}
	}
	return f, nil
}

// add appends a field. [Chain.Apply] rejects the record if the name is already in use, unless
// both fields are the same column or constant: keeping one of them loses nothing.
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

// remove leaves out a field.
func (f *fields) remove(name string) {
	if i := slices.Index(f.names, name); i >= 0 {
		f.names, f.parts = slices.Delete(f.names, i, i+1), slices.Delete(f.parts, i, i+1)
	}
}

// closed returns the struct, which is neither optional nor has a default.
// Source: org.apache.kafka.connect.transforms.util.SchemaUtil.copySchemaBasics.
func (f *fields) closed() *shape.Node {
	n := basics(f.schema).Struct(f.names, f.parts)
	if f.none {
		return constant(n.Schema, shape.Value{})
	}
	return n
}

// basics is what a schema keeps when a transform makes a new one of it.
func basics(s *shape.Schema) *shape.Schema {
	kept := *s
	kept.Optional, kept.Default = false, nil
	return &kept
}

// constant is a part that every record has.
func constant(s *shape.Schema, v shape.Value) *shape.Node {
	return &shape.Node{Schema: s, Source: shape.Constant{Value: v}}
}

// text is a String that every record has.
func text(s string) *shape.Node { return constant(shape.Plain(shape.String), shape.Text(s)) }

// optionalText is a String that every record has, in a field that may be null.
func optionalText(s string) *shape.Node {
	return constant(shape.Plain(shape.String).Maybe(), shape.Text(s))
}

// with returns the node with another schema. The values stay.
func with(n *shape.Node, s *shape.Schema) *shape.Node {
	return &shape.Node{Schema: s, Source: n.Source, Parts: n.Parts}
}

// computed is a part that is made of the value of another one.
func computed(s *shape.Schema, of *shape.Node, change func(v shape.Value, r *shape.Row) (shape.Value, error)) *shape.Node {
	if v, ok := of.Known(); ok {
		if made, err := change(v, nil); err == nil {
			return constant(s, made)
		}
	}
	return &shape.Node{Schema: s, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		v, err := of.Value(r)
		if err != nil {
			return v, err
		}
		return change(v, r)
	})}
}
