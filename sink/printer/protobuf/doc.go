// Package protobuf encodes records as Confluent's ProtobufConverter does, with identical
// schemas and message bytes.
//
// A struct becomes a message whose fields are numbered 1, 2, 3, … in order. schema.go
// generates the schema text, names.go its names, and wellknown.go the well-known types.
// field.go computes the tag of a field, value.go encodes a [shape.Value], and column.go encodes
// row values directly.
//
// INT8 and INT16 become int32, and an array becomes a repeated field. A key or value that is not a
// struct uses google/protobuf/wrappers.proto. Kafka Connect's times become google.type.Date,
// google.type.TimeOfDay and google.protobuf.Timestamp. Dates before October 1582 use the Julian
// calendar, which Confluent's converter reverses.
package protobuf
