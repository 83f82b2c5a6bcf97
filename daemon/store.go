package daemon

import (
	"cmp"
	"context"
	"slices"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/offsets"
	"cdcd/schema"
)

// raftStore implements [connector.Store] on the raft cluster. It encodes and decodes the
// versioned table definitions, which raft stores as opaque bytes.
type raftStore struct {
	store *cluster.Store
	cache *tableCache // process-wide; may be nil if no tables are read
}

var (
	_ connector.Store = raftStore{}
	_ mark.EndsMirror = raftStore{}
	_ mark.Store      = raftStore{}
)

// Cluster returns the name of the cdcd cluster.
func (r raftStore) Cluster() string { return r.store.Cluster() }

// Level returns the version of the cluster's storage format.
func (r raftStore) Level() offsets.Level { return r.store.Level() }

// Confirm checks with the cluster that this node still owns the connector.
func (r raftStore) Confirm(ctx context.Context) error { return wrapUnavailable(r.store.Confirm(ctx)) }

// Session registers this process in raft as the only writer of the connector's state, and
// returns the new session ID.
func (r raftStore) Session(ctx context.Context, p connector.Producer, above uint64) (uint64, error) {
	id, err := r.store.Session(ctx, offsets.Producer(p), offsets.SessionID(above))
	return uint64(id), wrapUnavailable(err)
}

// Load returns the connector's state as stored in the cluster.
func (r raftStore) Load(ctx context.Context) (connector.Stored, error) {
	s, err := r.store.Load(ctx)
	return convertStored(s), wrapUnavailable(err)
}

func convertStored(s cluster.Stored) connector.Stored {
	return connector.Stored{
		State: s.Offset, Writer: uint64(s.Writer.ID), Fenced: s.Writer.ID > 0 && !s.Writer.Producer.IsZero(),
		Session: uint64(s.Session.ID), Tables: schema.Version(s.Tables),
	}
}

// Mirror copies the connector's committed state to raft.
func (r raftStore) Mirror(s event.State) { r.store.Mirror(s) }

func (r raftStore) Flush(ctx context.Context) error { return r.store.Flush(ctx) }

func (r raftStore) MirrorEnds(pull mark.PullEnds) { r.store.MirrorEnds(pull) }

func (r raftStore) StoresMarks() bool { return r.store.Level() >= offsets.Level4 }

func (r raftStore) LoadMarks(ctx context.Context) (mark.Set, error) {
	marks, err := r.store.LoadMarks(ctx)
	return marks, wrapUnavailable(err)
}

func (r raftStore) UpdateMarks(ctx context.Context, u mark.Update) error {
	return wrapUnavailable(r.store.UpdateMarks(ctx, u))
}

func (r raftStore) PruneTables(ctx context.Context, c offsets.PruneTables) error {
	return wrapUnavailable(r.store.PruneTables(ctx, c))
}

// tableBatch is the number of table definitions that are encoded and stored at a time.
const tableBatch = 256

// PutTables stores versioned table definitions in raft. It works in batches, so that the
// encoded copies of thousands of definitions are not all in memory at once.
func (r raftStore) PutTables(ctx context.Context, tables []*schema.Table) error {
	if len(tables) > tableBatch {
		defer r.cache.saveMemory()()
	}
	tables = slices.SortedStableFunc(slices.Values(tables), func(a, b *schema.Table) int { return cmp.Compare(a.Version, b.Version) })
	return wrapUnavailable(putTables(ctx, r.store, tables))
}

// putTables encodes and stores table versions, one batch at a time. A batch ends with a whole version.
func putTables(ctx context.Context, store tableStore, tables []*schema.Table) error {
	for len(tables) > 0 {
		n := min(tableBatch, len(tables))
		for n < len(tables) && tables[n].Version == tables[n-1].Version {
			n++
		}
		encoded, err := encodeTables(tables[:n])
		if err != nil {
			return err
		}
		if err := store.PutTables(ctx, encoded); err != nil {
			return err
		}
		tables = tables[n:]
	}
	return nil
}

// encodeTables encodes table versions for storage in the cluster.
func encodeTables(tables []*schema.Table) ([]cluster.Table, error) {
	out := make([]cluster.Table, len(tables))
	for i, t := range tables {
		definition, err := connector.EncodeTable(t)
		if err != nil {
			return nil, err
		}
		out[i] = cluster.Table{Version: offsets.TableVersion(t.Version), Definition: definition}
	}
	return out, nil
}

func (r raftStore) Tables(ctx context.Context, v schema.Version) ([]*schema.Table, error) {
	stored, err := r.store.Tables(ctx, offsets.TableVersion(v))
	if err != nil {
		return nil, wrapUnavailable(err)
	}
	if len(stored) > tableBatch {
		defer r.cache.saveMemory()()
	}
	return r.cache.decodeTables(stored)
}
