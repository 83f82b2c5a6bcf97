package transform

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/sink/shape"
)

// headerToValue copies or moves headers into fields, also within structs.
// Source: io.debezium.transforms.HeaderToValue.
type headerToValue struct {
	fields, headers []string
	moves           bool
}

func newHeaderToValue(o *Options) Transform {
	t := &headerToValue{}
	t.fields, t.headers, t.moves = pairs(o)
	return t
}

func (t *headerToValue) Apply(_ *Context, r *Record) (bool, error) {
	n := ofValue.present(r)
	if n == nil {
		return true, nil
	}
	for i, name := range t.headers {
		value := r.Header(name)
		if value == nil {
			continue
		}
		var err error
		if n, err = insert(n, strings.Split(t.fields[i], "."), value); err != nil {
			return false, fmt.Errorf("fields: %s: %w", t.fields[i], err)
		}
	}
	if r.Value = n; t.moves {
		r.Headers = slices.DeleteFunc(r.Headers, func(h Header) bool { return slices.Contains(t.headers, h.Name) })
	}
	return true, nil
}

// insert puts a value into a struct, or into one that it holds.
func insert(n *shape.Node, path []string, value *shape.Node) (*shape.Node, error) {
	f, err := open(n, true)
	if err != nil {
		return nil, err
	}
	if len(path) > 1 {
		inner := n.Field(path[0])
		if inner == nil {
			inner = &shape.Node{Schema: (&shape.Schema{Kind: shape.Struct}).Maybe()}
		}
		if value, err = insert(inner, path[1:], value); err != nil {
			return nil, err
		}
		value.Schema.Optional = inner.Schema.Optional
	}
	f.set(path[0], value)
	return f.closed(), nil
}

// changed lists in headers which columns an update has changed, and which not.
// Source: io.debezium.transforms.ExtractChangedRecordState.
type changed struct{ changed, unchanged string }

func newChanged(o *Options) Transform {
	return &changed{changed: strings.TrimSpace(o.text("header.changed.name", "")), unchanged: strings.TrimSpace(o.text("header.unchanged.name", ""))}
}

func (t *changed) Apply(_ *Context, r *Record) (_ bool, err error) {
	before, after := null, null
	switch {
	case r.IsTombstone(): // it has the headers of the delete in front of it
	case !r.IsEnvelope():
		return true, nil
	default:
		if before, after, err = requireImages(r.Value); err != nil {
			return false, err
		}
	}
	for i, name := range []string{t.changed, t.unchanged} {
		if name == "" {
			continue
		}
		list, err := compared(name, before, after, i == 1)
		if err != nil {
			return false, err
		}
		r.Headers = append(r.Headers, Header{Name: name, Value: list})
	}
	return true, nil
}

// null is a row that there is not.
var null = &shape.Node{Source: shape.Constant{}}

// compared is the list of the fields that are the same in both rows, or are not.
func compared(name string, before, after *shape.Node, same bool) (*shape.Node, error) {
	list := shape.ArrayOf(shape.Plain(shape.String).Maybe())
	list.Name, list.Optional = name, true
	if before.IsNull() || after.IsNull() {
		return constant(list, shape.List()), nil
	}
	if !isStruct(before) || !isStruct(after) {
		return nil, fmt.Errorf("the fields before and after must be structs, not %s and %s", before.Schema, after.Schema)
	}
	now := after.Open()
	old := make([]*shape.Node, len(now))
	for i, f := range after.Schema.Fields {
		if old[i] = before.Field(f.Name); old[i] == nil {
			return nil, fmt.Errorf("cannot compare after.%[1]s: the record has no field before.%[1]s", f.Name)
		}
	}
	return &shape.Node{Schema: list, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		names := shape.List()
		for i, f := range after.Schema.Fields {
			a, err := old[i].Value(r)
			if err != nil {
				return a, err
			}
			b, err := now[i].Value(r)
			if err != nil {
				return b, err
			}
			if a.Equal(&b) == same {
				names.Items = append(names.Items, shape.Text(f.Name))
			}
		}
		return names, nil
	})}, nil
}
