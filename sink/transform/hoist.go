package transform

import "cdcd/sink/shape"

// hoistField wraps the key or the value in a struct.
// Source: org.apache.kafka.connect.transforms.HoistField.
type hoistField struct {
	side

	field  string
	legacy bool
}

func newHoistField(o *Options, s side) Transform {
	return &hoistField{side: s, field: o.requiredTrimmed("field"), legacy: s == ofKey && o.changedSince02()}
}

func (t *hoistField) Apply(_ *Context, r *Record) (bool, error) {
	n := *t.of(r)
	if n == nil && t.legacy {
		return true, nil
	}
	schemaless := n == nil || n.Schema.Schemaless
	if n == nil {
		n = constant(shape.Plain(shape.String).Maybe(), shape.Value{})
	}
	if !schemaless {
		*t.of(r) = (&shape.Schema{Kind: shape.Struct}).Struct([]string{t.field}, []*shape.Node{n})
		return true, nil
	}
	inner, _ := n.Known()
	s := &shape.Schema{Kind: shape.Map, Keys: shape.Plain(shape.String), Items: n.Schema, Schemaless: true}
	*t.of(r) = constant(s, shape.Value{Kind: shape.Map, Items: []shape.Value{shape.Text(t.field), inner}})
	return true, nil
}
