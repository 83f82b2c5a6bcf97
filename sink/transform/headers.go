package transform

import (
	"fmt"
	"reflect"
	"slices"

	"cdcd/sink/shape"
)

// insertHeader adds a header.
// Source: org.apache.kafka.connect.transforms.InsertHeader.
type insertHeader struct {
	name  string
	value *shape.Node // nil for null
}

func newInsertHeader(o *Options) Transform {
	name, literal := o.requiredTrimmed("header"), o.requiredTrimmed("value.literal")
	value, err := parseLiteral(literal)
	if old := text(literalAs02(literal)); !reflect.DeepEqual(value, old) && o.changedSince02() {
		value, err = old, nil
	}
	if err != nil {
		o.fail("value.literal", "%v", err)
	}
	return &insertHeader{name: name, value: value}
}

func (t *insertHeader) Apply(_ *Context, r *Record) (bool, error) {
	r.Headers = append(r.Headers, Header{Name: t.name, Value: t.value})
	return true, nil
}

// dropHeaders removes headers.
// Source: org.apache.kafka.connect.transforms.DropHeaders.
type dropHeaders struct{ names []string }

func newDropHeaders(o *Options) Transform { return &dropHeaders{names: o.requiredList("headers")} }

func (t *dropHeaders) Apply(_ *Context, r *Record) (bool, error) {
	r.Headers = slices.DeleteFunc(r.Headers, func(h Header) bool { return slices.Contains(t.names, h.Name) })
	return true, nil
}

// headerFrom copies or moves fields into headers.
// Source: org.apache.kafka.connect.transforms.HeaderFrom.
type headerFrom struct {
	side

	fields, headers []string
	moves           bool
	replaceNull     bool
}

func newHeaderFrom(o *Options, s side) Transform {
	t := &headerFrom{side: s, replaceNull: o.replacesNull()}
	t.fields, t.headers, t.moves = pairs(o)
	return t
}

// pairs reads fields and headers that belong together, and whether they are moved.
func pairs(o *Options) (fields, headers []string, moves bool) {
	fields, headers = o.requiredList("fields"), o.requiredList("headers")
	if len(fields) != len(headers) {
		o.fail("headers", "has %d names, and fields has %d", len(headers), len(fields))
	}
	moves = o.choice("operation", "move", "copy") == "move"
	o.required("operation")
	return fields, headers, moves
}

func (t *headerFrom) Apply(_ *Context, r *Record) (bool, error) {
	n := t.present(r)
	if n == nil {
		return true, nil
	}
	f, err := open(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	for i, name := range t.fields {
		at := slices.Index(f.names, name)
		if at < 0 {
			return false, fmt.Errorf("there is no field %s", name)
		}
		r.Headers = append(r.Headers, Header{Name: t.headers[i], Value: f.parts[at]})
	}
	if t.moves {
		for _, name := range t.fields {
			f.remove(name)
		}
		*t.of(r) = f.closed()
	}
	return true, nil
}
