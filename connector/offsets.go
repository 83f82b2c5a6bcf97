package connector

import (
	"errors"
	"fmt"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/sink/target"
)

// Offsets holds the stored positions of a connector that is not running.
type Offsets struct {
	Connector string
	Delivery  config.Delivery
	Raft      Stored
	Kafka     target.Peeked
	Unread    error // the error from reading Kafka; if set, the Kafka field is empty
}

// Next returns the state from which the next start would resume, or the error that would stop
// it.
func (s Offsets) Next() (event.State, error) {
	claim := s.Kafka.Claim()
	claim.AtLeastOnce = s.Delivery == config.Disabled
	return Decide(s.Connector, claim, s.Raft)
}

// Target is the destination of an offset reset.
type Target string

// The targets that need no position.
const (
	ToLast  Target = "last"  // the last position stored in raft
	ToKafka Target = "kafka" // the position in Kafka's state record, regardless of its writer
	ToNow   Target = "now"   // the current end of the binlog, as at a first start
)

// ErrNoReset means that a reset, a recovery or a new table definition cannot be applied.
var ErrNoReset = errors.New("cannot set the connector's state")

// Reset returns the state that resets the connector to a target. Raft must store it in an
// operator session numbered above that of Kafka's state record. position is used if to is not a
// predefined target. Commit numbers and revisions keep increasing for every target.
func (s Offsets) Reset(to Target, position event.Position) (event.State, error) {
	n := max(s.Raft.State.N, s.kafkaState().N, 1)
	switch to {
	case ToLast:
		last := s.Raft.State
		if last.Position.IsZero() {
			return last, fmt.Errorf("%w: raft has no position for connector %s, which has not committed in this cluster or was already reset; choose kafka, now or a position", ErrNoReset, s.Connector)
		}
		last.N, last.Keys = n, s.keysAfterReset()
		return last, nil
	case ToKafka:
		return event.State{Keys: s.keysAfterReset()}, s.checkKafkaPosition()
	case ToNow:
		return event.State{N: n, Revision: s.Raft.State.Revision, Keys: s.keysAfterReset()}, nil
	}
	return event.State{N: n, Position: position, Revision: s.Raft.State.Revision, Keys: s.keysAfterReset()}, nil
}

// kafkaState returns the state stored in Kafka, or the zero State.
func (s Offsets) kafkaState() event.State {
	if s.Kafka.Last == nil {
		return event.State{}
	}
	return s.Kafka.Last.State
}

// checkKafkaPosition returns an error if the position in Kafka cannot be used.
func (s Offsets) checkKafkaPosition() error {
	switch {
	case s.Delivery == config.Disabled:
		return fmt.Errorf("%w: connector %s has exactly.once.support=disabled and keeps no position in Kafka; choose last, now or a position", ErrNoReset, s.Connector)
	case s.Unread != nil:
		return fmt.Errorf("%w: cannot read the stored position from Kafka: %w", ErrNoReset, s.Unread)
	case s.Kafka.Last == nil:
		return fmt.Errorf("%w: %s contains no position; choose last, now or a position", ErrNoReset, target.StateTopic(s.Connector))
	}
	return nil
}

// Define returns the state that adds one table version and keeps the connector's position. Raft
// must store it in an operator session. Its Schema field is the new version's number.
func (s Offsets) Define() (event.State, error) {
	if s.Unread != nil && s.Delivery != config.Disabled {
		return event.State{}, fmt.Errorf("%w: cannot read the position of connector %s from Kafka: %w", ErrNoReset, s.Connector, s.Unread)
	}
	state, err := s.Next()
	switch {
	case err != nil:
		return state, err
	case state.Position.IsZero() || state.Schema == 0:
		return state, fmt.Errorf("%w: connector %s has no stored table definitions and loads them from the server when it starts", ErrNoReset, s.Connector)
	case s.Raft.Tables < state.Schema:
		return state, fmt.Errorf("%w: raft lacks table versions that Kafka has; start connector %s once to restore them", ErrNoReset, s.Connector)
	}
	state.N = max(s.Raft.State.N, s.kafkaState().N, 1)
	state.Schema++
	return state, nil
}

// Above returns the session number of Kafka's state record. An operator session must be
// numbered above it and above raft's latest session.
func (s Offsets) Above() uint64 { return lastKafkaSession(s.Kafka.Claim()) }

// After returns the offsets that result from storing a state in an operator session.
func (s Offsets) After(stored event.State) Offsets {
	session := max(s.Raft.Session, s.Above()) + 1
	s.Raft = Stored{State: stored, Writer: session, Session: session, Tables: s.Raft.Tables}
	return s
}
