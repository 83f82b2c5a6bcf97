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
	t := &hoistField{side: s, field: o.requiredTrimmed("field"), legacy: s == ofKey && o.changedSince02()}
	if o.has("field") && t.field == "" {
		o.fail("field", "must not be empty")
	}
	return t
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

// unhoistNulls undoes HoistField on a tombstone or a null key, if t would read the result.
// Kafka Connect has separate code for values without a schema, which cdcd does not reproduce.
func unhoistNulls(t Transform, r *Record) {
	if pair, ok := t.(*legacyPair); ok {
		t = pair.current
	}
	for _, s := range []side{ofKey, ofValue} {
		if n := *s.of(r); n != nil && n.Schema.Schemaless && readsFields(t, s) {
			*s.of(r) = nil
		}
	}
}

// readsFields reports whether a transform may read the fields of the key or of the value.
func readsFields(t Transform, s side) bool {
	switch t := t.(type) {
	case *hoistField, *regexRouter, *timestampRouter, *insertHeader, *dropHeaders, drop:
		return false
	case interface{ operand() side }:
		return t.operand() == s
	}
	return true
}
