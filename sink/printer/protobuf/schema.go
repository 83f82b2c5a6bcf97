package protobuf

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/problem"
	"cdcd/sink/shape"
)

// Schema is a schema to register for a topic.
type Schema struct {
	Topic string
	Name  string // full message name, including the package
	Text  string
}

// types maps Kafka Connect types to Protobuf types.
var types = [...]string{
	shape.Int8: "int32", shape.Int16: "int32", shape.Int32: "int32", shape.Int64: "int64",
	shape.Float32: "float", shape.Float64: "double", shape.Boolean: "bool", shape.String: "string", shape.Bytes: "bytes",
}

// buildSchema returns the Protobuf schema for s and the encoded message indexes, which locate
// the message within the schema.
// Source: ProtobufData.fromConnectSchema, ProtobufSchemaUtils.toString.
func (c Converter) buildSchema(topic string, s *shape.Schema) (Schema, []byte, error) {
	if s.Kind != shape.Struct {
		return c.wrapperSchema(topic, s)
	}
	w := schemaWriter{Converter: c}
	var name string
	w.pkg, name = w.splitName(w.nameOrDefault(s.Name))
	full := strings.TrimPrefix(w.pkg+"."+name, ".")
	if err := validateName(name); err != nil {
		return Schema{}, nil, err
	}
	message, err := w.formatMessage(name, s, "")
	if err != nil {
		return Schema{}, nil, fmt.Errorf("message %s: %w", full, err)
	}
	text := "syntax = \"proto3\";\n"
	if w.pkg != "" {
		text += "package " + w.pkg + ";\n"
	}
	if len(w.imports) > 0 {
		text += "\nimport \"" + strings.Join(w.imports, "\";\nimport \"") + "\";\n"
	}
	return Schema{Topic: topic, Name: full, Text: text + "\n" + strings.Join(message, "")}, []byte{0}, nil
}

// schemaWriter writes the text of a schema.
type schemaWriter struct {
	Converter

	pkg     string
	imports []string
	unnamed int // number of unnamed structs so far
}

// scope is the set of names that a message declares.
type scope map[string]bool

func (s scope) add(name string) error {
	if s[name] {
		return fmt.Errorf("duplicate name %s in a Protobuf message; rename or exclude a column", name)
	}
	s[name] = true
	return validateName(name)
}

// formatMessage returns the .proto text of a message: first its fields, then its nested
// messages. Each nested message is generated when a field first uses it; this determines the
// order of imports.
//
// The caller joins the returned strings. Joining them in each recursive call would take
// O(depth³) time.
func (w *schemaWriter) formatMessage(name string, s *shape.Schema, indent string) ([]string, error) {
	var fields strings.Builder
	var nested []string
	known, declared := map[string]*shape.Schema{}, scope{}
	for i, f := range s.Fields {
		name := w.FieldName(f.Name)
		if err := declared.add(name); err != nil {
			return nil, err
		}
		kind, inner, err := w.fieldType(f.Schema, name, known, indent+"  ")
		if err != nil {
			return nil, fmt.Errorf("field %s: %w", name, err)
		}
		nested = append(nested, inner...)
		fmt.Fprintf(&fields, "%s  %s%s %s = %d%s;\n", indent, w.fieldLabel(f.Schema), kind, name, i+1, fieldOptions(f.Schema, indent+"  "))
	}
	for name := range known {
		if err := declared.add(name); err != nil {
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

func (w *schemaWriter) fieldLabel(s *shape.Schema) string {
	switch {
	case s.Kind == shape.Array || s.Kind == shape.Map:
		return "repeated "
	case w.Optional && s.Optional:
		return "optional "
	}
	return ""
}

var errNested = problem.New("format.protobuf-type", "nested arrays are not supported in Protobuf; exclude the field")

// fieldType returns the type of a field, and the definition of its nested message if it needs a
// new one.
func (w *schemaWriter) fieldType(s *shape.Schema, field string, known map[string]*shape.Schema, indent string) (kind string, message []string, err error) {
	if s.Kind == shape.Array {
		if s = s.Items; s.Kind == shape.Array {
			return "", nil, errNested
		}
	}
	if m := w.wellKnownTypeFor(s); m != nil {
		if !slices.Contains(w.imports, m.file) {
			w.imports = append(w.imports, m.file)
		}
		return w.typeReference(m.name), nil, nil
	}
	switch s.Kind {
	case shape.Struct:
		_, kind = w.splitName(w.nameOrDefault(s.Name))
		if kind == field {
			kind += "Message"
		}
	case shape.Map:
		_, kind = w.splitName(w.nameOrDefault(s.Name))
		kind = entryName(kind)
		s = &shape.Schema{Kind: shape.Struct, Fields: entryFields(s)}
	default:
		return types[s.Kind], nil, nil
	}
	for base, n := kind, 2; known[kind] != nil; n++ {
		if w.LegacySchemas || w.sameMessage(known[kind], s) {
			return kind, nil, nil
		}
		kind = base + strconv.Itoa(n) // a different struct has this name, so try a numbered one
	}
	known[kind] = s
	message, err = w.formatMessage(kind, s, indent)
	return kind, message, err
}

// sameMessage reports whether the values of two schemas have the same fields and types.
func (c Converter) sameMessage(a, b *shape.Schema) bool {
	if a == b || a == nil || b == nil {
		return a == b
	}
	return a.Kind == b.Kind && logicalTypes[a.Name] == logicalTypes[b.Name] && c.sameMessage(a.Items, b.Items) &&
		slices.EqualFunc(a.Fields, b.Fields, func(x, y shape.Field) bool {
			return x.Name == y.Name && (x.Schema.Optional == y.Schema.Optional || (!c.Optional && !c.Wrappers)) &&
				c.sameMessage(x.Schema, y.Schema)
		})
}

// entryFields are the fields of a map's entries.
func entryFields(s *shape.Schema) []shape.Field {
	return []shape.Field{{Name: "key", Schema: s.Keys}, {Name: "value", Schema: s.Items}}
}

// typeReference returns the name to use for a message from another package. It adds a leading
// dot if a component of this file's package would shadow the name.
func (w *schemaWriter) typeReference(name string) string {
	first, _, _ := strings.Cut(name, ".")
	if slices.Contains(strings.Split(w.pkg, "."), first) {
		return "." + name
	}
	return name
}

// fieldOptions returns the field options that hold Kafka Connect metadata.
func fieldOptions(s *shape.Schema, indent string) string {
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
			for _, param := range s.Params {
				if param.Key == p[0] {
					add("value", param.Value, "key", p[1])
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
