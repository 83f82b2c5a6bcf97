package target

import (
	"cdcd/event"
	"cdcd/internal/base/message"
)

// StateRecord stores a connector's source position. Each Kafka transaction writes one to the
// connector's state topic.
type StateRecord struct {
	Format int         `json:"v"`
	State  event.State `json:"state"`
	// Session is the number of the connector run that wrote this record. It never decreases.
	Session uint64 `json:"session"`
	Cluster string `json:"cluster"` // name of the cdcd cluster
	Kafka   string `json:"kafka"`   // id of the Kafka cluster
	Mode    string `json:"mode"`
	// MarkStamp identifies the copy of the connector's marks in the state topic, or is "" if there is none.
	MarkStamp string `json:"mark_stamp,omitempty"`
}

// TableRecord is one version of a table definition, as stored in the state topic. Data is
// opaque to the sink, which stores it compressed.
type TableRecord struct {
	Version event.TableVersion
	Data    []byte
	// Tombstone is the key of a record to delete instead. Only the sink itself sets it.
	Tombstone string
}

// Peeked is the result of reading the state topic without fencing the connector, which may
// still be writing.
type Peeked struct {
	Last    *StateRecord // the last committed position; nil if there is none
	Foreign error        // wraps ErrForeignState if another deployment wrote Last
	// Open means that the state topic has an uncommitted transaction after the record in Last.
	// It belongs to the running connector, or to a crashed node that has not been fenced yet.
	Open bool
}

// Claim returns the stored position as a sink would see it if it took over the connector now.
func (p Peeked) Claim() Claim { return Claim{Last: p.Last, Foreign: p.Foreign} }

// ResetCommand returns the command line that resets a connector's position.
func ResetCommand(connector, to string) string {
	return message.Command("offsets reset", "--to "+message.ShellWord(to), connector)
}
