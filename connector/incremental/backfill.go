package incremental

import (
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/snapshot"
	"cdcd/source"
)

// backfillBatch is the number of tables that a backfill queues in addition to those being read.
// It limits the size of notifications, which list the whole queue.
const backfillBatch = 16

// Backfill holds the state of backfills that is not stored. It lasts for one session, and is nil if
// the connector has neither contracts nor cdcd.snapshot.new.tables.
//
// A table waits in [event.Signals.Backfill] until the [Stream] moves it to the queue of
// incremental or blocking snapshots. It returns there if its snapshot fails.
type Backfill struct {
	// LoadAfter is the position that the stream must reach before it stops with [ErrBlocking]
	// for the missing definitions of waiting tables.
	LoadAfter event.Position

	filter    *config.Filter
	snapshot  config.SnapshotConfig
	contracts []*contract.Contract
	log       *zap.Logger

	failed     map[schema.ID]bool // waiting tables that are postponed; see Fail
	renames    []schema.Rename    // the net renames of the statement being read; see NoteDDL
	undefined  bool               // a waiting table has no definition
	unexamined bool               // a waiting table may be ready for its snapshot
}

// NewBackfill returns a session's Backfill. It fails if cdcd.snapshot.new.tables is set and the
// server cannot take incremental snapshots with this configuration.
func NewBackfill(cfg config.Config, server source.ServerInfo, log *zap.Logger) (*Backfill, error) {
	if !cfg.Snapshot.NewTables && len(cfg.Format.Contracts) == 0 {
		return nil, nil //nolint:nilnil // nothing requests a backfill
	}
	if err := newWatermarks(cfg, server).checkSupported(); err != nil && cfg.Snapshot.NewTables {
		return nil, fmt.Errorf("cannot use cdcd.snapshot.new.tables: %w", err)
	}
	return &Backfill{filter: cfg.Filter, snapshot: cfg.Snapshot, contracts: cfg.Format.Contracts, log: log, failed: map[schema.ID]bool{}}, nil
}

// Selects reports whether the configuration allows a backfill. b may be nil.
func (b *Backfill) Selects(backfill event.Backfill) bool {
	return b != nil && slices.Contains(b.allowedBackfills(backfill.Table), backfill)
}

func (b *Backfill) allowedBackfills(id schema.ID) []event.Backfill {
	if b.filter.Signals(id) {
		return nil
	}
	all := publish.Backfills(b.contracts, id)
	if b.snapshot.NewTables && b.filter.HasChangeTopic(id) && b.snapshot.Table(id) {
		all = append(all, event.Backfill{Table: id})
	}
	return all
}

// Fail postpones a table until the next session, or until DDL changes it.
func (b *Backfill) Fail(id schema.ID, err error) {
	b.failed[id] = true
	b.log.Error("cannot backfill a table; fix the cause and restart the connector", zap.Stringer("table", id), zap.Error(err))
}

// Failed reports whether Fail was called for a table.
func (b *Backfill) Failed(id schema.ID) bool { return b.failed[id] }

// NoteDDL records the renames of a statement that the tracker is about to apply. It collapses
// chains of renames. It omits a table that replaces another one, as in an online schema change.
func (b *Backfill) NoteDDL(tracker *schema.Tracker, d schema.DDL) {
	b.renames = nil
	existed := map[schema.ID]bool{}
	for _, r := range tracker.Renames(d) {
		if i := slices.IndexFunc(b.renames, func(o schema.Rename) bool { return o.To == r.From }); i >= 0 {
			b.renames[i].To = r.To
		} else {
			b.renames, existed[r.From] = append(b.renames, r), true
		}
	}
	replaced := map[schema.ID]bool{}
	for _, r := range b.renames {
		replaced[r.To] = existed[r.To] || tracker.Table(r.To) != nil
	}
	b.renames = slices.DeleteFunc(b.renames, func(r schema.Rename) bool {
		return replaced[r.To] || replaced[r.From] && b.filter.Table(r.From)
	})
}

// backfillRenamed requests the backfill of tables that a committed statement gave a captured
// name. An unfinished backfill restarts under the table's new name.
func (e *Stream) backfillRenamed() {
	b := e.cfg.Backfill
	if b == nil {
		return
	}
	for _, r := range b.renames {
		unfinished := e.signals.Backfilling()
		for _, old := range b.allowedBackfills(r.From) {
			e.cancelBackfill(old)
		}
		for _, next := range b.allowedBackfills(r.To) {
			old := event.Backfill{Table: r.From, Contract: next.Contract}
			wasPublished := b.Selects(old) || old.Contract == "" && b.filter.HasChangeTopic(r.From)
			if !wasPublished || slices.Contains(unfinished, old) {
				e.cancelBackfill(next)
				e.log.Info("backfilling a renamed table", zap.Stringer("table", next), zap.Stringer("from", r.From))
				e.requestBackfill(next)
			}
		}
	}
	b.renames = nil
}

// retryBackfills retries the failed backfills of the tables that d changes. CREATE TABLE cancels
// no backfill, because a later swap or import can fill the table without row events.
func (e *Stream) retryBackfills(d event.DDL) {
	b := e.cfg.Backfill
	if b == nil {
		return
	}
	b.reexamine()
	for _, ch := range d.Changes {
		delete(b.failed, ch.ID)
	}
}

func (e *Stream) requestBackfill(b event.Backfill) {
	e.signals, e.dirty, e.cfg.Backfill.unexamined = e.signals.WithBackfill(b), true, true
}

// cancelBackfill ends a waiting or incremental backfill.
func (e *Stream) cancelBackfill(b event.Backfill) {
	for _, t := range e.signals.Tables {
		if queued, ok := t.Backfills(); ok && queued == b {
			e.completeTable(t, t.Rows, "UNKNOWN_SCHEMA")
			e.cancelUnlisted()
		}
	}
	delete(e.cfg.Backfill.failed, b.Table)
	if i := slices.Index(e.signals.Backfill, b); i >= 0 {
		e.updateSignals(func(n *event.Signals) { n.Backfill = slices.Delete(slices.Clone(n.Backfill), i, i+1) })
	}
}

// backfillOf returns the backfill that a queued table belongs to, if any.
func (e *Stream) backfillOf(t *event.Incremental) (event.Backfill, bool) {
	b, ok := t.Backfills()
	return b, ok && e.cfg.Backfill.Selects(b)
}

// scheduleBackfill moves waiting tables to the queue of incremental snapshots. Tables that cannot
// be read incrementally follow in blocking snapshots, one at a time, so that streaming catches up
// between them.
func (e *Stream) scheduleBackfill() {
	b := e.cfg.Backfill
	if b == nil || !b.unexamined || e.signals.Paused || len(e.signals.Blocking) > 0 {
		return
	}
	b.unexamined, b.undefined = false, false
	var waiting, blocking []event.Backfill
	queue := slices.Clone(e.signals.Tables)
	for _, next := range e.signals.Backfill {
		switch id := next.Table; {
		case len(queue) >= 2*e.cfg.Threads+backfillBatch || b.failed[id]:
		case e.cfg.Current(id) == nil:
			b.undefined = true
		case b.snapshot.Select(id) != "" || !e.hasUsableKey(id) || e.cfg.Marks.checkSupported() != nil:
			blocking = append(blocking, next)
		default:
			queue = append(queue, &event.Incremental{ID: id, Signal: next.Signal(), Contract: next.Contract})
			continue
		}
		waiting = append(waiting, next)
	}
	switch queued := len(e.signals.Tables); {
	case len(queue) > queued:
		e.updateSignals(func(n *event.Signals) { n.Tables, n.Backfill = queue, waiting })
		if queued == 0 {
			e.notify(queue[0].Signal, event.Started, e.queuedTablesData())
		}
	case queued == 0 && len(blocking) > 0:
		e.scheduleBlockingBackfill(blocking[0])
	}
}

func (e *Stream) scheduleBlockingBackfill(b event.Backfill) {
	if err := e.cfg.Marks.checkSupported(); err != nil {
		e.log.Warn("streaming pauses to backfill a contract, because incremental snapshots are unavailable", zap.Stringer("table", b), zap.Error(err))
	} else {
		e.log.Warn("streaming pauses to backfill a table that has a select override or no usable key", zap.Stringer("table", b))
	}
	e.cancelBackfill(b)
	e.updateSignals(func(n *event.Signals) {
		n.Blocking = []*event.Blocking{{Signal: b.Signal(), Tables: []event.BlockingTable{{ID: b.Table}}, Contract: b.Contract}}
	})
}

func (e *Stream) hasUsableKey(id schema.ID) bool {
	_, err := snapshot.NewIncrement(e.cfg.Current(id), "", "")
	return err == nil
}

// needsDefinitions reports whether the stream must stop, so that the connector can read the
// definitions of waiting tables.
func (e *Stream) needsDefinitions() bool {
	b := e.cfg.Backfill
	return b != nil && b.undefined && (b.LoadAfter.IsZero() || e.hasReached(b.LoadAfter))
}

// reexamine makes the stream check the waiting tables again. b may be nil.
func (b *Backfill) reexamine() {
	if b != nil {
		b.unexamined, b.undefined = true, false
	}
}
