// Package format encodes row changes as the keys and values of Kafka records.
//
// A [Plan] is compiled once per table version and configuration, and does not allocate per row.
// It appends to a [Batch], whose records refer to the batch's memory until it is reset.
//
// [Encoder] compiles the plans. By default, their output is byte for byte that of Debezium's MySQL
// and MariaDB connectors with Kafka Connect's JsonConverter. Each family of column types has
// its own file (integer.go, decimal.go, …) with its Connect schema, defaults and encoders.
// column.go builds a column from them, and envelope.go and source.go build the change event
// around the columns. form.go compiles each kind of record, plan.go turns row changes into
// records, and record.go writes one.
//
// Debezium reads snapshot rows ([event.Read]) through JDBC, and encodes some values differently
// than in the stream: year 0, the fraction of a TIMESTAMP, labels with a comma, and DATETIME
// before the Gregorian reform. The affected columns have two encoders to reproduce this.
//
// A table's contracts use the same forms, but the conversions of package exact. contract_check.go
// binds their fields to columns, contract.go compiles them, and contract_write.go writes the records.
//
// The envelope's timestamp is read once per event, not once per row.
//
// A value that does not match its column's type is never skipped. It causes an error that names
// the table and column, but not the value. omitted.go handles columns that the row images omit.
package format
