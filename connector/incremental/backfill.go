package incremental

import (
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// backfillBatch is the number of tables that a backfill queues in addition to those being read.
// It limits the size of notifications, which list the whole queue.
const backfillBatch = 16

// Backfill holds the part of cdcd.snapshot.new.tables that is not stored. It lasts for one
// session, and is nil if the property is off.
//
// A table waits in [event.Signals.Backfill] until the [Stream] moves it to the queue of
// incremental or blocking snapshots. It returns there if its snapshot fails.
type Backfill struct {
	// LoadAfter is the position that the stream must reach before it stops with [ErrBlocking]
	// for the missing definitions of waiting tables.
	LoadAfter event.Position

	filter   *config.Filter
	snapshot config.SnapshotConfig
	log      *zap.Logger

	failed     map[schema.ID]bool // waiting tables that are postponed; see Fail
	renames    []schema.Rename    // the net renames of the statement being read; see NoteDDL
	undefined  bool               // a waiting table has no definition
	unexamined bool               // a waiting table may be ready for its snapshot
}

// NewBackfill returns a session's Backfill, or an error if the server cannot take incremental
// snapshots with this configuration.
func NewBackfill(cfg config.Config, server source.ServerInfo, log *zap.Logger) (*Backfill, error) {
	if !cfg.Snapshot.NewTables {
		return nil, nil //nolint:nilnil // the property is off
	}
	if err := newWatermarks(cfg, server).checkSupported(); err != nil {
		return nil, fmt.Errorf("cannot use cdcd.snapshot.new.tables: %w", err)
	}
	return &Backfill{filter: cfg.Filter, snapshot: cfg.Snapshot, log: log, failed: map[schema.ID]bool{}}, nil
}

// Selects reports whether a table may be backfilled. b may be nil.
func (b *Backfill) Selects(id schema.ID) bool {
	return b != nil && b.filter.Table(id) && b.snapshot.Table(id) && !b.filter.Signals(id)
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
		unfinished := slices.Contains(e.signals.Backfilling(), r.From)
		e.cancelBackfill(r.From)
		if b.Selects(r.To) && (unfinished || !e.cfg.Capture(r.From)) {
			e.cancelBackfill(r.To)
			e.log.Info("backfilling a renamed table", zap.Stringer("table", r.To), zap.Stringer("from", r.From))
			e.requestBackfill(r.To)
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

func (e *Stream) requestBackfill(id schema.ID) {
	e.signals, e.dirty, e.cfg.Backfill.unexamined = e.signals.WithBackfill(id), true, true
}

// cancelBackfill ends a table's waiting or incremental backfill.
func (e *Stream) cancelBackfill(id schema.ID) {
	for _, t := range e.signals.Tables {
		if t.ID == id && t.Signal == event.BackfillSignal {
			e.completeTable(t, t.Rows, "UNKNOWN_SCHEMA")
			e.cancelUnlisted()
		}
	}
	delete(e.cfg.Backfill.failed, id)
	if i := slices.Index(e.signals.Backfill, id); i >= 0 {
		e.updateSignals(func(n *event.Signals) { n.Backfill = slices.Delete(slices.Clone(n.Backfill), i, i+1) })
	}
}

// isBackfill reports whether a queued table belongs to a backfill.
func (e *Stream) isBackfill(t *event.Incremental) bool {
	return t.Signal == event.BackfillSignal && e.cfg.Backfill.Selects(t.ID)
}

// scheduleBackfill moves waiting tables to the queue of incremental snapshots. Tables without a
// usable key or with a select override follow in blocking snapshots, one at a time, so that
// streaming catches up between them.
func (e *Stream) scheduleBackfill() {
	b := e.cfg.Backfill
	if b == nil || !b.unexamined || e.signals.Paused || len(e.signals.Blocking) > 0 {
		return
	}
	b.unexamined, b.undefined = false, false
	var waiting, blocking []schema.ID
	queue := slices.Clone(e.signals.Tables)
	for _, id := range e.signals.Backfill {
		switch {
		case len(queue) >= 2*e.cfg.Threads+backfillBatch || b.failed[id]:
		case e.cfg.Current(id) == nil:
			b.undefined = true
		case b.snapshot.Select(id) != "" || !e.hasUsableKey(id):
			blocking = append(blocking, id)
		default:
			queue = append(queue, &event.Incremental{ID: id, Signal: event.BackfillSignal})
			continue
		}
		waiting = append(waiting, id)
	}
	switch queued := len(e.signals.Tables); {
	case len(queue) > queued:
		e.updateSignals(func(n *event.Signals) { n.Tables, n.Backfill = queue, waiting })
		if queued == 0 {
			e.notify(event.BackfillSignal, event.Started, e.queuedTablesData())
		}
	case queued == 0 && len(blocking) > 0:
		e.scheduleBlockingBackfill(blocking[0])
	}
}

func (e *Stream) scheduleBlockingBackfill(id schema.ID) {
	e.log.Warn("streaming pauses to backfill a table that has a select override or no usable key", zap.Stringer("table", id))
	e.cancelBackfill(id)
	e.updateSignals(func(n *event.Signals) {
		n.Blocking = []*event.Blocking{{Signal: event.BackfillSignal, Tables: []event.BlockingTable{{ID: id}}}}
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
	return b != nil && b.undefined && (b.LoadAfter.IsZero() || binlog.Reached(e.filePos.File, e.filePos.Offset, b.LoadAfter))
}

// reexamine makes the stream check the waiting tables again. b may be nil.
func (b *Backfill) reexamine() {
	if b != nil {
		b.unexamined, b.undefined = true, false
	}
}
