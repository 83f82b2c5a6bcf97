package shape

import "strconv"

// Kind is a type of Kafka Connect.
type Kind uint8

// The kinds. The zero Kind is that of null.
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
	// Pending is the kind of a value that is known late, and of nothing else.
	Pending
)

// Names of Kafka Connect's own schemas, whose values Java has as a Date.
const (
	DateName      = "org.apache.kafka.connect.data.Date"
	TimeName      = "org.apache.kafka.connect.data.Time"
	TimestampName = "org.apache.kafka.connect.data.Timestamp"
)

// Schema is a schema of Kafka Connect. It is not changed once a record has it.
type Schema struct {
	Kind     Kind
	Optional bool
	Name     string // what the value means; "" for nothing but its kind
	Version  int    // 0 for none
	Doc      *string
	Params   []Param
	Default  *Value  // nil for none
	Fields   []Field // of a Struct
	Items    *Schema // of an Array; the values of a Map
	Keys     *Schema // of a Map
	// Array tells that Java has these Bytes in an array, and not in a buffer: what has a
	// name is so anyway. StringConverter writes them otherwise.
	Array bool
	// ZeroVersion reports that the version is set although it is 0.
	ZeroVersion bool
	// Schemaless reports that Kafka Connect has the value without a schema.
	Schemaless bool
}

// Field is a field of a struct.
type Field struct {
	Name   string
	Schema *Schema
	// Path is where a field is that [Printer.Gap] gets by itself: the index in each struct on
	// the way from the whole value. Others have none.
	Path []int
}

// Param is a parameter of a schema.
type Param struct{ Key, Value string }

// Plain is a schema of a kind that means nothing else.
func Plain(kind Kind) *Schema { return &Schema{Kind: kind} }

// Logical is a schema with a name, of version 1.
func Logical(kind Kind, name string, params ...Param) *Schema {
	return &Schema{Kind: kind, Name: name, Version: 1, Params: params}
}

// StructOf is a struct with a name, of version 1.
func StructOf(name string, fields ...Field) *Schema {
	s := Logical(Struct, name)
	s.Fields = fields
	return s
}

// ArrayOf is an array.
func ArrayOf(items *Schema) *Schema { return &Schema{Kind: Array, Items: items} }

// Maybe is the schema of a value that may be null.
func (s *Schema) Maybe() *Schema {
	optional := *s
	optional.Optional = true
	return &optional
}

// Or is the value that stands where v is null: the default, if there is one.
// Source: org.apache.kafka.connect.data.Struct.get.
func (s *Schema) Or(v *Value) *Value {
	if v.Kind == 0 && s.Default != nil {
		return s.Default
	}
	return v
}

// Scale is the scale of a decimal.
func (s *Schema) Scale() int {
	for _, p := range s.Params {
		if p.Key == DecimalScale {
			n, _ := strconv.Atoi(p.Value)
			return n
		}
	}
	return 0
}

// String names the type for people.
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

// Field returns the schema of a field, nil where there is none.
func (s *Schema) Field(name string) *Schema {
	for _, f := range s.Fields {
		if f.Name == name {
			return f.Schema
		}
	}
	return nil
}
