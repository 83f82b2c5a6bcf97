// Package jsonschema encodes records as Confluent's JsonSchemaConverter does: the ID of a JSON
// Schema, followed by the output of JsonConverter without schemas.
//
// schema.go generates the schema text, with members in the order of Java's hash maps. Package
// json encodes the payload.
//
// The text matches Confluent's with version 1.14.6 or later of its JSON library. Earlier versions
// vary the position of null in oneOf, so a subject that they created gets a new, equivalent
// version.
package jsonschema
