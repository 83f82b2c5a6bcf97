// Package serverparity runs Debezium Server and cdcd with the same application.properties, and
// compares their Pulsar topics. It then replaces Debezium Server with cdcd, using the commands in
// docs/guides/debezium-server.md. It runs only if CDCD_TEST_ALL is set.
package serverparity
