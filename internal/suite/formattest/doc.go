// Package formattest has other programs read what cdcd writes, with real servers on all
// sides: MySQL, Kafka, a schema registry, and the deserializers that people use in Java
// and in Python. What they read must be what JSON says, which the recorded cases of package
// golden hold to Debezium byte for byte.
//
// It also takes the registry away while rows change.
package formattest
