package offsets

import (
	"bytes"
	"fmt"
	"slices"
)

// Configure is a compare-and-swap [PutConnector]: it applies only if the stored configuration
// has the expected revision. Like [Restart] and [NoteTopics], it requires storage format
// [Level2].
type Configure struct {
	Connector string `json:"connector"`
	Config    []byte `json:"config"`
	// Over is the revision that Config replaces, or 0 for a new connector. If the current
	// revision differs, the command fails with [ErrChanged].
	Over uint64 `json:"over,omitempty"`
	// Target is the initial desired state of a new connector.
	Target Target `json:"target,omitempty"`
	// Replaces is the digest of the configuration being replaced. It is recorded so that a
	// connector file that still contains that configuration is recognised as outdated.
	Replaces Hash `json:"replaces,omitzero"`
}

// Restart restarts a running connector on its node. It has no effect if Revision is no longer
// the configuration's current revision, because any change of revision already restarts the
// connector.
type Restart struct {
	Connector string `json:"connector"`
	Revision  uint64 `json:"revision"`
}

// NoteTopics adds to the stored list of Kafka topics that a connector has written to.
type NoteTopics struct {
	Connector string   `json:"connector"`
	Topics    []string `json:"topics,omitempty"`
	// Anew clears the previously recorded topics first.
	Anew bool `json:"anew,omitempty"`
}

func (c Configure) validate() error {
	if err := (SetTarget{c.Connector, c.Target}).validate(); err != nil {
		return err
	}
	return PutConnector{Connector: c.Connector, Config: c.Config}.validate()
}

func (c Restart) validate() error { return checkName("connector", c.Connector) }

func (c NoteTopics) validate() error {
	size := 0
	for _, topic := range c.Topics {
		if err := checkName("topic", topic); err != nil {
			return err
		}
		size += len(topic)
	}
	if size > MaxEntry {
		return fmt.Errorf("%w: %d bytes of topic names for connector %s exceed the limit of %d", ErrInvalid, size, c.Connector, MaxEntry)
	}
	return checkName("connector", c.Connector)
}

func (s *State) applyConfigure(c Configure) error {
	known := s.lookupConnector(c.Connector)
	if bytes.Equal(known.config, c.Config) {
		return nil // a retried command or an unchanged configuration
	}
	if known.revision != c.Over || (known.config == nil) != (c.Over == 0) {
		return fmt.Errorf("%w: expected revision %d of connector %s, current revision is %d", ErrChanged, c.Over, c.Connector, known.revision)
	}
	fresh := known.config == nil
	if err := s.putConnector(PutConnector{Connector: c.Connector, Config: c.Config}); err != nil {
		return err
	}
	conn := s.ensureConnector(c.Connector)
	conn.recordDigest(c.Replaces)
	if fresh {
		conn.target, conn.rested = c.Target, c.Target != Running
	}
	return nil
}

func (s *State) applyRestart(c Restart) error {
	conn := s.lookupConnector(c.Connector)
	if conn.config == nil {
		return fmt.Errorf("%w: %s", ErrUnknownConnector, c.Connector)
	}
	if conn.revision == c.Revision {
		conn.revision = s.index
	}
	return nil
}

func (s *State) recordTopics(c NoteTopics) error {
	conn := s.lookupConnector(c.Connector)
	if conn.config == nil {
		return fmt.Errorf("%w: %s", ErrUnknownConnector, c.Connector)
	}
	var all []string
	if !c.Anew {
		all = slices.Clone(conn.topics)
	}
	all = append(all, c.Topics...)
	slices.Sort(all)
	conn.topics = slices.Compact(all)
	return nil
}

// Topics returns the sorted topics that a connector has written to.
func (s *State) Topics(name string) []string { return s.lookupConnector(name).topics }

// Rested reports whether a connector was stopped, or was created paused or stopped, and has not
// been resumed since. It is always false if the cluster's storage format is below [Level2].
func (s *State) Rested(name string) bool { return s.lookupConnector(name).rested }

// LastConfig returns a connector's configuration or, if the connector was deleted, its last
// one. Raft snapshots omit deleted configurations, so the result may be nil on a node that has
// restored a snapshot. Because nodes can disagree, use it only for messages, never to apply a
// command.
func (s *State) LastConfig(name string) []byte {
	conn := s.lookupConnector(name)
	if conn.config != nil {
		return conn.config
	}
	return conn.deleted
}
