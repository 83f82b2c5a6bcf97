package target

import "cdcd/event"

// StateRecord is the record that each Kafka transaction writes to the connector's state topic.
type StateRecord struct {
	Format  int         `json:"v"`
	State   event.State `json:"state"`
	Session uint64      `json:"session"` // never decreases within the topic
	Cluster string      `json:"cluster"` // name of the cdcd cluster
	Kafka   string      `json:"kafka"`   // id of the Kafka cluster
	Mode    string      `json:"mode"`
}

// TableRecord is a table version in the state topic. Data is opaque to the sink, which stores
// it compressed.
type TableRecord struct {
	Version event.TableVersion
	Data    []byte
}

// Peeked is the result of reading the state topic while the owner may still be writing.
type Peeked struct {
	Last    *StateRecord // nil if the topic is missing or has no state record
	Foreign error        // wraps ErrForeignState if another deployment wrote Last
	// Open means that a transaction is open after Last. It belongs to a running owner, or to a
	// crashed one that has not been fenced yet.
	Open bool
}

// Claim returns the claim that a takeover would produce now.
func (p Peeked) Claim() Claim { return Claim{Last: p.Last, Foreign: p.Foreign} }

// ResetCommand returns the command line that resets a connector's position.
func ResetCommand(connector, to string) string {
	return "cdcd offsets reset --connector " + connector + " --to " + to
}
