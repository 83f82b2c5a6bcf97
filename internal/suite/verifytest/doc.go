// Package verifytest runs cdcd verify against a real daemon, database and Kafka broker.
package verifytest
