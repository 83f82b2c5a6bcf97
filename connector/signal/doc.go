// Package signal parses Debezium signals, which are commands to a running connector. It
// performs no I/O.
//
// A signal consists of an ID, a type and JSON data. It can arrive as a table row, a Kafka
// record, a line in a file or a REST call.
// Source: Debezium documentation, "Sending signals to a Debezium connector".
package signal
