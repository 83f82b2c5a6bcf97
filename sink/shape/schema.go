package shape

import "strconv"

// Kind is a Kafka Connect schema type.
type Kind uint8

// Schema types. A null value has the zero Kind.
const (
	Int8 Kind = iota + 1
	Int16
	Int32
	Int64
	Float32
	Float64
	Boolean
	String
	Bytes
	Array
	Map
	Struct
	// Pending is the kind of a placeholder for transaction metadata. The real value is known
	// only after the record is encoded; see [Late].
	Pending
)

// Names of the Kafka Connect logical types whose values are a java.util.Date.
const (
	DateName      = "org.apache.kafka.connect.data.Date"
	TimeName      = "org.apache.kafka.connect.data.Time"
	TimestampName = "org.apache.kafka.connect.data.Timestamp"
)

// Schema is a Kafka Connect schema. It must not be modified once a record uses it.
type Schema struct {
	Kind     Kind
	Optional bool
	Name     string // name of the logical type or struct; may be empty
	Version  int    // 0 if there is no version
	Doc      *string
	Params   []Param
	Default  *Value  // nil if there is no default
	Fields   []Field // set only for a Struct
	Items    *Schema // schema of Array elements or Map values
	Keys     *Schema // schema of Map keys
	// Array applies to a Bytes schema. It is true if Java holds the value in a byte[] instead
	// of a ByteBuffer. StringConverter prints these two types differently. For a named schema,
	// Java always uses byte[].
	Array bool
	// ZeroVersion is true if the version is explicitly 0 rather than unset.
	ZeroVersion bool
	// Schemaless is true if the value has no schema in Kafka Connect.
	Schemaless bool
}

// Field is a field of a struct.
type Field struct {
	Name   string
	Schema *Schema
	// Path holds the field's index in each enclosing struct, outermost first. It is set only in
	// the argument of [Printer.Gap].
	Path []int
}

// Param is a parameter of a schema.
type Param struct{ Key, Value string }

// Plain returns an unnamed, required schema of the given kind.
func Plain(kind Kind) *Schema { return &Schema{Kind: kind} }

// Logical returns a named schema with version 1.
func Logical(kind Kind, name string, params ...Param) *Schema {
	return &Schema{Kind: kind, Name: name, Version: 1, Params: params}
}

// StructOf returns a named struct schema with version 1.
func StructOf(name string, fields ...Field) *Schema {
	s := Logical(Struct, name)
	s.Fields = fields
	return s
}

// ArrayOf returns an array schema.
func ArrayOf(items *Schema) *Schema { return &Schema{Kind: Array, Items: items} }

// Maybe returns an optional copy of s.
func (s *Schema) Maybe() *Schema {
	optional := *s
	optional.Optional = true
	return &optional
}

// Or returns the schema's default if v is null and there is a default, and v otherwise.
// Source: org.apache.kafka.connect.data.Struct.get.
func (s *Schema) Or(v *Value) *Value {
	if v.Kind == 0 && s.Default != nil {
		return s.Default
	}
	return v
}

// Scale returns the scale of a decimal schema.
func (s *Schema) Scale() int {
	for _, p := range s.Params {
		if p.Key == DecimalScale {
			n, _ := strconv.Atoi(p.Value)
			return n
		}
	}
	return 0
}

// String returns the type's name for use in messages.
func (s *Schema) String() string {
	names := [...]string{
		Int8: "INT8", Int16: "INT16", Int32: "INT32", Int64: "INT64", Float32: "FLOAT32", Float64: "FLOAT64",
		Boolean: "BOOLEAN", String: "STRING", Bytes: "BYTES", Array: "ARRAY", Map: "MAP", Struct: "STRUCT",
	}
	if s.Name == "" {
		return names[s.Kind]
	}
	return names[s.Kind] + " " + s.Name
}

// Field returns the schema of the named field, or nil if there is none.
func (s *Schema) Field(name string) *Schema {
	for _, f := range s.Fields {
		if f.Name == name {
			return f.Schema
		}
	}
	return nil
}
