package transform

import "cdcd/sink/shape"

// Differences from Debezium:
//   - If HoistField gets a tombstone or a null key, and a later transform reads that side or the
//     converter is neither JsonConverter nor StringConverter, the null is kept. Java's result is a
//     map without a schema, which those cannot process.
//   - An empty field name is used as given; Java fails.

// hoistField wraps the key or the value in a struct.
// Source: org.apache.kafka.connect.transforms.HoistField.
type hoistField struct {
	side

	field  string
	legacy bool
}

func newHoistField(o *Options, s side) Transform {
	return &hoistField{side: s, field: o.requiredTrimmed("field"), legacy: s == keySide && o.changedSince02()}
}

func (t *hoistField) Apply(_ *Context, r *Record) (bool, error) {
	n := *t.nodePtr(r)
	if n == nil && t.legacy {
		return true, nil
	}
	schemaless := n == nil || n.Schema.Schemaless
	if n == nil {
		n = constantNode(shape.Plain(shape.String).Maybe(), shape.Value{})
	}
	if !schemaless {
		*t.nodePtr(r) = (&shape.Schema{Kind: shape.Struct}).Struct([]string{t.field}, []*shape.Node{n})
		return true, nil
	}
	inner, _ := n.Known()
	s := &shape.Schema{Kind: shape.Map, Keys: shape.Plain(shape.String), Items: n.Schema, Schemaless: true}
	*t.nodePtr(r) = constantNode(s, shape.Value{Kind: shape.Map, Items: []shape.Value{shape.Text(t.field), inner}})
	return true, nil
}
