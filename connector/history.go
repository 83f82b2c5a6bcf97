package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"cdcd/connector/internal/detect"
	"cdcd/connector/internal/plan"
	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
	"cdcd/internal/prune"
	"cdcd/offsets"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/sink/target"
)

// tableReplacer is a sink that can delete entries from its copy of the schema history.
type tableReplacer interface {
	ReplaceTables(ctx context.Context, tables []target.TableRecord) error
	PruneTables(ctx context.Context, upTo schema.Version, tables []target.TableRecord) error
	HasQueuedTables() bool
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
		Version: s.plan.History, DataDir: c.deps.DataDir, CopyDue: s.out.pruned,
		LoadState: s.out.loadMirrored, LoadConfig: c.rereadConfig, ReplaceCopy: s.out.pruneSinkTables,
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

// pruneSinkTables replaces the state topic's entries up to a version, and requests the commits for that.
func (o *output) pruneSinkTables(ctx context.Context, upTo schema.Version, tables []*schema.Table) error {
	if o.replacer == nil {
		return nil
	}
	records, err := encodeRecords(tables)
	if err != nil {
		return err
	}
	err = o.replacer.PruneTables(ctx, upTo, records)
	for err == nil && o.replacer.HasQueuedTables() {
		o.marks.RequestCommit()
		err = retry.Sleep(ctx, time.Second)
	}
	return err
}

// rewriteSinkTables copies raft's history, which ends at version v, to the state topic. If either may
// be pruned, their union could contain a table without the entry that drops it.
func (o *output) rewriteSinkTables(ctx context.Context, history []*schema.Table, v schema.Version) error {
	if o.replacer != nil && o.hasLevel(offsets.Level4) && (prune.Floor(history) > 0 || o.sinkVersion > v) {
		records, err := encodeRecords(history)
		if err != nil {
			return err
		}
		return o.replacer.ReplaceTables(ctx, records)
	}
	if o.sinkVersion > v { // raft may have been restored from before the upgrade
		// A damaged entry must not block the reset that repairs it.
		tables, err := o.readSinkTables(ctx)
		if err = cmp.Or(err, o.checkPrunedLevel(tables)); err != nil && !errors.Is(err, target.ErrDamagedTable) {
			return err
		}
	}
	return putSinkTables(o.sink, history)
}

// loadStartHistory returns the history of the plan. It uses the state topic if raft has lost or
// pruned that version.
func (s *session) loadStartHistory(ctx context.Context) ([]*schema.Table, error) {
	history, err := s.out.loadHistory(ctx, math.MaxInt64) // deletes nothing yet
	if err != nil {
		return nil, err
	}
	v := s.plan.History
	pruned := slices.ContainsFunc(history, func(t *schema.Table) bool { return t.Version <= v && v < t.Pruned })
	rebuilds := pruned || s.plan.InRaft < v
	if rebuilds {
		if err := s.out.rebuildHistory(ctx, &s.plan, pruned); err != nil {
			return nil, err
		}
	}
	if rebuilds || slices.ContainsFunc(history, func(t *schema.Table) bool { return t.Version > v }) {
		history, err = s.out.loadHistory(ctx, s.plan.History)
	}
	s.out.pruned = prune.Floor(history) > 0
	return history, err
}

// rebuildHistory copies the state topic's later entries to raft. It replaces raft's whole history if
// some of those were pruned, or if raft has pruned the plan's version.
func (o *output) rebuildHistory(ctx context.Context, p *plan.Plan, prunedInRaft bool) error {
	tables, err := o.readSinkTables(ctx)
	if err != nil {
		return err
	}
	if prunedInRaft || prune.Floor(tables) > p.InRaft {
		return o.replaceHistory(ctx, p, tables)
	}
	return o.store.PutTables(ctx, slices.DeleteFunc(tables, func(t *schema.Table) bool { return t.Version <= p.InRaft }))
}

// replaceHistory replaces raft's history with the state topic's, if that can serve the plan. For a plan
// that loads the definitions, it raises p.History to the topic's floor, which a mirror's state may precede.
func (o *output) replaceHistory(ctx context.Context, p *plan.Plan, tables []*schema.Table) error {
	if err := o.checkPrunedLevel(tables); err != nil {
		return err
	}
	needed, fix := p.History, `reset the offsets to "now"`
	if p.Action != plan.Resume && p.Action != plan.ResumeSnapshot {
		needed, fix = prune.Floor(tables), "delete the state topic, "+fix
	}
	if schema.New().Restore(tables, needed) != nil {
		return problem.Errorf("history.pruned", "version %d of the schema history was pruned, and the state topic cannot restore it; %s, and start the connector", needed, fix)
	}
	p.History = max(p.History, needed)
	if _, err := o.loadHistory(ctx, 0); err != nil { // deletes all entries
		return err
	}
	return o.store.PutTables(ctx, tables)
}

// checkPrunedLevel rejects a pruned state topic below level 4, because release 0.3 ignores the floor.
func (o *output) checkPrunedLevel(tables []*schema.Table) error {
	if prune.Floor(tables) > 0 && !o.hasLevel(offsets.Level4) {
		return problem.Kind{Code: "history.needs-upgrade", Retry: problem.Always, Class: problem.Cluster}.
			Errorf("%w: the state topic has a pruned schema history; upgrade all nodes and run cdcd cluster finalize", offsets.ErrLevel)
	}
	return nil
}

// readSinkTables returns the state topic's entries, oldest first.
func (o *output) readSinkTables(ctx context.Context) ([]*schema.Table, error) {
	h, ok := o.sink.(target.Transactional)
	if !ok {
		return nil, nil
	}
	records, err := h.Tables(ctx)
	slices.SortStableFunc(records, func(a, b target.TableRecord) int { return cmp.Compare(a.Version, b.Version) })
	tables := make([]*schema.Table, len(records))
	for i := 0; err == nil && i < len(records); i++ {
		if tables[i], err = DecodeTable(records[i].Version, records[i].Data); err != nil {
			err = fmt.Errorf("%w: %w", target.ErrDamagedTable, err)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read the schema history from the state topic: %w", err)
	}
	return tables, nil
}

// findDropped returns the version that last removed each table of a schema history.
func findDropped(history []*schema.Table) map[schema.ID]schema.Version {
	dropped, exists := map[schema.ID]schema.Version{}, map[schema.ID]bool{}
	for _, t := range history {
		now := detect.Exists(t)
		if exists[t.ID] && !now {
			dropped[t.ID] = t.Version
		}
		exists[t.ID] = now
	}
	return dropped
}
