package avro

import (
	"cmp"
	"encoding/binary"
	"regexp"
	"strconv"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/internal/problem"
	"cdcd/sink/printer/internal/printing"
	"cdcd/sink/shape"
)

// types maps Kafka Connect types to Avro types.
var types = [...]string{
	shape.Int8: "int", shape.Int16: "int", shape.Int32: "int", shape.Int64: "long",
	shape.Float32: "float", shape.Float64: "double", shape.Boolean: "boolean", shape.String: "string",
	shape.Bytes: "bytes", shape.Array: "array", shape.Map: "map",
}

// connectTypes holds the connect.type values for the integer types that Avro lacks.
var connectTypes = map[shape.Kind]string{shape.Int8: "int8", shape.Int16: "int16"}

// logicalTypes maps Kafka Connect's logical types to Avro's.
var logicalTypes = map[string]string{
	shape.DecimalName: "decimal", shape.DateName: "date", shape.TimeName: "time-millis", shape.TimestampName: "timestamp-millis",
}

// validName matches the field names that Java's Avro library accepts. They must be checked
// here, because Apicurio's registry would accept a schema with an invalid name, which consumers
// could then not parse.
var validName = regexp.MustCompile(`^[\pL_][\pL\p{Nd}_]*$`)

// The record names for an unnamed struct.
const (
	defaultName     = "io.confluent.connect.avro.ConnectDefault"
	glueDefaultName = "com.amazonaws.services.schemaregistry.kafkaconnect.avrodata.ConnectDefault"
)

// precisionParam is the schema parameter for a decimal's precision. defaultPrecision applies if
// it is not set.
const (
	precisionParam   = "connect.decimal.precision"
	defaultPrecision = "64"
)

// schemaText returns the Avro schema text to register.
// Source: AvroData.fromConnectSchema, org.apache.avro.Schema.toString.
func (c Converter) schemaText(s *shape.Schema) (string, error) {
	w := schemaWriter{Converter: c, records: newRecordNames()}
	w.writeSchema(s, "")
	return string(w.text), w.err
}

// fullName returns the full record name for a struct, or "" for other types.
func (c Converter) fullName(s *shape.Schema) string {
	if s.Kind != shape.Struct {
		return ""
	}
	return qualifyName(c.splitName(s))
}

func qualifyName(namespace, name string) string {
	if namespace == "" {
		return name
	}
	return namespace + "." + name
}

// splitName returns the namespace and the name of a struct.
func (c Converter) splitName(s *shape.Schema) (namespace, name string) {
	name = cmp.Or(s.Name, defaultName)
	if c.Glue {
		name = cmp.Or(s.Name, glueDefaultName)
	}
	if i := strings.LastIndexByte(name, '.'); i >= 0 {
		namespace, name = name[:i], name[i+1:]
	}
	if !c.Scrub {
		return namespace, name
	}
	parts := strings.Split(namespace, ".")
	for i, part := range parts {
		parts[i] = scrubName(part)
	}
	return strings.Join(parts, "."), scrubName(name)
}

// FieldName returns the name that a Kafka Connect field has in the registered schema.
func (c Converter) FieldName(name string) string {
	if c.Scrub {
		return scrubName(name)
	}
	return name
}

// scrubName converts a name to a valid Avro name (scrub.invalid.names).
// Source: AvroData.doScrubName.
func scrubName(name string) string {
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
	err     error // set if the schema is invalid in Avro
}

func (w *schemaWriter) write(text string) { w.text = append(w.text, text...) }

func (w *schemaWriter) writeQuoted(text string) { w.text = shape.AppendQuoted(w.text, text) }

// writeMember writes a comma and a string member of a JSON object.
func (w *schemaWriter) writeMember(name, value string) {
	w.write(`,"` + name + `":`)
	w.writeQuoted(value)
}

// writeSchema writes a schema. namespace is that of the enclosing record.
func (w *schemaWriter) writeSchema(s *shape.Schema, namespace string) {
	switch {
	case !s.Optional:
		w.writeNonNull(s, namespace)
	case s.Default != nil:
		w.write("[")
		w.writeNonNull(s, namespace)
		w.write(`,"null"]`)
	default:
		w.write(`["null",`)
		w.writeNonNull(s, namespace)
		w.write("]")
	}
}

// writeNonNull writes a schema without the union that allows null.
func (w *schemaWriter) writeNonNull(s *shape.Schema, namespace string) {
	if s.Kind == shape.Struct {
		w.writeRecord(s, namespace)
		return
	}
	start := len(w.text)
	w.write(`{"type":"` + types[s.Kind] + `"`)
	plain := len(w.text)
	switch {
	case s.Kind == shape.Array:
		w.write(`,"items":`)
		w.writeSchema(s.Items, namespace)
	case s.Kind == shape.Map:
		w.write(`,"values":`)
		w.writeSchema(s.Items, namespace)
	case s.Name == shape.DecimalName && !w.ScaleLast:
		w.write(`,"scale":` + strconv.Itoa(s.Scale()) + `,"precision":` + decimalPrecision(s))
	}
	w.writeConnectMetadata(s)
	if name := logicalTypes[s.Name]; name != "" {
		w.writeMember("logicalType", name)
	}
	if s.Name == shape.DecimalName && w.ScaleLast {
		w.write(`,"precision":` + decimalPrecision(s) + `,"scale":` + strconv.Itoa(s.Scale()))
	}
	if len(w.text) == plain {
		w.text = w.text[:start]
		w.writeQuoted(types[s.Kind])
		return
	}
	w.write("}")
}

func decimalPrecision(s *shape.Schema) string {
	for _, p := range s.Params {
		if p.Key == precisionParam {
			return p.Value
		}
	}
	return defaultPrecision
}

func (w *schemaWriter) writeRecord(s *shape.Schema, namespace string) {
	recordNamespace, name := w.splitName(s)
	name, defined := w.records.assignName(recordNamespace, name, s, w.LegacyNames)
	if defined {
		if recordNamespace != namespace {
			name = qualifyName(recordNamespace, name)
		}
		w.writeQuoted(name)
		return
	}
	w.write(`{"type":"record"`)
	w.writeMember("name", name)
	if recordNamespace != namespace {
		w.writeMember("namespace", recordNamespace)
	}
	w.write(`,"fields":[`)
	original := map[string]string{} // maps Avro names to the original field names
	for i, f := range s.Fields {
		if i > 0 {
			w.write(",")
		}
		field := w.FieldName(f.Name)
		if other, ok := original[field]; ok {
			w.err = problem.Kind{Code: "format.field-name", Naming: true}.Errorf("fields %s and %s have the same Avro name %s; rename or exclude one of them", other, f.Name, field)
		}
		if !validName.MatchString(field) {
			w.err = problem.Kind{Code: "format.field-name", Naming: true}.Errorf("%q is not a valid field name in Avro; set field.name.adjustment.mode=avro on the connector "+
				"or on EventRouter, or change the transform that names the field", field)
		}
		original[field] = f.Name
		w.write(`{"name":`)
		w.writeQuoted(field)
		w.write(`,"type":`)
		w.writeSchema(f.Schema, recordNamespace)
		if w.FieldDocs && f.Schema.Doc != nil {
			w.writeMember("doc", *f.Schema.Doc)
		}
		switch {
		case f.Schema.Default != nil:
			w.write(`,"default":`)
			w.writeDefault(f.Schema, f.Schema.Default)
		case f.Schema.Optional:
			w.write(`,"default":null`)
		}
		w.write("}")
	}
	w.write("]")
	w.writeConnectMetadata(s)
	w.write("}")
}

// writeConnectMetadata writes the connect.* properties.
func (w *schemaWriter) writeConnectMetadata(s *shape.Schema) {
	if w.NoMeta {
		return
	}
	if s.Doc != nil {
		w.writeMember("connect.doc", *s.Doc)
	}
	if s.Version != 0 || s.ZeroVersion {
		w.write(`,"connect.version":` + strconv.Itoa(s.Version))
	}
	for i, p := range s.Params {
		if i == 0 {
			w.write(`,"connect.parameters":{`)
		} else {
			w.write(",")
		}
		w.writeQuoted(p.Key)
		w.write(":")
		w.writeQuoted(p.Value)
	}
	if len(s.Params) > 0 {
		w.write("}")
	}
	if s.Default != nil {
		w.write(`,"connect.default":`)
		w.writeDefault(s, s.Default)
	}
	if s.Name != "" {
		w.writeMember("connect.name", s.Name)
	}
	if name := connectTypes[s.Kind]; name != "" {
		w.writeMember("connect.type", name)
	}
}

// writeDefault writes a field's default value as JSON.
// Source: AvroData.defaultValueFromConnect.
func (w *schemaWriter) writeDefault(s *shape.Schema, v *shape.Value) {
	switch v.Kind {
	case 0:
		w.write("null")
	case shape.Boolean:
		w.text = strconv.AppendBool(w.text, v.Num != 0)
	case shape.Float32:
		w.text = java.AppendFloat(w.text, v.Float(), 32)
	case shape.Float64:
		w.text = java.AppendFloat(w.text, v.Float(), 64)
	case shape.String:
		w.writeQuoted(string(java.AppendUTF8(nil, v.Bytes)))
	case shape.Bytes: // Avro writes each byte as the code point of the same value
		runes := make([]rune, len(v.Bytes))
		for i, b := range v.Bytes {
			runes[i] = rune(b)
		}
		w.writeQuoted(string(runes))
	case shape.Array, shape.Struct:
		marks := "[]"
		if v.Kind == shape.Struct {
			marks = "{}"
		}
		w.write(marks[:1])
		for i := range v.Items {
			if i > 0 {
				w.write(",")
			}
			items := s.Items
			if v.Kind == shape.Struct {
				w.writeQuoted(w.FieldName(s.Fields[i].Name))
				w.write(":")
				items = s.Fields[i].Schema
			}
			w.writeDefault(items, &v.Items[i])
		}
		w.write(marks[1:])
	default:
		w.text = strconv.AppendInt(w.text, v.Int64(), 10)
	}
}

// appendLong appends an Avro int or long, which is a zigzag varint.
func appendLong(dst []byte, n int64) []byte { return binary.AppendVarint(dst, n) }
