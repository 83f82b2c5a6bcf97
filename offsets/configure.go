package offsets

import (
	"bytes"
	"fmt"
	"slices"
)

// Configure is the raft command that stores a connector's configuration. Unlike [PutConnector],
// it is a compare-and-swap on the configuration's revision. Configure, [Restart] and
// [NoteTopics] require storage format [Level2].
type Configure struct {
	Connector string `json:"connector"`
	Config    []byte `json:"config"`
	// Over is the revision that Config replaces, or 0 for a new connector. If the current
	// revision differs, the command fails with [ErrChanged].
	Over uint64 `json:"over,omitempty"`
	// Target is the initial desired state of a new connector.
	Target Target `json:"target,omitempty"`
	// Replaces is the digest of the previous configuration. If a connector file still matches
	// this digest, the file is known to be outdated.
	Replaces Hash `json:"replaces,omitzero"`
}

// Restart is the raft command that restarts a running connector on its node. It has no effect
// if Revision is outdated, because the newer configuration revision already restarts the
// connector.
type Restart struct {
	Connector string `json:"connector"`
	Revision  uint64 `json:"revision"`
}

// NoteTopics adds to the stored list of Kafka topics that a connector has written to.
type NoteTopics struct {
	Connector string   `json:"connector"`
	Topics    []string `json:"topics,omitempty"`
	// Anew makes Topics replace the stored list instead of adding to it.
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
		return fmt.Errorf("%w: %d bytes of topic names for connector %s exceed the limit of %d bytes", ErrInvalid, size, c.Connector, MaxEntry)
	}
	return checkName("connector", c.Connector)
}

func (s *State) applyConfigure(c Configure) error {
	known := s.lookupConnector(c.Connector)
	if bytes.Equal(known.config, c.Config) {
		return nil // a retried command or an unchanged configuration
	}
	if known.revision != c.Over || (known.config == nil) != (c.Over == 0) {
		return fmt.Errorf("%w: the change is based on revision %d of the configuration of connector %s, but the current revision is %d", ErrChanged, c.Over, c.Connector, known.revision)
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

// Rested reports whether a connector was stopped and has not been resumed since. A connector
// that was created paused or stopped counts too. The result is always false if the cluster's
// storage format is below [Level2].
func (s *State) Rested(name string) bool { return s.lookupConnector(name).rested }

// LastConfig returns a connector's most recent configuration, even if the connector was
// deleted. Use it only for messages, never to apply a raft command, because nodes can disagree:
// a node that restored a raft snapshot may return nil for a deleted connector.
func (s *State) LastConfig(name string) []byte {
	conn := s.lookupConnector(name)
	if conn.config != nil {
		return conn.config
	}
	return conn.deleted
}
