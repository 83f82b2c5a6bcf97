// Package e2e runs the real binary against real servers, injects faults, and compares the
// records in Kafka with the contents of MySQL.
package e2e
