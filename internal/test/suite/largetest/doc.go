// Package largetest tests cdcd.large.values with the real binary, database, Kafka and S3 server.
// Its reader shares no code with cdcd or the client libraries.
package largetest
