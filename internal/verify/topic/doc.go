// Package topic reads the committed records of a Kafka topic for cdcd verify. It adds a rate limit
// to a [kafka.Consumer], and resolves large values.
package topic
