package offsets

import (
	"cmp"
	"maps"
	"slices"

	"cdcd/event"
	"cdcd/internal/mark"
)

// State is the replicated state of the cluster. Concurrent reads are safe while no command is
// being applied. Byte slices passed to it or returned by it must not be modified.
type State struct {
	index       uint64
	placed      uint64 // raft index of the last change to a node assignment
	level       Level  // storage format level; 0 means Level1
	connectors  map[string]*connector
	nodes       map[string]Node
	definitions map[Hash]*definition
}

// connector holds everything that the raft state stores about one connector.
type connector struct {
	config    []byte // nil if deleted or never set
	revision  uint64 // raft index of the last configuration change or restart
	file      File   // the file that config was loaded from
	digests   []Hash // digests of recent configurations, newest last; never modified in place
	target    Target
	placement Placement
	session   Session
	offset    Offset
	writer    Session    // the session that wrote the offset field
	tables    []tableRef // history of table definitions, sorted and unique
	topics    []string   // topics written to, sorted; never modified in place
	marks     mark.Set
	// rested is true if the connector was stopped, or was created in the paused state, and has
	// not been resumed since.
	rested  bool
	deleted []byte // last config of a deleted connector; not in raft snapshots
}

// currentGeneration returns the sequence number of the connector's current node assignment. If
// the connector was never assigned, the number comes from its newest [Session].
func (c *connector) currentGeneration() Generation {
	if c.placement.Generation > 0 {
		return c.placement.Generation
	}
	return c.session.Generation
}

// hasHistory reports whether the connector was ever assigned to a node or owned by one.
func (c *connector) hasHistory() bool { return c.session.ID > 0 || c.placement.Generation > 0 }

// Placement is the assignment of a connector to a node.
type Placement struct {
	// Generation increases with each assignment of the connector. It is 0 if the connector was
	// never assigned.
	Generation Generation `json:"generation"`
	Node       string     `json:"node,omitempty"` // "" if the connector is unassigned
	// From is the node that is handing the connector over, or "". It may keep running the
	// connector until the new node takes over by opening a [Session].
	From string `json:"from,omitempty"`
}

// Node is the stored state of a cluster node.
type Node struct {
	// Live is the node's reachability, as last recorded by a leader.
	Live bool `json:"live"`
	// Drained means that the node should run no connectors.
	Drained bool `json:"drained,omitempty"`
}

// tableRef is an entry in a connector's history of table definitions. It refers to the
// definition by its hash.
type tableRef struct {
	Version TableVersion `json:"version"`
	Hash    Hash         `json:"hash"`
}

func (r tableRef) compare(o tableRef) int {
	return cmp.Or(cmp.Compare(r.Version, o.Version), slices.Compare(r.Hash[:], o.Hash[:]))
}

// definition is a reference-counted table definition.
type definition struct {
	content []byte
	refs    int
}

// New returns the state before the first command.
func New() *State {
	return &State{connectors: map[string]*connector{}, nodes: map[string]Node{}, definitions: map[Hash]*definition{}}
}

// Clone returns a copy that does not change with s.
func (s *State) Clone() *State {
	c := &State{
		index: s.index, placed: s.placed, level: s.level,
		connectors: maps.Clone(s.connectors), nodes: maps.Clone(s.nodes), definitions: maps.Clone(s.definitions),
	}
	for name, conn := range c.connectors {
		clone := *conn
		clone.tables, clone.marks = slices.Clone(conn.tables), conn.marks.Clone()
		c.connectors[name] = &clone
	}
	for h, d := range c.definitions {
		clone := *d
		c.definitions[h] = &clone
	}
	return c
}

// Index returns the index of the last command that was applied.
func (s *State) Index() uint64 { return s.index }

// Connectors returns the sorted names of all connectors that have stored state.
func (s *State) Connectors() []string { return slices.Sorted(maps.Keys(s.connectors)) }

// Config returns a connector's configuration, or nil if it has none.
func (s *State) Config(name string) []byte { return s.lookupConnector(name).config }

// Revision returns the revision of a connector's configuration, or 0 if it has none. It
// increases with every change and every [Restart].
func (s *State) Revision(name string) uint64 { return s.lookupConnector(name).revision }

// Target returns a connector's desired state.
func (s *State) Target(name string) Target { return s.lookupConnector(name).target }

// Placement returns a connector's node assignment, or the zero Placement if it was never
// assigned.
func (s *State) Placement(name string) Placement { return s.lookupConnector(name).placement }

// Placed returns the raft index of the last command that changed any connector's node
// assignment. A node that has applied this index has all current assignments.
func (s *State) Placed() uint64 { return s.placed }

// Nodes returns the sorted names of all nodes that have stored state.
func (s *State) Nodes() []string { return slices.Sorted(maps.Keys(s.nodes)) }

// Node returns a node's state and reports whether it exists.
func (s *State) Node(name string) (n Node, known bool) {
	n, known = s.nodes[name]
	return n, known
}

// Generation returns the sequence number of a connector's current node assignment. The next
// [Move] must use this number plus one. If the connector was never assigned, the number comes
// from its newest [Session].
func (s *State) Generation(name string) Generation {
	return s.lookupConnector(name).currentGeneration()
}

// Wanted reports whether a connector should run: it has a configuration and is neither paused
// nor stopped.
func (s *State) Wanted(name string) bool {
	conn := s.lookupConnector(name)
	return conn.config != nil && conn.target == Running
}

// HandsOver reports whether the given node is handing a connector over to a new node. The old
// node may keep running the connector until the new node takes over.
func (s *State) HandsOver(node, name string) bool {
	conn := s.lookupConnector(name)
	return conn.placement.From == node && conn.session.Generation < conn.placement.Generation
}

// Offset returns a connector's stored offset, or the zero Offset if it has none.
func (s *State) Offset(name string) Offset { return s.lookupConnector(name).offset }

// Writer returns the [Session] that stored a connector's offset, or the zero Session. If that
// session did not use Kafka transactions, the offset in raft is at least as new as any offset
// in the state topic.
func (s *State) Writer(name string) Session { return s.lookupConnector(name).writer }

// Session returns the [Session] of the node that last took ownership of a connector, or the
// zero Session if none has.
func (s *State) Session(name string) Session { return s.lookupConnector(name).session }

// NewestTable returns the newest version in a connector's history of table definitions, or 0 if
// the history is empty.
func (s *State) NewestTable(name string) TableVersion {
	if tables := s.lookupConnector(name).tables; len(tables) > 0 {
		return tables[len(tables)-1].Version
	}
	return 0
}

// Tables returns a connector's table definitions up to and including the given version, oldest
// first.
func (s *State) Tables(name string, upTo TableVersion) []Table {
	var tables []Table
	for _, r := range s.lookupConnector(name).tables {
		if r.Version > upTo {
			break
		}
		tables = append(tables, Table{Version: r.Version, Hash: r.Hash, Definition: s.definitions[r.Hash].content})
	}
	return tables
}

// Defines reports whether the table definition with hash h is stored.
func (s *State) Defines(h Hash) bool {
	_, ok := s.definitions[h]
	return ok
}

// lookupConnector returns a connector's state. For an unknown name it returns an empty value
// without adding it to s.
func (s *State) lookupConnector(name string) *connector {
	if c, ok := s.connectors[name]; ok {
		return c
	}
	return &connector{}
}

// normalizeOffset converts the GTID set of o to text, so that o has the same form as an offset
// decoded from the raft log.
func normalizeOffset(o Offset) Offset {
	if set := o.Position.GTIDs; set != nil {
		o.Position.GTIDs = event.GTIDText(set.String())
	}
	return o
}
