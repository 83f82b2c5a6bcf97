package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"cdcd/internal/mark"
	"cdcd/offsets"
)

// Table is an entry of a connector's schema history: a table definition and its version number.
// The definition is opaque to this package. Equal definitions are stored once.
type Table struct {
	Version    offsets.TableVersion
	Definition []byte
}

// Store reads and writes a connector's offset and schema history in the cluster.
// [Store.Session] must be called before any write. A Store is safe for concurrent use.
type Store struct {
	offsetStore
	node       *Node
	generation offsets.Generation
}

// Store returns access to the offset and schema history of a connector that is assigned to this
// node. g is the Generation of its [Assignment].
func (n *Node) Store(connector string, g offsets.Generation) *Store {
	return &Store{offsetStore: offsetStore{backend: n, compressor: n.compressor, connector: connector}, node: n, generation: g}
}

// Confirm returns nil if the connector is still assigned to this node and has not been
// reassigned since the store was created. See [Node.Confirm].
func (s *Store) Confirm(ctx context.Context) error {
	return s.node.Confirm(ctx, s.connector, s.generation)
}

// Session makes this store the only writer of the connector's offset and schema history. From
// then on, the cluster rejects writes from earlier sessions. Call Session each time a node
// takes over the connector; the Store may be reused.
//
// It returns the new session ID, which is greater than all earlier IDs and than the "above"
// argument.
func (s *Store) Session(ctx context.Context, p offsets.Producer, above offsets.SessionID) (offsets.SessionID, error) {
	return s.openSession(ctx, above, func(Stored) offsets.Session {
		return offsets.Session{Generation: s.generation, Node: s.node.cfg.NodeID, Producer: p}
	})
}

// Cluster returns the name of the cluster.
func (s *Store) Cluster() string { return s.node.cfg.Name }

// Level returns the version of the cluster's storage format, as this node last saw it. The
// command cdcd cluster finalize raises the version.
func (s *Store) Level() offsets.Level { return s.node.clusterLevel() }

// Mirror queues the connector's offset for writing to the raft log, and returns immediately. A
// newer offset may replace one that is still queued. Raft stores the result of [offsets.Project].
// Call [Store.Flush] to find out whether a write was rejected.
func (s *Store) Mirror(o offsets.Offset) {
	s.node.mirrors.put(offsets.Entry{Connector: s.connector, Session: s.currentSession().session, Offset: o})
}

// Flush waits until the last offset passed to [Store.Mirror] is in the raft log, retrying
// during elections. It returns an error if the cluster rejected any offset since the last
// [Store.Session]: another writer has taken over the connector, or the offset needs a higher level.
func (s *Store) Flush(ctx context.Context) error {
	return s.node.mirrors.flush(ctx, s.currentSession())
}

// PutTables durably appends table definitions to the connector's schema history, in version
// order. An entry older than the newest stored version is accepted only if it repeats a stored
// entry.
func (s *Store) PutTables(ctx context.Context, tables []Table) error {
	tables = slices.SortedStableFunc(slices.Values(tables), func(a, b Table) int { return cmp.Compare(a.Version, b.Version) })
	err := s.storeTables(ctx, tables, s.hasDefinition)
	// Definitions that the cluster already stores were sent only as hashes. One of them may
	// have been deleted in the meantime, along with another connector's schema history. If so,
	// resend all definitions in full.
	if errors.Is(err, offsets.ErrUnknownDefinition) {
		err = s.storeTables(ctx, tables, notStored)
	}
	return err
}

// hasDefinition reports whether the cluster stores a table definition with hash h.
func (s *Store) hasDefinition(h offsets.Hash) (ok bool) {
	s.node.Read(func(st *offsets.State) { ok = st.Defines(h) })
	return ok
}

// Tables returns the connector's schema history through version upTo, oldest first. It deletes
// any newer entries from the cluster.
func (s *Store) Tables(ctx context.Context, upTo offsets.TableVersion) ([]StoredTable, error) {
	if err := s.node.Sync(ctx); err != nil {
		return nil, fmt.Errorf("load the schema history of connector %s: %w", s.connector, err)
	}
	if err := s.truncateTables(ctx, upTo); err != nil {
		return nil, err
	}
	var tables []StoredTable
	s.node.Read(func(st *offsets.State) {
		for _, t := range st.Tables(s.connector, upTo) {
			tables = append(tables, StoredTable{t, s.node.compressor})
		}
	})
	return tables, nil
}

func (s *Store) truncateTables(ctx context.Context, v offsets.TableVersion) error {
	var newest offsets.TableVersion
	s.node.Read(func(st *offsets.State) { newest = st.NewestTable(s.connector) })
	if newest <= v {
		return nil
	}
	return s.Forget(ctx, v)
}

// LoadMarks returns a copy of the connector's marks that includes all earlier updates.
func (s *Store) LoadMarks(ctx context.Context) (marks mark.Set, err error) {
	if err = s.node.Sync(ctx); err == nil {
		s.node.Read(func(st *offsets.State) { marks = st.Marks(s.connector).Clone() })
	}
	return marks, err
}

// MirrorEnds adds the end offsets of topics to each offset that the current session mirrors. The session
// must finally pass nil.
func (s *Store) MirrorEnds(pull mark.PullEnds) { s.node.mirrors.setEnds(s.currentSession(), pull) }
