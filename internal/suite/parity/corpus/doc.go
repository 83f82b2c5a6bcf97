// Package corpus runs the published connector configurations of testdata/configurations
// on cdcd, and compares the records with those that the real Debezium wrote.
//
// Configurations run in groups. A group shares a server with the tables that its
// configurations name; each configuration has a Kafka cluster of its own, of which all
// topics are compared. Every address leads to a server that the test has started.
//
// CDCD_CORPUS_RECORD=1 runs Debezium and writes the recordings anew. That is needed after any
// change to the configurations or the SQL.
package corpus
