package transform

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cdcd/sink/shape"
)

// insertHeader adds a header.
// Source: org.apache.kafka.connect.transforms.InsertHeader.
type insertHeader struct {
	name  string
	value *shape.Node
}

func newInsertHeader(o *Options) Transform {
	return &insertHeader{name: o.required("header"), value: text(headerLiteral(o.required("value.literal")))}
}

// headerLiteral is a literal as a header has it: Kafka Connect reads it first.
// Source: org.apache.kafka.connect.data.Values.parseString.
func headerLiteral(text string) string {
	var inner string
	if json.Unmarshal([]byte(text), &inner) == nil {
		return inner
	}
	var compact bytes.Buffer
	if strings.HasPrefix(text, "[") || strings.HasPrefix(text, "{") {
		if json.Compact(&compact, []byte(text)) == nil {
			return compact.String()
		}
	}
	return text
}

func (t *insertHeader) Apply(_ *Context, r *Record) (bool, error) {
	r.Deleted, r.Headers = nil, append(r.Headers, Header{Name: t.name, Value: t.value})
	return true, nil
}

// dropHeaders removes headers.
// Source: org.apache.kafka.connect.transforms.DropHeaders.
type dropHeaders struct{ names []string }

func newDropHeaders(o *Options) Transform { return &dropHeaders{names: o.requiredList("headers")} }

func (t *dropHeaders) Apply(_ *Context, r *Record) (bool, error) {
	r.Deleted = nil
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
	n := t.side.present(r)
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
		*t.side.of(r) = f.closed()
	}
	return true, nil
}
