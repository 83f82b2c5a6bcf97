package connector

import (
	"context"
	"fmt"
	"math"
	"slices"

	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/prune"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/target"
)

// tableReplacer is a sink that can delete entries from its copy of the schema history.
type tableReplacer interface {
	ReplaceTables(ctx context.Context, upTo schema.Version, tables []target.TableRecord) error
}

// startPruning prunes the schema history in the background until the session calls stop.
func (c *Connector) startPruning(ctx context.Context, s *session) (stop func()) {
	store, ok := c.deps.Store.(prune.Store)
	if !ok {
		return func() {}
	}
	p := &prune.Pruner{
		History: prune.History{Connector: c.cfg.Name, Store: store, Key: c.deps.Key},
		Marks:   c.marks, Logger: s.log, Tables: len(s.at.tracker.Versions()),
		LoadState: s.out.loadMirrored, LoadConfig: c.rereadConfig, ReplaceCopy: s.out.replaceSinkTables,
	}
	return panics.Go(ctx, p.Run)
}

// loadMirrored returns raft's state, or the zero State if the state topic has yet to receive it.
func (o *output) loadMirrored(ctx context.Context) (event.State, error) {
	stored, err := o.store.Load(ctx)
	if o.guarantee.StoresState() && !stored.Fenced {
		return event.State{}, err
	}
	return stored.State, err
}

// replaceSinkTables makes the next commit replace the state topic's entries up to a version.
func (o *output) replaceSinkTables(ctx context.Context, upTo schema.Version, tables []*schema.Table) error {
	if o.replacer == nil {
		return nil
	}
	records, err := encodeRecords(tables)
	if err != nil {
		return err
	}
	return o.replacer.ReplaceTables(ctx, upTo, records)
}

// rewriteSinkTables copies raft's history, which ends at version v, to the state topic. If either may
// be pruned, their union could contain a table without the entry that drops it.
func (o *output) rewriteSinkTables(ctx context.Context, history []*schema.Table, v schema.Version) error {
	if o.replacer != nil && o.hasLevel(offsets.Level4) && (prune.Floor(history) > 0 || o.sinkVersion > v) {
		return o.replaceSinkTables(ctx, math.MaxInt64, history)
	}
	return putSinkTables(o.sink, history)
}

// loadStartHistory returns the history of the plan. It uses the state topic if raft has lost or
// pruned that version.
func (s *session) loadStartHistory(ctx context.Context) ([]*schema.Table, error) {
	if s.plan.InRaft < s.plan.History {
		if err := s.out.rebuildHistory(ctx, s.plan.InRaft); err != nil {
			return nil, err
		}
	}
	history, err := s.out.loadHistory(ctx, s.plan.History)
	if err != nil || prune.Floor(history) <= s.plan.History {
		return history, err
	}
	if _, err := s.out.loadHistory(ctx, 0); err != nil { // deletes all entries
		return nil, err
	}
	if err := s.out.rebuildHistory(ctx, 0); err != nil {
		return nil, err
	}
	return s.out.loadHistory(ctx, s.plan.History)
}

// rebuildHistory copies the state topic's entries after a version to raft. If some of those were pruned,
// it replaces raft's whole history.
func (o *output) rebuildHistory(ctx context.Context, after schema.Version) error {
	tables, err := o.readSinkTables(ctx)
	if err != nil {
		return fmt.Errorf("read the schema history from the state topic: %w", err)
	}
	if prune.Floor(tables) > after {
		if _, err := o.loadHistory(ctx, 0); err != nil {
			return err
		}
		after = 0
	}
	if tables = slices.DeleteFunc(tables, func(t *schema.Table) bool { return t.Version <= after }); len(tables) == 0 {
		return nil
	}
	return o.store.PutTables(ctx, tables)
}

func (o *output) readSinkTables(ctx context.Context) ([]*schema.Table, error) {
	h, ok := o.sink.(target.Transactional)
	if !ok {
		return nil, nil
	}
	records, err := h.Tables(ctx)
	tables := make([]*schema.Table, len(records))
	for i := 0; err == nil && i < len(records); i++ {
		tables[i], err = DecodeTable(records[i].Version, records[i].Data)
	}
	return tables, err
}
