// Package pulsartest runs a standalone Apache Pulsar broker on the loopback address.
//
// A broker takes seconds to start, so the tests of a package should share one, each with its own
// [Broker.Namespace]. To use a running broker instead, set CDCD_TEST_PULSAR to its service URL
// and its admin URL, separated by a comma.
package pulsartest
