package offsets

import (
	"bytes"
	"fmt"
	"slices"
)

// Configure is a [PutConnector] for whoever has looked before, and decides by what was
// there. It needs [Level2], as do Restart and NoteTopics.
type Configure struct {
	Connector string `json:"connector"`
	Config    []byte `json:"config"`
	// Over is the revision that Config takes the place of, 0 for none. Where the
	// connector has another one that is an [ErrChanged].
	Over uint64 `json:"over,omitempty"`
	// Target is what is wanted of a connector that is new.
	Target Target `json:"target,omitempty"`
	// Replaces is as in [File]: a file with that configuration is outdated from now on.
	Replaces Hash `json:"replaces,omitzero"`
}

// Restart has a connector that runs begin anew on its node. It does nothing where the
// revision is another one: the connector has begun anew since.
type Restart struct {
	Connector string `json:"connector"`
	Revision  uint64 `json:"revision"`
}

// NoteTopics adds to the topics that a connector has written to.
type NoteTopics struct {
	Connector string   `json:"connector"`
	Topics    []string `json:"topics,omitempty"`
	// Anew forgets those that were noted before.
	Anew bool `json:"anew,omitempty"`
}

func (c Configure) check() error {
	if err := (SetTarget{c.Connector, c.Target}).check(); err != nil {
		return err
	}
	return PutConnector{Connector: c.Connector, Config: c.Config}.check()
}

func (c Restart) check() error { return checkName("connector", c.Connector) }

func (c NoteTopics) check() error {
	size := 0
	for _, topic := range c.Topics {
		if err := checkName("topic", topic); err != nil {
			return err
		}
		size += len(topic)
	}
	if size > MaxEntry {
		return fmt.Errorf("%w: %d bytes of topics of connector %s, more than %d", ErrInvalid, size, c.Connector, MaxEntry)
	}
	return checkName("connector", c.Connector)
}

func (s *State) configure(c Configure) error {
	known := s.connector(c.Connector)
	if bytes.Equal(known.config, c.Config) {
		return nil // the same command, or one that would change nothing
	}
	if known.revision != c.Over || (known.config == nil) != (c.Over == 0) {
		return fmt.Errorf("%w: revision %d of connector %s, known is %d", ErrChanged, c.Over, c.Connector, known.revision)
	}
	fresh := known.config == nil
	if err := s.putConnector(PutConnector{Connector: c.Connector, Config: c.Config}); err != nil {
		return err
	}
	conn := s.ensure(c.Connector)
	conn.remember(c.Replaces)
	if fresh {
		conn.target, conn.rested = c.Target, c.Target != Running
	}
	return nil
}

func (s *State) restart(c Restart) error {
	conn := s.connector(c.Connector)
	if conn.config == nil {
		return fmt.Errorf("%w: %s", ErrUnknownConnector, c.Connector)
	}
	if conn.revision == c.Revision {
		conn.revision = s.index
	}
	return nil
}

func (s *State) noteTopics(c NoteTopics) error {
	conn := s.connector(c.Connector)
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

// Topics returns the topics that a connector has written to, in order.
func (s *State) Topics(name string) []string { return s.connector(name).topics }

// Rested tells whether a connector has not run since it was stopped, or was made so as not
// to run. Before [Level2] that is not known.
func (s *State) Rested(name string) bool { return s.connector(name).rested }

// LastConfig returns a connector's configuration, or the one that it had when it was deleted.
// Snapshots do not contain the latter, so the result may be nil on a node that has restored one.
// Use it only for messages: no command may depend on it.
func (s *State) LastConfig(name string) []byte {
	conn := s.connector(name)
	if conn.config != nil {
		return conn.config
	}
	return conn.deleted
}
