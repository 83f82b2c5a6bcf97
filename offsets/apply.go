package offsets

import (
	"bytes"
	"fmt"
	"slices"

	"cdcd/internal/mark"
)

// Apply applies the command at the given raft log index. An error means that the command was
// rejected, and nothing changed except [State.Index]. A [PartialError] means that it was
// rejected only for the listed connectors.
func (s *State) Apply(index uint64, c Command) error {
	s.index = index
	switch c := c.(type) {
	case PutConnector:
		return s.putConnector(c)
	case SetLevel:
		return s.setLevel(c)
	case SetTarget, Place, SetLive, Drain, RemoveNode:
		return s.applyPlacementCommand(c)
	case Configure:
		return s.applyConfigure(c)
	case Restart:
		return s.applyRestart(c)
	case NoteTopics:
		return s.recordTopics(c)
	case UpdateMarks:
		return s.updateMarks(c)
	case DeleteConnector:
		return s.deleteConnector(c)
	case Session:
		return s.openSession(c)
	case Mirror:
		return s.applyMirror(c)
	case Reset:
		return s.applyReset(c)
	case PutTables:
		return s.putTables(c)
	case PruneTables:
		return s.pruneTables(c)
	case Truncate:
		return s.truncateTables(c)
	}
	return fmt.Errorf("%w: %T", ErrUnknownCommand, c)
}

// ensureConnector returns the named connector for modification, creating it if needed.
func (s *State) ensureConnector(name string) *connector {
	c, ok := s.connectors[name]
	if !ok {
		c = &connector{}
		s.connectors[name] = c
	}
	return c
}

func (s *State) putConnector(c PutConnector) error {
	conn := s.ensureConnector(c.Connector)
	if !bytes.Equal(conn.config, c.Config) {
		conn.config, conn.revision, conn.file = c.Config, s.index, File{}
		conn.deleted = nil
	}
	if c.File != nil {
		conn.setFile(*c.File)
	}
	return nil
}

func (s *State) deleteConnector(c DeleteConnector) error {
	conn := s.lookupConnector(c.Connector)
	conn.deleted = s.LastConfig(c.Connector)
	conn.config, conn.revision, conn.target, conn.file, conn.digests = nil, 0, Running, File{}, nil
	conn.topics, conn.rested = nil, false
	if !conn.hasHistory() {
		delete(s.connectors, c.Connector)
	}
	return nil
}

// Owns returns nil if the node may open a [Session] to run the named connector. Two conditions
// must hold:
//   - g is the generation of the connector's current assignment.
//   - That assignment does not name another node.
//
// In old raft logs, a connector may never have been assigned. Then g must be at least the
// generation of the connector's newest session.
func (s *State) Owns(node, name string, g Generation) error {
	conn := s.lookupConnector(name)
	switch p := conn.placement; {
	case g < conn.currentGeneration():
		return fmt.Errorf("%w: the cluster ignores a request that a node sent for connector %s before that (assignment %d, now %d)", ErrStaleGeneration, name, g, conn.currentGeneration())
	case p.Generation == 0:
		return nil
	case g > p.Generation:
		return fmt.Errorf("%w: the cluster ignores a request for connector %s from an assignment that it has not recorded (assignment %d, latest %d)", ErrNotPlaced, name, g, p.Generation)
	case p.Node != "" && p.Node != node:
		return fmt.Errorf("%w: connector %s is assigned to node %s (assignment %d)", ErrNotPlaced, name, p.Node, g)
	}
	return nil
}

func (s *State) openSession(c Session) error {
	if err := s.Owns(c.Node, c.Connector, c.Generation); err != nil {
		return err
	}
	known := s.lookupConnector(c.Connector).session
	if c == known {
		return nil
	}
	if c.ID <= known.ID {
		return fmt.Errorf("%w: connector %s has started again, so the cluster ignores its earlier run (run %d, now %d)", ErrStaleSession, c.Connector, c.ID, known.ID)
	}
	s.ensureConnector(c.Connector).session = c
	return nil
}

// ownedConnector returns the named connector's state, or an error if the given [Session] is not
// the connector's newest. This check fences nodes that ran the connector earlier.
func (s *State) ownedConnector(name string, session SessionID) (*connector, error) {
	conn := s.lookupConnector(name)
	switch known := conn.session.ID; {
	case session == 0 || session > known:
		return nil, fmt.Errorf("%w: the cluster ignores a request from a run of connector %s whose start it has not recorded (run %d, latest %d)", ErrNoSession, name, session, known)
	case session < known:
		return nil, fmt.Errorf("%w: connector %s has started again on node %s, so the cluster ignores its earlier run (run %d, now %d)", ErrStaleSession, name, conn.session.Node, session, known)
	}
	return conn, nil
}

func (s *State) applyMirror(c Mirror) error {
	refused := map[string]error{}
	for _, e := range c.Entries {
		if err := s.mirrorOne(e); err != nil {
			refused[e.Connector] = err
		}
	}
	return newPartialError(refused)
}

func (s *State) mirrorOne(e Entry) error {
	conn, err := s.ownedConnector(e.Connector, e.Session)
	if err != nil {
		return err
	}
	if e.Offset.N < conn.offset.N {
		return fmt.Errorf("%w: the cluster ignores an older offset of connector %s (commit %d, stored %d)", ErrStaleOffset, e.Connector, e.Offset.N, conn.offset.N)
	}
	conn.offset, conn.writer = normalizeOffset(e.Offset), conn.session
	conn.marks.Apply(mark.Update{Ends: e.Ends})
	return nil
}

// applyReset stores the offset that an operator set manually, even if it is older than the
// stored one.
func (s *State) applyReset(c Reset) error {
	conn, err := s.ownedConnector(c.Connector, c.Session)
	if err != nil {
		return err
	}
	conn.offset, conn.writer = normalizeOffset(c.Offset), conn.session
	return nil
}

func (s *State) putTables(c PutTables) error {
	conn, err := s.ownedConnector(c.Connector, c.Session)
	if err != nil {
		return err
	}
	newest := s.NewestTable(c.Connector)
	for _, t := range c.Tables {
		if _, known := conn.searchTable(t); !known && t.Version < newest {
			return fmt.Errorf("%w: cannot add table definition version %d of connector %s, newest is %d", ErrTableOrder, t.Version, c.Connector, newest)
		}
	}
	if err := s.checkDefinitions(c); err != nil {
		return err
	}
	for _, t := range c.Tables {
		s.putTable(conn, t)
	}
	return nil
}

// checkDefinitions verifies that each table's hash refers to a known definition. The definition
// must be stored already, or appear in the same or an earlier entry of c.Tables.
func (s *State) checkDefinitions(c PutTables) error {
	included := map[Hash]bool{}
	for _, t := range c.Tables {
		if len(t.Definition) > 0 {
			included[t.Hash] = true
		}
		if !included[t.Hash] && !s.Defines(t.Hash) {
			return fmt.Errorf("%w: table definition version %d of connector %s, hash %s", ErrUnknownDefinition, t.Version, c.Connector, t.Hash)
		}
	}
	return nil
}

func (s *State) putTable(conn *connector, t Table) {
	at, known := conn.searchTable(t)
	if known {
		return
	}
	conn.tables = slices.Insert(conn.tables, at, tableRef{t.Version, t.Hash})
	d, ok := s.definitions[t.Hash]
	if !ok {
		d = &definition{content: t.Definition}
		s.definitions[t.Hash] = d
	}
	d.refs++
}

// searchTable returns the index of t in the table history, or the index at which to insert it.
func (c *connector) searchTable(t Table) (int, bool) {
	return slices.BinarySearchFunc(c.tables, tableRef{t.Version, t.Hash}, tableRef.compare)
}

func (s *State) truncateTables(c Truncate) error {
	conn, err := s.ownedConnector(c.Connector, c.Session)
	if err != nil {
		return err
	}
	end := slices.IndexFunc(conn.tables, func(r tableRef) bool { return r.Version > c.Version })
	if end < 0 {
		return nil
	}
	for _, r := range conn.tables[end:] {
		s.releaseDefinition(r.Hash)
	}
	conn.tables = slices.Clone(conn.tables[:end])
	return nil
}

// releaseDefinition decrements a definition's reference count and deletes the definition at
// zero.
func (s *State) releaseDefinition(h Hash) {
	d := s.definitions[h]
	d.refs--
	if d.refs == 0 {
		delete(s.definitions, h)
	}
}
