package target

import "cdcd/event"

// Report is the result of checking a target.
type Report struct {
	Facts []string // descriptions of the checks that passed
	Found []event.Finding
}

// Needs describes a connector's requirements for a Kafka cluster.
type Needs struct {
	// Plain means that the connector writes without transactions. Requested means that it falls
	// back to that if the brokers do not support them.
	Plain, Requested bool
	Tombstones       bool // the connector writes tombstones for deleted rows
	Topics           []Destination
}

// Destination is a topic that a connector writes to.
type Destination struct {
	Name    string
	Keyless string // a keyless table that is written to the topic, or ""
}
