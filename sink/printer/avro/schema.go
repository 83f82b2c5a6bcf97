package avro

import (
	"encoding/binary"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"cdcd/internal/java"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// types are the names of Connect's types here.
var types = [...]string{
	shape.Int8: "int", shape.Int16: "int", shape.Int32: "int", shape.Int64: "long",
	shape.Float32: "float", shape.Float64: "double", shape.Boolean: "boolean", shape.String: "string",
	shape.Bytes: "bytes", shape.Array: "array", shape.Map: "map",
}

// narrow are the types that Avro does not have.
var narrow = map[shape.Kind]string{shape.Int8: "int8", shape.Int16: "int16"}

// logical are the types of Avro that mean what Connect's own schemas do.
var logical = map[string]string{
	shape.DecimalName: "decimal", shape.DateName: "date", shape.TimeName: "time-millis", shape.TimestampName: "timestamp-millis",
}

// validName matches the field names that Java's Avro library accepts. Apicurio's registry would
// store any other, and its consumers could not parse the schema.
var validName = regexp.MustCompile(`^[\pL_][\pL\p{Nd}_]*$`)

// The name of a struct that has none.
const unnamed = "io.confluent.connect.avro.ConnectDefault"

// precision is the parameter of a decimal that says how many digits it has, and
// anyPrecision what stands where it does not say.
const (
	precision    = "connect.decimal.precision"
	anyPrecision = "64"
)

// schemaText is the schema of Avro, as it is registered.
// Source: AvroData.fromConnectSchema, org.apache.avro.Schema.toString.
func (c Converter) schemaText(s *shape.Schema) (string, error) {
	w := schemaWriter{Converter: c, records: newRecordNames()}
	w.schema(s, "")
	return string(w.text), w.err
}

// fullName is the name of the record that a schema is, "" for what is none.
func (c Converter) fullName(s *shape.Schema) string {
	if s.Kind != shape.Struct {
		return ""
	}
	return qualify(c.names(s))
}

func qualify(namespace, name string) string {
	if namespace == "" {
		return name
	}
	return namespace + "." + name
}

// names cuts the name of a struct in two.
func (c Converter) names(s *shape.Schema) (space, name string) {
	name = s.Name
	if name == "" {
		name = unnamed
	}
	if i := strings.LastIndexByte(name, '.'); i >= 0 {
		space, name = name[:i], name[i+1:]
	}
	if !c.Scrub {
		return space, name
	}
	parts := strings.Split(space, ".")
	for i, part := range parts {
		parts[i] = scrubbed(part)
	}
	return strings.Join(parts, "."), scrubbed(name)
}

func (c Converter) fieldName(name string) string {
	if c.Scrub {
		return scrubbed(name)
	}
	return name
}

// scrubbed makes a name valid.
// Source: AvroData.doScrubName.
func scrubbed(name string) string {
	if name != "" && (!printing.IsWordByte(name[0]) || name[0] <= '9') {
		return "x" + printing.EscapeName(name)
	}
	return printing.EscapeName(name)
}

// schemaWriter writes the text of a schema.
type schemaWriter struct {
	Converter

	text    []byte
	records recordNames
	err     error // why the schema is invalid in Avro
}

func (w *schemaWriter) put(text string) { w.text = append(w.text, text...) }

func (w *schemaWriter) quoted(text string) { w.text = shape.AppendQuoted(w.text, text) }

// member writes a member of an object.
func (w *schemaWriter) member(name, value string) {
	w.put(`,"` + name + `":`)
	w.quoted(value)
}

// schema writes a schema within the namespace of what surrounds it.
func (w *schemaWriter) schema(s *shape.Schema, space string) {
	switch {
	case !s.Optional:
		w.bare(s, space)
	case s.Default != nil:
		w.put("[")
		w.bare(s, space)
		w.put(`,"null"]`)
	default:
		w.put(`["null",`)
		w.bare(s, space)
		w.put("]")
	}
}

// bare writes a schema without the union that tells that there may be null.
func (w *schemaWriter) bare(s *shape.Schema, space string) {
	if s.Kind == shape.Struct {
		w.record(s, space)
		return
	}
	start := len(w.text)
	w.put(`{"type":"` + types[s.Kind] + `"`)
	plain := len(w.text)
	switch {
	case s.Kind == shape.Array:
		w.put(`,"items":`)
		w.schema(s.Items, space)
	case s.Kind == shape.Map:
		w.put(`,"values":`)
		w.schema(s.Items, space)
	case s.Name == shape.DecimalName && !w.ScaleLast:
		w.put(`,"scale":` + strconv.Itoa(s.Scale()) + `,"precision":` + digits(s))
	}
	w.properties(s)
	if name := logical[s.Name]; name != "" {
		w.member("logicalType", name)
	}
	if s.Name == shape.DecimalName && w.ScaleLast {
		w.put(`,"precision":` + digits(s) + `,"scale":` + strconv.Itoa(s.Scale()))
	}
	if len(w.text) == plain {
		w.text = w.text[:start]
		w.quoted(types[s.Kind])
		return
	}
	w.put("}")
}

// digits is the precision of a decimal.
func digits(s *shape.Schema) string {
	for _, p := range s.Params {
		if p.Key == precision {
			return p.Value
		}
	}
	return anyPrecision
}

func (w *schemaWriter) record(s *shape.Schema, space string) {
	within, name := w.names(s)
	name, defined := w.records.assign(within, name, s, w.LegacyNames)
	if defined {
		if within != space {
			name = qualify(within, name)
		}
		w.quoted(name)
		return
	}
	w.put(`{"type":"record"`)
	w.member("name", name)
	if within != space {
		w.member("namespace", within)
	}
	w.put(`,"fields":[`)
	original := map[string]string{} // field names, by their Avro name
	for i, f := range s.Fields {
		if i > 0 {
			w.put(",")
		}
		field := w.fieldName(f.Name)
		if other, ok := original[field]; ok {
			w.err = fmt.Errorf("fields %s and %s have the same Avro name %s; rename or exclude one of them", other, f.Name, field)
		}
		if !validName.MatchString(field) {
			w.err = fmt.Errorf("%q is not a valid field name in Avro; set field.name.adjustment.mode=avro on the connector "+
				"or on EventRouter, or change the transform that names the field", field)
		}
		original[field] = f.Name
		w.put(`{"name":`)
		w.quoted(field)
		w.put(`,"type":`)
		w.schema(f.Schema, within)
		if w.FieldDocs && f.Schema.Doc != nil {
			w.member("doc", *f.Schema.Doc)
		}
		switch {
		case f.Schema.Default != nil:
			w.put(`,"default":`)
			w.value(f.Schema, f.Schema.Default)
		case f.Schema.Optional:
			w.put(`,"default":null`)
		}
		w.put("}")
	}
	w.put("]")
	w.properties(s)
	w.put("}")
}

// properties writes what only Kafka Connect reads.
func (w *schemaWriter) properties(s *shape.Schema) {
	if w.NoMeta {
		return
	}
	if s.Doc != nil {
		w.member("connect.doc", *s.Doc)
	}
	if s.Version != 0 || s.ZeroVersion {
		w.put(`,"connect.version":` + strconv.Itoa(s.Version))
	}
	for i, p := range s.Params {
		if i == 0 {
			w.put(`,"connect.parameters":{`)
		} else {
			w.put(",")
		}
		w.quoted(p.Key)
		w.put(":")
		w.quoted(p.Value)
	}
	if len(s.Params) > 0 {
		w.put("}")
	}
	if s.Default != nil {
		w.put(`,"connect.default":`)
		w.value(s, s.Default)
	}
	if s.Name != "" {
		w.member("connect.name", s.Name)
	}
	if name := narrow[s.Kind]; name != "" {
		w.member("connect.type", name)
	}
}

// value writes a default.
// Source: AvroData.defaultValueFromConnect.
func (w *schemaWriter) value(s *shape.Schema, v *shape.Value) {
	switch v.Kind {
	case 0:
		w.put("null")
	case shape.Boolean:
		w.text = strconv.AppendBool(w.text, v.Num != 0)
	case shape.Float32:
		w.text = java.AppendFloat(w.text, v.Float(), 32)
	case shape.Float64:
		w.text = java.AppendFloat(w.text, v.Float(), 64)
	case shape.String:
		w.quoted(string(java.AppendUTF8(nil, v.Bytes)))
	case shape.Bytes: // each byte is the character of its number
		runes := make([]rune, len(v.Bytes))
		for i, b := range v.Bytes {
			runes[i] = rune(b)
		}
		w.quoted(string(runes))
	case shape.Array, shape.Struct:
		marks := "[]"
		if v.Kind == shape.Struct {
			marks = "{}"
		}
		w.put(marks[:1])
		for i := range v.Items {
			if i > 0 {
				w.put(",")
			}
			items := s.Items
			if v.Kind == shape.Struct {
				w.quoted(w.fieldName(s.Fields[i].Name))
				w.put(":")
				items = s.Fields[i].Schema
			}
			w.value(items, &v.Items[i])
		}
		w.put(marks[1:])
	default:
		w.text = strconv.AppendInt(w.text, v.Int64(), 10)
	}
}

// appendLong appends a whole number.
func appendLong(dst []byte, n int64) []byte { return binary.AppendVarint(dst, n) }
