package target

import "cdcd/event"

// Report is what came of looking at something.
type Report struct {
	Facts []string // what is as it should be
	Found []event.Finding
}

// Needs is what a connector asks of a Kafka cluster.
type Needs struct {
	// Plain says that it writes without transactions, and Requested that it would where the
	// brokers have none.
	Plain, Requested bool
	Tombstones       bool // a deleted row leaves a record without a value
	Topics           []Destination
}

// Destination is a topic that a connector writes to.
type Destination struct {
	Name    string
	Keyless string // a table without a key whose records go there; "" for none
}
