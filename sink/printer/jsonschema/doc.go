// Package jsonschema encodes records as Confluent's JsonSchemaConverter does: the ID of a JSON
// Schema, followed by the output of JsonConverter without schemas.
//
// schema.go generates the schema text, with members in the order of Java's hash maps. Package
// json encodes the payload.
package jsonschema
