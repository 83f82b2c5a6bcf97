// Package login obtains OAuth 2 tokens and AWS credentials for Kafka, Pulsar and schema
// registries. They are fetched when a connection needs them, and refreshed before they expire.
package login
