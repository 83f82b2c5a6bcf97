// Package java reproduces the behaviour of Java classes that Debezium's records and
// configurations depend on.
package java
