package transform

import (
	"reflect"
	"slices"

	"cdcd/internal/problem"
	"cdcd/sink/shape"
)

// insertHeader adds a header.
// Source: org.apache.kafka.connect.transforms.InsertHeader.
type insertHeader struct {
	name  string
	value *shape.Node // the header's value; nil for null
}

func newInsertHeader(o *Options) Transform {
	name, literal := o.requiredTrimmed("header"), o.requiredTrimmed("value.literal")
	value, err := parseLiteral(literal)
	if old := stringNode(literalAs02(literal)); !reflect.DeepEqual(value, old) && o.changedSince02() {
		value, err = old, nil
	}
	if err != nil {
		o.addError("value.literal", "%v", err)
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
	t.fields, t.headers, t.moves = parseFieldHeaders(o)
	return t
}

// parseFieldHeaders reads the options "fields" and "headers", which must list the same number
// of names. It also reports whether the "operation" option is "move".
func parseFieldHeaders(o *Options) (fields, headers []string, moves bool) {
	fields, headers = o.requiredList("fields"), o.requiredList("headers")
	if len(fields) != len(headers) {
		o.addError("headers", "must list one header for each item of the \"fields\" option: got %d, want %d", len(headers), len(fields))
	}
	moves = o.readEnum("operation", "move", "copy") == "move"
	o.requiredString("operation")
	return fields, headers, moves
}

func (t *headerFrom) Apply(_ *Context, r *Record) (bool, error) {
	n := t.nonNullNode(r)
	if n == nil {
		return true, nil
	}
	f, err := copyFields(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	for i, name := range t.fields {
		at := slices.Index(f.names, name)
		if at < 0 {
			return false, problem.Errorf("transform.missing-field", "the record has no field %s to copy to a header; correct the field name or the order of the transforms", name)
		}
		r.Headers = append(r.Headers, Header{Name: t.headers[i], Value: f.parts[at]})
	}
	if t.moves {
		for _, name := range t.fields {
			f.remove(name)
		}
		*t.nodePtr(r) = f.buildStruct()
	}
	return true, nil
}
