// Package protobuf encodes records as Confluent's ProtobufConverter does, with identical
// schemas and message bytes.
//
// A struct becomes a message whose fields are numbered 1, 2, 3, … in order. schema.go
// generates the schema text, names.go its names, and wellknown.go the well-known types.
// field.go computes the tag of a field, value.go encodes a [shape.Value], and column.go encodes
// row values directly.
package protobuf
