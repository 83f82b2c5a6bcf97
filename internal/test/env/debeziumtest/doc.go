// Package debeziumtest runs Debezium Server, for tests that compare cdcd with it. The first use
// downloads 750 MB from Maven. It needs Java 21 or later in JAVA_HOME or /usr/lib/jvm.
package debeziumtest
