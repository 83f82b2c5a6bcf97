package protobuf

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cdcd/sink/shape"
)

// Schema is a schema that a topic needs.
type Schema struct {
	Topic string
	Name  string // of the message, with its package
	Text  string
}

// types are the names of Connect's types here.
var types = [...]string{
	shape.Int8: "int32", shape.Int16: "int32", shape.Int32: "int32", shape.Int64: "int64",
	shape.Float32: "float", shape.Float64: "double", shape.Boolean: "bool", shape.String: "string", shape.Bytes: "bytes",
}

// schema is what is registered for a schema, and where its message is in that: the message
// indexes of the wire format.
// Source: ProtobufData.fromConnectSchema, ProtobufSchemaUtils.toString.
func (c Converter) schema(topic string, s *shape.Schema) (Schema, []byte, error) {
	if s.Kind != shape.Struct {
		return c.wrapperSchema(topic, s)
	}
	w := file{Converter: c, names: names{scrub: c.Scrub}}
	var name string
	w.space, name = w.cut(w.full(s.Name))
	full := strings.TrimPrefix(w.space+"."+name, ".")
	if err := valid(name); err != nil {
		return Schema{}, nil, err
	}
	message, err := w.message(name, s, "")
	if err != nil {
		return Schema{}, nil, fmt.Errorf("message %s: %w", full, err)
	}
	text := "syntax = \"proto3\";\n"
	if w.space != "" {
		text += "package " + w.space + ";\n"
	}
	if len(w.imports) > 0 {
		text += "\nimport \"" + strings.Join(w.imports, "\";\nimport \"") + "\";\n"
	}
	return Schema{Topic: topic, Name: full, Text: text + "\n" + strings.Join(message, "")}, []byte{0}, nil
}

// file writes the text of a schema.
type file struct {
	Converter
	names

	space   string // the package
	imports []string
}

// scope is what a message has names for.
type scope map[string]bool

func (s scope) add(name string) error {
	if s[name] {
		return fmt.Errorf("has two things of the name %s: rename a column, or leave one out", name)
	}
	s[name] = true
	return valid(name)
}

// message writes a message with those that only it needs. They are made where the first
// field needs them, which decides the order of imports, and stand after the fields.
// The text is returned in pieces: joining it at each level would take cubic time in the depth.
func (w *file) message(name string, s *shape.Schema, indent string) ([]string, error) {
	var fields strings.Builder
	var nested []string
	known, within := map[string]*shape.Schema{}, scope{}
	for i, f := range s.Fields {
		name := w.part(f.Name)
		if err := within.add(name); err != nil {
			return nil, err
		}
		kind, inner, err := w.fieldType(f.Schema, name, known, indent+"  ")
		if err != nil {
			return nil, fmt.Errorf("field %s: %w", name, err)
		}
		nested = append(nested, inner...)
		fmt.Fprintf(&fields, "%s  %s%s %s = %d%s;\n", indent, w.label(f.Schema), kind, name, i+1, options(f.Schema, indent+"  "))
	}
	for name := range known {
		if err := within.add(name); err != nil {
			return nil, err
		}
	}
	text := []string{indent + "message " + name + " {"}
	if fields.Len() > 0 {
		text = append(text, "\n"+fields.String())
	}
	if len(nested) > 0 {
		text = append(append(text, indent+"\n"), nested...)
	}
	if fields.Len() == 0 {
		indent = ""
	}
	return append(text, indent+"}\n"), nil
}

func (w *file) label(s *shape.Schema) string {
	switch {
	case s.Kind == shape.Array || s.Kind == shape.Map:
		return "repeated "
	case w.Optional && s.Optional:
		return "optional "
	}
	return ""
}

var errNested = errors.New("is a list of lists, which Protobuf does not have: leave the field out")

// fieldType is the type of a field, and the message that it needs, nil where there is one.
func (w *file) fieldType(s *shape.Schema, field string, known map[string]*shape.Schema, indent string) (kind string, message []string, err error) {
	if s.Kind == shape.Array {
		if s = s.Items; s.Kind == shape.Array {
			return "", nil, errNested
		}
	}
	if m := w.knownOf(s); m != nil {
		if !slices.Contains(w.imports, m.file) {
			w.imports = append(w.imports, m.file)
		}
		return w.reference(m.name), nil, nil
	}
	switch s.Kind {
	case shape.Struct:
		_, kind = w.cut(w.full(s.Name))
		if kind == field {
			kind += "Message"
		}
	case shape.Map:
		_, kind = w.cut(w.full(s.Name))
		kind = entryName(kind)
		s = &shape.Schema{Kind: shape.Struct, Fields: entryFields(s)}
	default:
		return types[s.Kind], nil, nil
	}
	for base, n := kind, 2; known[kind] != nil; n++ {
		if w.LegacySchemas || w.sameMessage(known[kind], s) {
			return kind, nil, nil
		}
		kind = base + strconv.Itoa(n) // a different struct has this name
	}
	known[kind] = s
	message, err = w.message(kind, s, indent)
	return kind, message, err
}

// sameMessage reports whether the values of two schemas have the same fields and types.
func (c Converter) sameMessage(a, b *shape.Schema) bool {
	if a == b || a == nil || b == nil {
		return a == b
	}
	return a.Kind == b.Kind && logical[a.Name] == logical[b.Name] && c.sameMessage(a.Items, b.Items) &&
		slices.EqualFunc(a.Fields, b.Fields, func(x, y shape.Field) bool {
			return x.Name == y.Name && (x.Schema.Optional == y.Schema.Optional || !c.Optional && !c.Wrappers) &&
				c.sameMessage(x.Schema, y.Schema)
		})
}

// entryFields are the fields of a map's entries.
func entryFields(s *shape.Schema) []shape.Field {
	return []shape.Field{{Name: "key", Schema: s.Keys}, {Name: "value", Schema: s.Items}}
}

// reference is how a message of another package is named here: with a dot in front where a
// part of our package hides the name.
func (w *file) reference(name string) string {
	first, _, _ := strings.Cut(name, ".")
	if slices.Contains(strings.Split(w.space, "."), first) {
		return "." + name
	}
	return name
}

// options are what only Kafka Connect reads of a field.
func options(s *shape.Schema, indent string) string {
	if s.Kind == shape.Array {
		s = s.Items
	}
	var params []string
	add := func(first, a, second, b string) {
		params = append(params, fmt.Sprintf("%[1]s    {\n%[1]s      %[2]s: %[3]q,\n%[1]s      %[4]s: %[5]q\n%[1]s    }", indent, first, a, second, b))
	}
	switch {
	case s.Name == shape.DecimalName:
		for _, p := range [][2]string{{"connect.decimal.precision", "precision"}, {shape.DecimalScale, "scale"}} {
			for _, has := range s.Params {
				if has.Key == p[0] {
					add("value", has.Value, "key", p[1])
				}
			}
		}
	case s.Kind == shape.Int8:
		add("key", "connect.type", "value", "int8")
	case s.Kind == shape.Int16:
		add("key", "connect.type", "value", "int16")
	}
	if len(params) == 0 {
		return ""
	}
	return " [(confluent.field_meta) = {\n" + indent + "  params: [\n" + strings.Join(params, ",\n") + "\n" + indent + "  ]\n" + indent + "}]"
}
