package decode

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"strconv"

	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/jsonschema"
	"cdcd/sink/printer/protobuf"
	"cdcd/sink/shape"
)

// dataType is a type in any of the formats.
type dataType struct {
	kind         shape.Kind // 0 for null, a union or an unknown type
	logical      string     // the name of the logical type in Kafka Connect
	scale        int
	optional     bool   // set only for Protobuf and the current schema
	fingerprint  uint64 // 0 unless the type is from a record's schema
	defaultValue any    // as JSON

	members  []member
	indexes  map[string]int // maps the name of a member to its index
	items    *dataType      // the elements of an array or the values of a map
	branches []*dataType    // the types of an Avro union, or the messages of a Protobuf file
	number   uint64         // the number of the Protobuf field
}

// member is a field of a struct type.
type member struct {
	name string
	*dataType
}

func (t *dataType) addMember(name string, of *dataType) {
	if t.indexes == nil {
		t.indexes = map[string]int{}
	}
	t.indexes[name] = len(t.members)
	t.members = append(t.members, member{name, of})
}

// typeOf converts a schema, which may be nil, to a type without fingerprints.
func typeOf(s *shape.Schema) *dataType {
	if s == nil {
		return &dataType{}
	}
	t := &dataType{kind: s.Kind, logical: s.Name, scale: s.Scale(), optional: s.Optional}
	if s.Items != nil {
		t.items = typeOf(s.Items)
	}
	for _, f := range s.Fields {
		t.addMember(f.Name, typeOf(f.Schema))
	}
	return t
}

// parseSchema parses the result of [schemaSource.lookUp] in a printer's format. It returns nil if the
// schema is invalid.
func parseSchema(printer shape.Printer, texts []string, current *shape.Schema) *dataType {
	text := texts[len(texts)-1]
	switch p := printer.(type) {
	case avro.Converter:
		return parseAvroSchema(texts, fieldNames{}.add(current, p.FieldName))
	case protobuf.Converter:
		return parseProtobufSchema(text, fieldNames{}.add(current, p.FieldName))
	case jsonschema.Converter:
		return parseObject(text, jsonSchemaType)
	}
	return parseObject(text, connectType)
}

// fieldNames maps the names that scrub.invalid.names produces to the original names.
type fieldNames map[string]string

func (n fieldNames) add(s *shape.Schema, scrub func(string) string) fieldNames {
	if s == nil {
		return n
	}
	for _, f := range s.Fields {
		if name := scrub(f.Name); n[name] != name { // a field that has this very name takes precedence
			n[name] = f.Name
		}
		n.add(f.Schema, scrub)
	}
	return n.add(s.Items, scrub)
}

// object is a JSON object in a schema.
type object = map[string]any

// as returns v, or the zero value if v has another type.
func as[T any](v any) T {
	t, _ := v.(T)
	return t
}

func parseObject(text string, convert func(object) *dataType) *dataType {
	var o object
	if json.Unmarshal([]byte(text), &o) != nil {
		return nil
	}
	return convert(o)
}

// kindNamed returns the kind with the given name in any of the formats, or 0.
func kindNamed(name any) shape.Kind {
	switch name {
	case "int8", "int16", "int32", "int64", "int", "long":
		return shape.Int64
	case "float", "float32":
		return shape.Float32
	case "double", "float64":
		return shape.Float64
	case "boolean", "bool":
		return shape.Boolean
	case "string":
		return shape.String
	case "bytes":
		return shape.Bytes
	case "array":
		return shape.Array
	case "map":
		return shape.Map
	case "struct", "record":
		return shape.Struct
	}
	return 0
}

// fingerprint hashes the attributes of a type. Package fmt prints maps in sorted order.
func fingerprint(attributes ...any) uint64 {
	h := fnv.New64a()
	_, _ = fmt.Fprintln(h, attributes...)
	return h.Sum64() | 1
}

// newType returns a type, given the JSON values of its attributes.
func newType(kind, logical, parameters any, others ...any) *dataType {
	t := &dataType{kind: kindNamed(kind), logical: as[string](logical), fingerprint: fingerprint(kind, logical, parameters, others)}
	t.scale, _ = strconv.Atoi(as[string](as[object](parameters)[shape.DecimalScale]))
	return t
}

// connectType converts a schema of JsonConverter or ExtJsonConverter.
func connectType(o object) *dataType {
	t := newType(o["type"], o["name"], o["parameters"], o["optional"], o["default"])
	t.defaultValue = o["default"]
	for _, f := range as[[]any](o["fields"]) {
		t.addMember(as[string](as[object](f)["field"]), connectType(as[object](f)))
	}
	if items := findObject(o, "items", "values"); items != nil {
		t.items = connectType(items)
	}
	return t
}

// jsonSchemaType converts a schema of JsonSchemaConverter.
func jsonSchemaType(o object) *dataType {
	for _, branch := range as[[]any](o["oneOf"]) {
		if b := as[object](branch); b["type"] != "null" {
			t := jsonSchemaType(b)
			t.fingerprint = fingerprint(t.fingerprint, "optional")
			return t
		}
	}
	t := newType(o["connect.type"], o["title"], o["connect.parameters"], o["type"], o["default"])
	t.defaultValue = o["default"]
	for name, property := range as[object](o["properties"]) {
		t.addMember(name, jsonSchemaType(as[object](property)))
	}
	if items := findObject(o, "items", "additionalProperties"); items != nil {
		t.items = jsonSchemaType(items)
	}
	return t
}

// findObject returns the first of the named members that is an object, or nil.
func findObject(o object, names ...string) object {
	for _, name := range names {
		if found, ok := o[name].(object); ok {
			return found
		}
	}
	return nil
}
