package transform

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - If HeaderToValue must create a struct below the top level, it creates the whole path;
//     Debezium shortens it. A header that is listed twice fills both fields.
//   - If HeaderToValue inserts into before or after, the struct stays optional; Debezium fails when
//     it is null.
//   - If HeaderToValue overwrites a field with a header of another type, the field gets that type.
//   - If HeaderToValue puts a repeated header into a new struct, it writes the last value.
//   - If HeaderToValue lists a header that only some records of a table have, those get the field.
//   - If HeaderToValue gets the header of InsertHeader with the literal null, it adds no field.
//   - ExtractChangedRecordState compares BIT values; Debezium 3.6 always reports them as changed.

// headerToValue copies or moves headers into fields of the value, at any depth.
// Source: io.debezium.transforms.HeaderToValue.
type headerToValue struct {
	fields, headers []string
	move            bool
}

// headerField is a header's value and the path of the field that HeaderToValue copies it to.
type headerField struct {
	path  []string
	value *shape.Node
}

func newHeaderToValue(o *Options) Transform {
	t := &headerToValue{fields: o.debeziumList("fields"), headers: o.debeziumList("headers")}
	switch {
	case len(t.fields) == 0:
		o.addError("fields", "is required")
	case len(t.headers) != len(t.fields):
		o.addError("headers", "must list one header for each item of the \"fields\" option: got %d, want %d", len(t.headers), len(t.fields))
	}
	t.move = o.readEnum("operation", "move", "copy") == "move"
	o.requiredString("operation")
	return t
}

func (t *headerToValue) Apply(c *Context, r *Record) (_ bool, err error) {
	isListed := func(h Header) bool { return slices.Contains(t.headers, h.Name) }
	if !slices.ContainsFunc(r.Headers, isListed) {
		return true, nil
	}
	if r.IsTombstone() {
		if t.move {
			// In Kafka Connect, a move copies the header list, so the tombstone no longer
			// shares it with the delete event.
			r.Deleted = nil
		}
		return true, nil
	}
	if c.legacyKeys {
		r.Value, err = t.insert02(r)
	} else {
		r.Value, err = insertFields(r.Value, t.listedHeaders(r), true)
	}
	if t.move {
		r.Headers = slices.DeleteFunc(r.Headers, isListed)
	}
	return true, err
}

// listedHeaders returns the headers of r that the "headers" option names, in the order in which
// r has them.
func (t *headerToValue) listedHeaders(r *Record) (list []headerField) {
	for _, h := range r.Headers {
		for i, name := range t.headers {
			if name == h.Name && h.Value != nil {
				list = append(list, headerField{strings.Split(t.fields[i], "."), h.Value})
			}
		}
	}
	return list
}

// insertFields returns a copy of struct n with the given headers inserted as fields. It sets
// top-level fields before nested ones, and creates missing parent structs. With keepSchemas, a
// field that is overwritten by a value of the same scalar type keeps its schema.
func insertFields(n *shape.Node, list []headerField, keepSchemas bool) (*shape.Node, error) {
	f, err := copyFields(n, true)
	if err != nil {
		return nil, err
	}
	var parents []string
	nested := map[string][]headerField{}
	for _, in := range list {
		name, value := in.path[0], in.value
		if len(in.path) > 1 {
			if nested[name] = append(nested[name], headerField{in.path[1:], value}); len(nested[name]) == 1 {
				parents = append(parents, name)
			}
			continue
		}
		if i := slices.Index(f.names, name); i >= 0 && keepSchemas && sameScalarType(f.parts[i].Schema, value.Schema) {
			value = withSchema(value, f.parts[i].Schema)
		}
		f.set(name, value)
	}
	for _, name := range parents {
		parent := &shape.Node{Schema: shape.Plain(shape.Struct).Maybe()}
		if i := slices.Index(f.names, name); i >= 0 {
			parent = f.parts[i]
		}
		filled, err := insertFields(parent, nested[name], keepSchemas)
		if err != nil {
			return nil, fmt.Errorf("field %s: %w", name, err)
		}
		filled.Schema.Optional = parent.Schema.Optional
		f.set(name, filled)
	}
	return f.buildStruct(), nil
}

// sameScalarType reports whether the values of two schemas are scalars of the same Java class.
func sameScalarType(a, b *shape.Schema) bool {
	class := func(s *shape.Schema) string {
		if strings.HasPrefix(s.Name, "org.apache.kafka.connect.data.") {
			return s.Name
		}
		return ""
	}
	return a.Kind == b.Kind && a.Kind < shape.Array && class(a) == class(b) && a.Scale() == b.Scale()
}

// changedFields adds headers that list the changed and the unchanged columns of an update.
// Source: io.debezium.transforms.ExtractChangedRecordState.
type changedFields struct{ changedHeader, unchangedHeader string }

func newChanged(o *Options) Transform {
	return &changedFields{changedHeader: o.readString("header.changed.name", ""), unchangedHeader: o.readString("header.unchanged.name", "")}
}

func (t *changedFields) Apply(c *Context, r *Record) (_ bool, err error) {
	var before, after *shape.Node
	switch {
	case r.IsTombstone() && r.Deleted != nil: // as in Kafka Connect, a tombstone gets its delete event's headers
	case r.IsTombstone() || !r.IsEnvelope():
		return true, nil
	default:
		if before, after, err = requireImages(r.Value); err != nil {
			return false, err
		}
	}
	for i, name := range []string{t.changedHeader, t.unchangedHeader} {
		if c.legacyKeys {
			name = strings.TrimSpace(name)
		}
		if java.Trim(name) == "" {
			continue
		}
		s := &shape.Schema{Kind: shape.Array, Name: name, Optional: true, Items: shape.Plain(shape.String).Maybe()}
		list := constantNode(s, shape.List())
		if before != nil && !before.IsNull() && !after.IsNull() {
			if list.Source, err = compareImages(before, after, i == 0); err != nil {
				return false, err
			}
		}
		r.Headers = append(r.Headers, Header{Name: name, Value: list})
	}
	return true, nil
}

// compareImages returns a function that lists the fields that an update changed, or those that
// it did not if wantChanged is false. A field that exists in only one row image counts as
// changed.
func compareImages(before, after *shape.Node, wantChanged bool) (shape.Computed, error) {
	if !isStruct(before) || !isStruct(after) {
		return nil, fmt.Errorf(`the "before" and "after" fields must be structs, not %s and %s; move this transform before the one that changes them`, before.Schema, after.Schema)
	}
	type pair struct {
		name          shape.Value
		before, after *shape.Node
	}
	var pairs []pair
	for i, part := range after.Open() {
		name := after.Schema.Fields[i].Name
		pairs = append(pairs, pair{shape.Text(name), before.Field(name), part})
	}
	for _, f := range before.Schema.Fields {
		if after.Schema.Field(f.Name) == nil {
			pairs = append(pairs, pair{name: shape.Text(f.Name)})
		}
	}
	return func(r *shape.Row) (shape.Value, error) {
		names := r.Room.Values(len(pairs))[:0]
		for _, p := range pairs {
			changed := true
			if p.before != nil {
				a, err := p.before.Value(r)
				if err != nil {
					return a, err
				}
				b, err := p.after.Value(r)
				if err != nil {
					return b, err
				}
				changed = !a.Equal(&b)
			}
			if changed == wantChanged {
				names = append(names, p.name)
			}
		}
		return shape.List(names...), nil
	}, nil
}
