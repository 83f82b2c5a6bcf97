// Package transform implements the single message transforms of Kafka Connect and Debezium,
// selected by their Java class names.
//
// Transforms run when a record's shape is compiled, not for each row. A [Record] describes the
// key, value and headers for one kind of change, and the source of each value. Renaming or
// dropping fields therefore has no per-row cost. Per-row conversions become shape.Computed
// nodes.
//
// If the shape depends on a row value, such as a column that names the topic, the transform
// requests it with [Context.Ask]. The shape is then compiled once for each distinct value.
package transform
