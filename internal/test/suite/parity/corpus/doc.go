// Package corpus runs the published connector configurations of testdata/configurations on
// cdcd, and compares the records with those that Debezium wrote.
//
// Configurations run in groups. A group shares a server that has the tables of all its
// configurations. Each configuration has its own Kafka cluster, and all topics are compared.
// Every address points to a server that the test has started.
//
// CDCD_CORPUS_RECORD=1 runs Debezium and regenerates the recordings. Do this after any change
// to the configurations or the SQL.
package corpus
