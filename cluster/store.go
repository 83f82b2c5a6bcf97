package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"cdcd/offsets"
)

// Table is one version of a connector's table. The definition is opaque to this package. Equal
// definitions are stored once.
type Table struct {
	Version    offsets.TableVersion
	Definition []byte
}

// Store holds a connector's offset and table versions in the cluster. Session must be called
// before any write. It is safe for concurrent use.
type Store struct {
	offsetStore
	node       *Node
	generation offsets.Generation
}

// Store returns the store of a connector that is placed on this node with generation g.
func (n *Node) Store(connector string, g offsets.Generation) *Store {
	return &Store{offsetStore: offsetStore{backend: n, compressor: n.compressor, connector: connector}, node: n, generation: g}
}

// Confirm returns nil if this store's node and generation still own the connector. See
// [Node.Confirm].
func (s *Store) Confirm(ctx context.Context) error {
	return s.node.Confirm(ctx, s.connector, s.generation)
}

// Session makes the store the owner of its connector and returns the session id, which is
// greater than all earlier ids and than above. Writes from earlier sessions are then rejected.
// It is called again after each takeover, on the same store or another one.
func (s *Store) Session(ctx context.Context, p offsets.Producer, above offsets.SessionID) (offsets.SessionID, error) {
	return s.openSession(ctx, above, func(Stored) offsets.Session {
		return offsets.Session{Generation: s.generation, Node: s.node.cfg.NodeID, Producer: p}
	})
}

// Cluster returns the name of the cluster.
func (s *Store) Cluster() string { return s.node.cfg.Name }

// Level returns the cluster level according to the local state.
func (s *Store) Level() offsets.Level { return s.node.clusterLevel() }

// Mirror queues an offset for writing and returns immediately. A later offset may replace it
// before it is written. Flush reports whether it was rejected.
func (s *Store) Mirror(o offsets.Offset) {
	level := s.Level() // Kafka's state may come from a cluster at a higher level
	if level < offsets.Level2 {
		o.Revision = 0
	}
	if level < offsets.Level3 {
		o.Keys = ""
	}
	s.node.mirrors.put(offsets.Entry{Connector: s.connector, Session: s.currentSession().session, Offset: o})
}

// Flush waits until the last mirrored offset is durable, retrying during elections. It returns
// an error if any offset of this session was rejected, which means that another session owns
// the connector.
func (s *Store) Flush(ctx context.Context) error {
	return s.node.mirrors.flush(ctx, s.currentSession())
}

// PutTables durably adds table versions, in version order. A version below the newest is
// accepted only if it repeats a stored one.
func (s *Store) PutTables(ctx context.Context, tables []Table) error {
	tables = slices.SortedStableFunc(slices.Values(tables), func(a, b Table) int { return cmp.Compare(a.Version, b.Version) })
	err := s.storeTables(ctx, tables, s.hasDefinition)
	if errors.Is(err, offsets.ErrUnknownDefinition) { // the definition was just deleted with another connector's history
		err = s.storeTables(ctx, tables, notStored)
	}
	return err
}

// hasDefinition reports whether the cluster stores a definition with hash h.
func (s *Store) hasDefinition(h offsets.Hash) (ok bool) {
	s.node.Read(func(st *offsets.State) { ok = st.Defines(h) })
	return ok
}

// Tables returns the table versions up to upTo, in order, and deletes later ones.
func (s *Store) Tables(ctx context.Context, upTo offsets.TableVersion) ([]StoredTable, error) {
	if err := s.node.Sync(ctx); err != nil {
		return nil, fmt.Errorf("load the tables of connector %s: %w", s.connector, err)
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
