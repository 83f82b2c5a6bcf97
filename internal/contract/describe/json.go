package describe

import (
	"encoding/json"
	"fmt"

	"cdcd/sink/contract"
	jsonprinter "cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// jsonSchema is a JSON Schema. Its objects allow other properties and do not require optional
// fields, so it also validates the records from before and after a compatible edit.
type jsonSchema struct {
	Dialect     string                 `json:"$schema,omitempty"`
	Title       string                 `json:"title,omitempty"`
	Type        any                    `json:"type"` // a name, or a list of names
	Description string                 `json:"description,omitempty"`
	Pattern     string                 `json:"pattern,omitempty"`
	Encoding    string                 `json:"contentEncoding,omitempty"`
	Required    []string               `json:"required,omitempty"`
	Properties  map[string]*jsonSchema `json:"properties,omitempty"`
}

var (
	jsonTypes = map[shape.Kind]string{
		shape.Boolean: "boolean", shape.Int32: "integer", shape.Int64: "integer", shape.Float32: "number", shape.Float64: "number",
		shape.String: "string", shape.Bytes: "string", shape.Struct: "object",
	}
	descriptions = map[string]string{
		contract.DecimalStringName:        "an exact decimal number",
		shape.DateName:                    "days since 1970-01-01",
		"io.debezium.time.MicroTime":      "microseconds; may be negative or exceed a day",
		"io.debezium.time.MicroTimestamp": "microseconds since 1970-01-01 00:00 UTC",
		"io.debezium.data.Json":           "a JSON document",
	}
)

// formatJSONSchema returns the JSON Schema of the text that c writes for a struct of schema s.
func formatJSONSchema(c jsonprinter.Converter, s *shape.Schema) (string, error) {
	root := describeValue(s, c.DecimalNumeric)
	if framed := root.Properties[c.Framed]; framed != nil {
		root.Properties[c.Framed] = describeEnvelope("schema", "object", framed)
	}
	switch {
	case c.Registry != nil:
		root = describeEnvelope("schemaId", "integer", root)
	case c.Schemas:
		root = describeEnvelope("schema", "object", root)
	}
	root.Dialect = "http://json-schema.org/draft-07/schema#"
	text, err := json.MarshalIndent(root, "", "  ")
	return string(text), err
}

// describeEnvelope describes an object with a payload and one other member.
func describeEnvelope(member, memberType string, payload *jsonSchema) *jsonSchema {
	return &jsonSchema{
		Type: "object", Required: []string{member, "payload"},
		Properties: map[string]*jsonSchema{member: {Type: memberType}, "payload": payload},
	}
}

func describeValue(s *shape.Schema, numericDecimals bool) *jsonSchema {
	d := &jsonSchema{Type: jsonTypes[s.Kind], Description: descriptions[s.Name]}
	switch {
	case s.Name == contract.DecimalStringName:
		d.Pattern = `^-?[0-9]+([.][0-9]+)?$`
	case s.Name == shape.DecimalName && numericDecimals:
		d.Type = "number"
	case s.Name == shape.DecimalName:
		d.Encoding, d.Description = "base64", fmt.Sprintf("a decimal number times 10^%d, in big-endian two's complement", s.Scale())
	case s.Kind == shape.Bytes:
		d.Encoding = "base64"
	case s.Kind == shape.Struct:
		d.Title, d.Properties = s.Name, map[string]*jsonSchema{}
		for _, f := range s.Fields {
			d.Properties[f.Name] = describeValue(f.Schema, numericDecimals)
			if !f.Schema.Optional {
				d.Required = append(d.Required, f.Name)
			}
		}
	}
	if s.Optional {
		d.Type = []any{d.Type, "null"}
	}
	return d
}
