// Package javatest runs the real classes of Kafka Connect, Debezium and Groovy in one long-lived
// JVM, so that a test can compare cdcd with them in thousands of cases. It needs no broker and
// no database. Oracle.java is the program in the JVM.
package javatest
