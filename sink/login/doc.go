// Package login obtains OAuth 2 tokens and AWS credentials for authenticating to Kafka or Pulsar.
// They are fetched when a connection needs them, and refreshed before they expire. The sink
// sends them to the broker.
package login
