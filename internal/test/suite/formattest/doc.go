// Package formattest reads cdcd's records with the common Java and Python deserializers, using
// real MySQL, Kafka and schema registry servers. The decoded values must match cdcd's JSON
// output, which the cases of package golden compare with Debezium byte for byte.
//
// It also tests a registry outage while rows change.
package formattest
