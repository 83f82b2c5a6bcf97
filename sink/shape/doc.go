// Package shape describes the structure of a record, independently of its wire format.
//
// [Schema] and [Value] are Kafka Connect's schema and value. A [Node] is a template for a part
// of a record: it has a schema and a source for its value. Package format builds nodes from a
// table definition, and transforms may change the nodes. A [Printer] then compiles them into a
// [Program], which is run for each row.
//
// A node's [Source] is one of:
//   - a [Column] of the row before or after the change;
//   - an [EventInt] or an [EventString], shared by all rows of an event;
//   - the [RowNumber], a [Constant] or a [Computed] function;
//   - [Late] transaction metadata, known only once the records are put in order.
//
// A node without a source is a struct, and its Parts are the fields.
//
// A [Reading] converts a column's event.Value to a Kafka Connect value. For most Reading types
// of this package, printers convert and encode in one step.
package shape
