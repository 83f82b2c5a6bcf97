// Package rest replays against cdcd what clients send to Kafka Connect's REST interface,
// and compares the answers with those of a real worker. testdata/connect-rest has both, the
// rules of the comparison, and where cdcd answers otherwise on purpose.
package rest
