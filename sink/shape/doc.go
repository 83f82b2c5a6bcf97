// Package shape describes the structure of a record, independently of its wire format.
//
// [Schema] and [Value] are Kafka Connect's schema and value. A [Node] is a template for a part
// of a record: it has a schema and a source for its value. Package format builds nodes from a
// table version, transforms may change them, and a [Printer] compiles them into a [Program],
// which is run for each row.
//
// A node's [Source] is a [Column] of the row before or after the change, an [EventInt] or an
// [EventString] that all rows of an event share, the [RowNumber], a [Constant], a [Computed]
// function, or [Late], which is known only when the records are put in order. A node without a
// source is a struct that consists of its parts.
//
// A column holds a value of package event, which a [Reading] converts to a Kafka Connect value.
// Printers recognize the Reading types of this package, and convert and encode most of them in
// one step.
package shape
