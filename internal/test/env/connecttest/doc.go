// Package connecttest runs Kafka Connect with Debezium locally, for tests that compare cdcd
// with it. The jars are downloaded from Maven into the cache of package fetch.
package connecttest
