// Package verifytest runs cdcd verify, and the recovery procedures of the runbook, against a real
// daemon, database and Kafka broker.
package verifytest
