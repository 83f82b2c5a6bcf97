// Package json encodes records as Kafka Connect's JsonConverter does, byte for byte.
//
// schema.go encodes a schema, value.go encodes a [shape.Value], and column.go encodes row
// values directly.
package json
