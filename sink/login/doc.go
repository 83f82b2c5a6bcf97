// Package login obtains OAuth 2 tokens and AWS credentials for authenticating to Kafka. They
// are fetched when a connection needs them, and refreshed before they expire. Package kafka
// performs the SASL exchange.
package login
