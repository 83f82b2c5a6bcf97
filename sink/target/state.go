package target

import "cdcd/event"

// StateRecord is what a transaction says about itself, in the connector's state
// topic.
type StateRecord struct {
	Format  int         `json:"v"`
	State   event.State `json:"state"`
	Session uint64      `json:"session"` // never decreases along the topic
	Cluster string      `json:"cluster"` // name of the cdcd cluster
	Kafka   string      `json:"kafka"`   // id of the Kafka cluster
	Mode    string      `json:"mode"`
}

// TableRecord is a table version in the state topic. Data is the caller's, and
// stored compressed.
type TableRecord struct {
	Version event.TableVersion
	Data    []byte
}

// Peeked is what the state topic says at a moment at which its owner may write.
type Peeked struct {
	Last    *StateRecord // nil when there is none, or no topic
	Foreign error        // why Last is not this deployment's, an ErrForeignState
	// Open means that a transaction is open after Last: that of an owner which
	// was killed, until somebody takes over, or of one that writes.
	Open bool
}

// Claim is what a takeover would find now.
func (p Peeked) Claim() Claim { return Claim{Last: p.Last, Foreign: p.Foreign} }

// ResetCommand is what an operator types to decide where a connector goes on.
func ResetCommand(connector, to string) string {
	return "cdcd offsets reset --connector " + connector + " --to " + to
}
