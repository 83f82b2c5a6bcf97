// Package pulsarsuite runs the real binary against a database and a Pulsar broker, without Kafka.
// Pulsar's Java client reads all messages.
package pulsarsuite
