package plan

import (
	"cmp"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/target"
)

// Stored holds the states that a takeover has found in raft and in the state topic.
type Stored struct {
	State  event.State         // the state to continue from; a zero Position means a first start
	Raft   event.State         // raft's copy
	Writer uint64              // the session that stored Raft
	Tables schema.Version      // the latest version of the schema history in raft
	Last   *target.StateRecord // the latest record in the state topic, or nil
	// UnfencedSnapshot is set if raft has snapshot progress that a command or an at-least-once session
	// has stored. Only then does raft's progress replace Kafka's.
	UnfencedSnapshot bool
}

// Keys returns the encoding of record keys that the connector has used. If none is recorded, a
// connector that has committed before has used cdcd 0.2's, and a new one gets Debezium's.
func (s Stored) Keys() event.KeyVersion {
	// A state alone may have been imported, and a history alone may precede the first commit.
	resetAfterRun := s.Writer > 0 && s.Tables > 0
	if s.Last != nil || s.Raft.Schema != 0 || resetAfterRun {
		return cmp.Or(s.recordedKeys(), event.LegacyKeys)
	}
	return cmp.Or(s.recordedKeys(), event.DebeziumKeys)
}

// recordedKeys returns the encoding that was stored last, or "".
func (s Stored) recordedKeys() event.KeyVersion {
	switch {
	case s.Last == nil:
		return s.Raft.Keys
	case s.Writer > s.Last.Session:
		return cmp.Or(s.Raft.Keys, s.Last.State.Keys)
	}
	return cmp.Or(s.Last.State.Keys, s.Raft.Keys)
}

// differsFromKafka reports whether State differs from the last record in the state topic.
func (s Stored) differsFromKafka() bool {
	return s.Last == nil || s.Last.State.N != s.State.N || s.Last.State.Schema != s.State.Schema ||
		s.Last.State.Position.String() != s.State.Position.String()
}
