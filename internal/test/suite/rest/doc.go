// Package rest replays Kafka Connect REST requests against cdcd, and compares the responses
// with those of a real worker. testdata/connect-rest contains the requests, the responses, the
// comparison rules and the intentional differences.
package rest
