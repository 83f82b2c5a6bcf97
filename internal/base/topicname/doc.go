// Package topicname validates Kafka topic names.
package topicname
