package offsets

import (
	"fmt"
	"maps"

	"cdcd/internal/mark"
)

// storedState is the JSON form of a State in a raft snapshot.
type storedState struct {
	Index       uint64                     `json:"index"`
	Placed      uint64                     `json:"placed,omitempty"`
	Level       Level                      `json:"level,omitempty"` // added in storage format Level2
	Nodes       map[string]Node            `json:"nodes,omitempty"`
	Connectors  map[string]storedConnector `json:"connectors"`
	Definitions map[Hash][]byte            `json:"definitions"`
}

type storedConnector struct {
	Config []byte `json:"config,omitempty"`
	// Revision is the raft index of the last configuration change or restart. Raft snapshots of
	// format version 2 or older lack it. That is harmless, because the releases that wrote them
	// never stored a Config.
	Revision  uint64    `json:"revision,omitempty"`
	File      File      `json:"file,omitzero"`   // source file of Config; added in Level2
	Given     []Hash    `json:"given,omitempty"` // digests of recent configurations; added in Level2
	Target    Target    `json:"target,omitempty"`
	Placement Placement `json:"placement,omitzero"`
	Session   Session   `json:"session"`
	Offset    Offset    `json:"offset"`
	// Writer is the connector session that stored Offset. It shows whether Offset was written
	// with Kafka transactions. Raft snapshots of format version 1 have no Writer, so the newest
	// session is used instead. That is safe, because no session used Kafka transactions in
	// version 1.
	Writer *Session `json:"writer,omitempty"`
	// Topics lists the topics that the connector has written to. It was added in storage format
	// Level2.
	Topics []string `json:"topics,omitempty"`
	// Rested is true if the connector has not been resumed since it was stopped; see
	// [State.Rested]. It was added in storage format Level2.
	Rested bool        `json:"rested,omitempty"`
	Tables []tableRef  `json:"tables,omitempty"`
	Marks  mark.Update `json:"marks,omitzero"` // added in Level4
}

// Snapshot serializes the whole state. Equal states produce equal bytes.
func (s *State) Snapshot() ([]byte, error) {
	img := storedState{Index: s.index, Placed: s.placed, Level: s.level, Nodes: s.nodes, Connectors: map[string]storedConnector{}, Definitions: map[Hash][]byte{}}
	for name, c := range s.connectors {
		img.Connectors[name] = storedConnector{
			Config: c.config, Revision: c.revision, File: c.file, Given: c.digests, Target: c.target, Placement: c.placement,
			Session: c.session, Offset: c.offset, Writer: &c.writer, Tables: c.tables,
			Topics: c.topics, Rested: c.rested, Marks: c.marks.Export(),
		}
	}
	for h, d := range s.definitions {
		img.Definitions[h] = d.content
	}
	return encodeFrame(kindSnapshot, s.Level(), img)
}

// Restore is the inverse of [State.Snapshot]. An error is an [ErrCorrupt] or
// [ErrUnknownVersion].
func Restore(snapshot []byte) (*State, error) {
	k, body, err := decodeFrame(snapshot)
	if err != nil {
		return nil, err
	}
	if k != kindSnapshot {
		return nil, fmt.Errorf("%w: expected a raft snapshot, found data of type %d", ErrCorrupt, k)
	}
	img, err := unmarshal[storedState](body)
	if err != nil {
		return nil, err
	}
	return img.toState()
}

func (img storedState) toState() (*State, error) {
	s := New()
	s.index, s.placed, s.level = img.Index, img.Placed, img.Level
	maps.Copy(s.nodes, img.Nodes)
	for h, content := range img.Definitions {
		s.definitions[h] = &definition{content: content}
	}
	for name, c := range img.Connectors {
		s.connectors[name] = c.toConnector()
		s.connectors[name].marks.Apply(c.Marks)
		if err := s.addReferences(name, c.Tables); err != nil {
			return nil, err
		}
	}
	for h, d := range s.definitions {
		if d.refs == 0 {
			return nil, fmt.Errorf("%w: table definition %s is not referenced by any connector", ErrCorrupt, h)
		}
	}
	return s, nil
}

func (c storedConnector) toConnector() *connector {
	if c.Writer == nil {
		c.Writer = &Session{}
		if c.Offset.N > 0 {
			c.Writer = &c.Session
		}
	}
	return &connector{
		config: c.Config, revision: c.Revision, file: c.File, digests: c.Given, target: c.Target, placement: c.Placement,
		session: c.Session, offset: c.Offset, writer: *c.Writer, tables: c.Tables,
		topics: c.Topics, rested: c.Rested,
	}
}

// addReferences validates a connector's table history and increments the reference counts of
// its definitions.
func (s *State) addReferences(name string, tables []tableRef) error {
	if !isAscending(tables) {
		return fmt.Errorf("%w: the table history of connector %s is out of order", ErrCorrupt, name)
	}
	for _, r := range tables {
		d, ok := s.definitions[r.Hash]
		if !ok {
			return fmt.Errorf("%w: connector %s refers to an unknown table definition %s", ErrCorrupt, name, r.Hash)
		}
		d.refs++
	}
	return nil
}

func isAscending(refs []tableRef) bool {
	for i := 1; i < len(refs); i++ {
		if refs[i-1].compare(refs[i]) >= 0 {
			return false
		}
	}
	return true
}
