package jsonschema

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"strconv"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// types maps Kafka Connect types to JSON Schema types. Several can map to the same type: int8
// and int16 are both "integer". connectTypes holds the connect.type annotation that
// distinguishes them.
var (
	types = [...]string{
		shape.Int8: "integer", shape.Int16: "integer", shape.Int32: "integer", shape.Int64: "integer",
		shape.Float32: "number", shape.Float64: "number", shape.Boolean: "boolean", shape.String: "string",
		shape.Bytes: "string", shape.Array: "array", shape.Map: "object", shape.Struct: "object",
	}
	connectTypes = [...]string{
		shape.Int8: "int8", shape.Int16: "int16", shape.Int32: "int32", shape.Int64: "int64",
		shape.Float32: "float32", shape.Float64: "float64", shape.Bytes: "bytes", shape.Map: "map", shape.Struct: "",
	}
)

// schemaText returns the schema text to register. In a oneOf, null always comes first. That
// matches Confluent's converter with version 1.14.6 or later of its JSON library.
// Source: JsonSchemaData.fromConnectSchema, org.everit.json.schema.ToStringVisitor.
func (c Converter) schemaText(s *shape.Schema) string {
	w := schemaWriter{Converter: c}
	w.writeSchema(s, -1)
	return string(w.text)
}

// schemaWriter writes the text of a schema.
type schemaWriter struct {
	Converter

	text []byte
}

func (w *schemaWriter) write(text string) { w.text = append(w.text, text...) }

func (w *schemaWriter) writeQuoted(text string) { w.text = shape.AppendQuoted(w.text, text) }

// writeKey writes the name of an object member, preceded by a comma unless it is the first.
func (w *schemaWriter) writeKey(name string) {
	if w.text[len(w.text)-1] != '{' {
		w.write(",")
	}
	w.writeQuoted(name)
	w.write(":")
}

// writeSchema writes a schema. index is the field's index in its struct, or negative if s is
// not a field.
func (w *schemaWriter) writeSchema(s *shape.Schema, index int) {
	if !s.Optional {
		w.writeNonNull(s, index)
		return
	}
	w.write("{")
	w.writeIndex(index)
	w.writeKey("oneOf")
	w.write(`[{"type":"null"},`)
	w.writeNonNull(s, -1)
	w.write("]}")
}

func (w *schemaWriter) writeIndex(index int) {
	if index >= 0 {
		w.writeKey("connect.index")
		w.write(strconv.Itoa(index))
	}
}

// writeNonNull writes a schema without the oneOf that allows null.
func (w *schemaWriter) writeNonNull(s *shape.Schema, index int) {
	w.write("{")
	kind := types[s.Kind]
	switch {
	case s.Name == shape.DecimalName && w.Numeric:
		kind = "number"
	case (s.Kind == shape.Map && s.Keys.Optional) || (s.Kind == shape.Map && s.Keys.Kind != shape.String):
		kind = "array"
	}
	if s.Kind != shape.Boolean { // Confluent's converter writes a Boolean's type last
		w.writeKey("type")
		w.writeQuoted(kind)
	}
	if w.Closed && s.Kind == shape.Struct {
		w.writeKey("additionalProperties")
		w.write("false")
	}
	w.writeAnnotations(s)
	w.writeIndex(index)
	w.writeConnectMetadata(s)
	w.writeChildren(s)
	if s.Kind == shape.Boolean {
		w.writeKey("type")
		w.writeQuoted(kind)
	}
	w.write("}")
}

// writeAnnotations writes the title, description and default.
func (w *schemaWriter) writeAnnotations(s *shape.Schema) {
	if s.Name != "" {
		w.writeKey("title")
		w.writeQuoted(s.Name)
	}
	if s.Doc != nil {
		w.writeKey("description")
		w.writeQuoted(*s.Doc)
	}
	if s.Default != nil {
		w.writeKey("default")
		w.writeDefault(s, s.Default)
	}
}

// writeConnectMetadata writes the connect.* members.
func (w *schemaWriter) writeConnectMetadata(s *shape.Schema) {
	if s.Version != 0 || s.ZeroVersion {
		w.writeKey("connect.version")
		w.write(strconv.Itoa(s.Version))
	}
	if name := connectTypes[s.Kind]; name != "" {
		w.writeKey("connect.type")
		w.writeQuoted(name)
	}
	if len(s.Params) == 0 {
		return
	}
	w.writeKey("connect.parameters")
	w.write("{")
	key := func(p shape.Param) string { return p.Key }
	for _, p := range java.MapOrder(java.MapOrder(s.Params, key, 0), key, len(s.Params)) { // Java copies the map, which may reorder it
		w.writeKey(p.Key)
		w.writeQuoted(p.Value)
	}
	w.write("}")
}

// writeChildren writes the nested schemas of an array, map or struct.
func (w *schemaWriter) writeChildren(s *shape.Schema) {
	switch s.Kind {
	case shape.Array:
		w.writeKey("items")
		w.writeSchema(s.Items, -1)
	case shape.Map:
		if s.Keys.Kind == shape.String && !s.Keys.Optional {
			w.writeKey("additionalProperties")
			w.writeSchema(s.Items, -1)
			return
		}
		w.writeKey("items")
		w.write(`{"type":"object"`)
		w.writeProperties([]shape.Field{{Name: "key", Schema: s.Keys}, {Name: "value", Schema: s.Items}})
		w.write("}")
	case shape.Struct:
		w.writeProperties(s.Fields)
	}
}

func (w *schemaWriter) writeProperties(fields []shape.Field) {
	if len(fields) == 0 {
		return
	}
	type property struct {
		shape.Field

		index int
	}
	list := make([]property, len(fields))
	for i, f := range fields {
		list[i] = property{f, i}
	}
	w.writeKey("properties")
	w.write("{")
	for _, p := range java.MapOrder(list, func(p property) string { return p.Name }, 0) {
		w.writeKey(p.Name)
		w.writeSchema(p.Schema, p.index)
	}
	w.write("}")
}

func (w *schemaWriter) writeDefault(s *shape.Schema, v *shape.Value) {
	switch v.Kind {
	case shape.Boolean:
		w.text = strconv.AppendBool(w.text, v.Num != 0)
	case shape.Float32:
		w.writeNumber(java.AppendFloat(nil, v.Float(), 32))
	case shape.Float64:
		w.writeNumber(java.AppendFloat(nil, v.Float(), 64))
	case shape.String:
		w.writeQuoted(string(java.AppendUTF8(nil, v.Bytes)))
	case shape.Bytes:
		if s.Name == shape.DecimalName && w.Numeric {
			text := java.AppendDecimal(nil, v.Bytes, s.Scale())
			if w.LegacyNumbers {
				f, _ := strconv.ParseFloat(string(text), 64)
				text = java.AppendFloat(nil, f, 64)
			}
			w.writeNumber(text)
			return
		}
		w.writeQuoted(base64.StdEncoding.EncodeToString(v.Bytes))
	default:
		w.text = strconv.AppendInt(w.text, v.Int64(), 10)
	}
}

// writeNumber writes a number as Confluent's converter does. The input must be formatted as in
// Java. The converter removes trailing zeros from a number without an exponent, and then prints
// the number as a BigDecimal.
func (w *schemaWriter) writeNumber(text []byte) {
	if w.LegacyNumbers {
		w.text = append(w.text, bytes.TrimSuffix(text, []byte(".0"))...)
		return
	}
	mantissa, exponent, scientific := strings.Cut(string(text), "E")
	whole, fraction, _ := strings.Cut(mantissa, ".")
	if !scientific {
		fraction = strings.TrimRight(fraction, "0")
	}
	power, _ := strconv.Atoi(exponent) // 0 without an exponent
	digits := strings.TrimLeft(whole+fraction, "-0")
	negative := digits != "" && whole[0] == '-'
	w.text = java.AppendDecimalDigits(w.text, []byte(cmp.Or(digits, "0")), negative, len(fraction)-power)
}
