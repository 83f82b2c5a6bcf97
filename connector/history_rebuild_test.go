package connector

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"

	"cdcd/connector/internal/plan"
	"cdcd/internal/problem"
	"cdcd/internal/prune"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/target"
)

// historySink returns a fixed schema history.
type historySink struct {
	target.Transactional
	tables []*schema.Table
	err    error
}

func (s historySink) Tables(context.Context) ([]target.TableRecord, error) {
	records, err := encodeRecords(s.tables)
	return records, errors.Join(err, s.err)
}

func (historySink) PutTables([]target.TableRecord) {}

func TestLoadStartHistory_KeepsRaftIfTopicIsUnusable(t *testing.T) {
	history := []*schema.Table{{Version: 1, Pruned: 300}, {Version: 300}}
	for name, sink := range map[string]historySink{"unreadable": {err: io.EOF}, "empty": {}, "pruned": {tables: history}} {
		store := &Memory{tables: slices.Clone(history)}
		s := session{plan: plan.Plan{Action: plan.Resume, History: 200, InRaft: 300}, out: &output{store: store, sink: sink}}
		if _, err := s.loadStartHistory(t.Context()); err == nil || !slices.Equal(store.tables, history) {
			t.Errorf("%s: got %v, and raft has %d of 2 entries", name, err, len(store.tables))
		}
	}
}

// restoredStore adds a level to a Memory.
type restoredStore struct {
	*Memory
	Clustered
	level offsets.Level
}

func (s *restoredStore) Level() offsets.Level { return s.level }

func TestLoadStartHistory_PrunedTopicWaitsForFinalize(t *testing.T) {
	store := &restoredStore{Memory: &Memory{tables: []*schema.Table{{Version: 5}}}, level: offsets.Level3}
	sink := historySink{tables: []*schema.Table{{Version: 300}, {Version: 1, Pruned: 300}}}
	s := session{plan: plan.Plan{Action: plan.Resume, History: 300, InRaft: 5}, out: &output{store: store, sink: sink}}
	if _, err := s.loadStartHistory(t.Context()); !errors.Is(err, offsets.ErrLevel) || !problem.IsRetryable(err) || len(store.tables) != 1 {
		t.Fatalf("got %v and %d entries, want a retryable ErrLevel and no change", err, len(store.tables))
	}
	store.level = offsets.Level4
	if history, err := s.loadStartHistory(t.Context()); err != nil || len(history) != 2 || history[0].Pruned != 300 {
		t.Errorf("after finalize: %v, %v", history, err)
	}
}

func TestRewriteSinkTables_PrunedTopicWaitsForFinalize(t *testing.T) {
	sink := historySink{tables: []*schema.Table{{Version: 1, Pruned: 300}, {Version: 300}}}
	out := &output{store: &restoredStore{Memory: &Memory{}, level: offsets.Level3}, sink: sink, sinkVersion: 300}
	if err := out.rewriteSinkTables(t.Context(), []*schema.Table{{Version: 5}}, 5); !errors.Is(err, offsets.ErrLevel) {
		t.Errorf("got %v, want ErrLevel", err)
	}
}

func TestRewriteSinkTables_StopsAtReadError(t *testing.T) {
	out := &output{store: &restoredStore{Memory: &Memory{}, level: offsets.Level3}, sink: historySink{err: io.EOF}, sinkVersion: 300}
	if err := out.rewriteSinkTables(t.Context(), nil, 5); !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want the read error", err)
	}
	out.sink = historySink{err: target.ErrDamagedTable}
	if err := out.rewriteSinkTables(t.Context(), nil, 5); err != nil {
		t.Errorf("a damaged topic blocks its repair: %v", err)
	}
}

func TestLoadStartHistory_LoadContinuesAfterTopicFloor(t *testing.T) {
	store := &Memory{tables: []*schema.Table{{Version: 5}}}
	load := func(topic ...*schema.Table) ([]*schema.Table, error) {
		s := session{plan: plan.Plan{Action: plan.ReloadTables, History: 200, InRaft: 5}, out: &output{store: store, sink: historySink{tables: topic}}}
		return s.loadStartHistory(t.Context())
	}
	marker := &schema.Table{Version: 1, Pruned: 300}
	if _, err := load(marker); err == nil || prune.Floor(store.tables) != 0 {
		t.Errorf("a topic without its floor: got %v, and raft has %v", err, store.tables)
	}
	history, err := load(marker, &schema.Table{Version: 300})
	if err = errors.Join(err, schema.New().Restore(history, 300)); err != nil {
		t.Error(err)
	}
}
