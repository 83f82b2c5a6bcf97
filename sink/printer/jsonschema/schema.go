package jsonschema

import (
	"bytes"
	"cmp"
	"encoding/base64"
	"strconv"
	"strings"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// types are the names of Connect's types here, and connectTypes tell those apart that have one.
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

// schemaText is the schema, as it is registered.
// Source: JsonSchemaData.fromConnectSchema; org.everit.json.schema.ToStringVisitor 1.14.6,
// from which on null always comes first.
func (c Converter) schemaText(s *shape.Schema) string {
	w := writer{Converter: c}
	w.schema(s, -1)
	return string(w.text)
}

// writer writes the text of a schema.
type writer struct {
	Converter

	text []byte
}

func (w *writer) put(text string) { w.text = append(w.text, text...) }

func (w *writer) quoted(text string) { w.text = shape.AppendQuoted(w.text, text) }

// member writes the name of a member, and a comma where there are others in front.
func (w *writer) member(name string) {
	if w.text[len(w.text)-1] != '{' {
		w.put(",")
	}
	w.quoted(name)
	w.put(":")
}

// schema writes the schema of the field with that index in its struct, below zero for none.
func (w *writer) schema(s *shape.Schema, index int) {
	if !s.Optional {
		w.bare(s, index)
		return
	}
	w.put("{")
	w.index(index)
	w.member("oneOf")
	w.put(`[{"type":"null"},`)
	w.bare(s, -1)
	w.put("]}")
}

func (w *writer) index(index int) {
	if index >= 0 {
		w.member("connect.index")
		w.put(strconv.Itoa(index))
	}
}

// bare writes a schema without what tells that there may be null.
func (w *writer) bare(s *shape.Schema, index int) {
	w.put("{")
	kind := types[s.Kind]
	switch {
	case s.Name == shape.DecimalName && w.Numeric:
		kind = "number"
	case s.Kind == shape.Map && s.Keys.Optional || s.Kind == shape.Map && s.Keys.Kind != shape.String:
		kind = "array"
	}
	if s.Kind != shape.Boolean { // whose type comes last
		w.member("type")
		w.quoted(kind)
	}
	if w.Closed && s.Kind == shape.Struct {
		w.member("additionalProperties")
		w.put("false")
	}
	w.meaning(s)
	w.index(index)
	w.connect(s)
	w.parts(s)
	if s.Kind == shape.Boolean {
		w.member("type")
		w.quoted(kind)
	}
	w.put("}")
}

// meaning writes what every reader of a schema may want to know.
func (w *writer) meaning(s *shape.Schema) {
	if s.Name != "" {
		w.member("title")
		w.quoted(s.Name)
	}
	if s.Doc != nil {
		w.member("description")
		w.quoted(*s.Doc)
	}
	if s.Default != nil {
		w.member("default")
		w.value(s, s.Default)
	}
}

// connect writes what only Kafka Connect reads.
func (w *writer) connect(s *shape.Schema) {
	if s.Version != 0 || s.ZeroVersion {
		w.member("connect.version")
		w.put(strconv.Itoa(s.Version))
	}
	if name := connectTypes[s.Kind]; name != "" {
		w.member("connect.type")
		w.quoted(name)
	}
	if len(s.Params) == 0 {
		return
	}
	w.member("connect.parameters")
	w.put("{")
	key := func(p shape.Param) string { return p.Key }
	for _, p := range java.MapOrder(java.MapOrder(s.Params, key, 0), key, len(s.Params)) { // a copy of a map
		w.member(p.Key)
		w.quoted(p.Value)
	}
	w.put("}")
}

// parts writes the schemas that a schema is made of.
func (w *writer) parts(s *shape.Schema) {
	switch s.Kind {
	case shape.Array:
		w.member("items")
		w.schema(s.Items, -1)
	case shape.Map:
		if s.Keys.Kind == shape.String && !s.Keys.Optional {
			w.member("additionalProperties")
			w.schema(s.Items, -1)
			return
		}
		w.member("items")
		w.put(`{"type":"object"`)
		w.properties([]shape.Field{{Name: "key", Schema: s.Keys}, {Name: "value", Schema: s.Items}})
		w.put("}")
	case shape.Struct:
		w.properties(s.Fields)
	}
}

func (w *writer) properties(fields []shape.Field) {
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
	w.member("properties")
	w.put("{")
	for _, p := range java.MapOrder(list, func(p property) string { return p.Name }, 0) {
		w.member(p.Name)
		w.schema(p.Schema, p.index)
	}
	w.put("}")
}

// value writes a default.
func (w *writer) value(s *shape.Schema, v *shape.Value) {
	switch v.Kind {
	case shape.Boolean:
		w.text = strconv.AppendBool(w.text, v.Num != 0)
	case shape.Float32:
		w.number(java.AppendFloat(nil, v.Float(), 32))
	case shape.Float64:
		w.number(java.AppendFloat(nil, v.Float(), 64))
	case shape.String:
		w.quoted(string(java.AppendUTF8(nil, v.Bytes)))
	case shape.Bytes:
		if s.Name == shape.DecimalName && w.Numeric {
			text := java.AppendDecimal(nil, v.Bytes, s.Scale())
			if w.LegacyNumbers {
				f, _ := strconv.ParseFloat(string(text), 64)
				text = java.AppendFloat(nil, f, 64)
			}
			w.number(text)
			return
		}
		w.quoted(base64.StdEncoding.EncodeToString(v.Bytes))
	default:
		w.text = strconv.AppendInt(w.text, v.Int64(), 10)
	}
}

// number writes a number that Java has printed. Confluent's converter removes trailing zeros
// unless there is an exponent, parses the result as a BigDecimal, and prints that.
func (w *writer) number(text []byte) {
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
