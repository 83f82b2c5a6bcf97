package shape

import (
	"encoding/binary"
)

// Known returns the node's value and true if that value is constant. It returns false if the
// value depends on the row.
func (n *Node) Known() (Value, bool) {
	if c, ok := n.Source.(Constant); ok {
		return c.Value, true
	}
	if n.Source != nil {
		return Value{}, false
	}
	v := Value{Kind: Struct, Items: make([]Value, len(n.Parts))}
	for i, part := range n.Parts {
		var ok bool
		if v.Items[i], ok = part.Known(); !ok {
			return Value{}, false
		}
	}
	return v, true
}

// IsNull reports whether the node is null in every row.
func (n *Node) IsNull() bool {
	v, ok := n.Known()
	return ok && v.Null()
}

// Open returns the fields of a struct. It returns none if the struct is null in every row.
func (n *Node) Open() []*Node {
	if n.Source == nil || n.IsNull() {
		return n.Parts
	}
	parts := make([]*Node, len(n.Schema.Fields))
	_, late := n.Source.(Late)
	for i, f := range n.Schema.Fields {
		if late {
			parts[i] = &Node{Schema: f.Schema, Source: Late{Field: i + 1}}
			continue
		}
		parts[i] = &Node{Schema: f.Schema, Source: Computed(func(r *Row) (Value, error) {
			v, err := n.Value(r)
			if err != nil || v.Null() {
				return Value{}, err
			}
			return v.Items[i], nil
		})}
	}
	return parts
}

// Cached returns a node that evaluates n at most once per row. Use it before calling
// [Node.Open] on a computed struct. Otherwise each field evaluates the whole struct again,
// which takes quadratic time.
func (n *Node) Cached() *Node {
	return &Node{Schema: n.Schema, Source: Computed(func(r *Row) (Value, error) {
		for i := range r.Room.cached {
			if c := &r.Room.cached[i]; c.node == n {
				return c.value, nil
			}
		}
		v, err := n.Value(r)
		if err == nil {
			r.Room.cached = append(r.Room.cached, cachedValue{n, v})
		}
		return v, err
	})}
}

// Field returns the named field of a struct, or nil if there is none.
func (n *Node) Field(name string) *Node {
	if n.Schema == nil || n.Schema.Kind != Struct {
		return nil
	}
	for i, f := range n.Schema.Fields {
		if f.Name != name {
			continue
		}
		if parts := n.Open(); parts != nil {
			return parts[i]
		}
		return &Node{Schema: f.Schema, Source: Constant{}}
	}
	return nil
}

// Struct returns a struct node whose schema is a copy of s with the given fields and no
// default.
func (s *Schema) Struct(names []string, parts []*Node) *Node {
	made := *s
	made.Fields, made.Default = make([]Field, len(names)), nil
	for i, name := range names {
		made.Fields[i] = Field{Name: name, Schema: parts[i].Schema}
	}
	return &Node{Schema: &made, Parts: parts}
}

// Defaulted returns a node that replaces null with the default of n's schema.
// Source: org.apache.kafka.connect.data.Struct.get.
func (n *Node) Defaulted() *Node {
	def := n.Schema.Default
	if def == nil {
		return n
	}
	switch from := n.Source.(type) {
	case *Column:
		if !from.Null.Null() {
			return n
		}
		column := *from
		column.Null = *def
		return &Node{Schema: n.Schema, Source: &column}
	case Constant:
		return &Node{Schema: n.Schema, Source: Constant{Value: *n.Schema.Or(&from.Value)}}
	case Computed, EventInt, EventString, RowNumber, Late:
	}
	return &Node{Schema: n.Schema, Source: Computed(func(r *Row) (Value, error) {
		v, err := n.Value(r)
		return *n.Schema.Or(&v), err
	})}
}

// Append appends an internal encoding of v. Two values have the same encoding only if they are
// equal.
func (v *Value) Append(dst []byte) []byte {
	dst = append(dst, byte(v.Kind))
	dst = binary.BigEndian.AppendUint64(dst, v.Num)
	dst = binary.AppendUvarint(dst, uint64(len(v.Bytes)))
	dst = append(dst, v.Bytes...)
	dst = binary.AppendUvarint(dst, uint64(len(v.Items)))
	for i := range v.Items {
		dst = v.Items[i].Append(dst)
	}
	return dst
}
