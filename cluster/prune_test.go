package cluster

import (
	"context"
	"errors"
	"testing"

	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
)

// pruningBackend prunes a history after each page.
type pruningBackend struct {
	*Node
	store   *Store
	command offsets.PruneTables
}

func (b pruningBackend) loadTables(ctx context.Context, q tablesRequest) (tablesPage, error) {
	page, err := b.Node.loadTables(ctx, q)
	return page, errors.Join(err, b.store.PruneTables(ctx, b.command))
}

func TestStore_PrunedBetweenPages(t *testing.T) {
	const count = prunedPerSnapshot + 1
	n := opened(t, single(t))
	s := owned(t, n)
	var all []Table
	for i := range uint64(count) {
		all = append(all, Table{offsets.TableVersion(i + 1), noise(i, 2*maxPage/count)})
	}
	if err := s.PutTables(soon(t), all); err != nil {
		t.Fatal(err)
	}
	s.backend = pruningBackend{n, s, offsets.PruneTables{
		Connector: s.connector, Floor: count, Entries: count, Keep: []offsets.TableVersion{count}, Marker: offsets.Table{Version: 1, Definition: []byte("marker")},
	}}
	if got, err := s.History(soon(t)); err != nil || len(got) != 2 {
		t.Errorf("got %d entries, %v; want the 2 that remain", len(got), err)
	}
	wait.Until(t, "a raft snapshot", func() bool { return n.raft.Stats()["last_snapshot_index"] != "0" })
}
