// Package transform implements the single message transforms of Kafka Connect and Debezium,
// selected by their Java class names.
//
// A transform runs on a record template, not on each row. The template, a [Record], describes
// the key, value and headers for one kind of change, and where each value comes from. Renaming
// or dropping fields therefore has no per-row cost. Per-row conversions become shape.Computed
// nodes.
//
// A template may depend on a row value, such as a column that names the topic. The transform
// requests that value with [Context.Ask], and one template is compiled for each distinct value.
package transform
