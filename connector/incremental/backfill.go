package incremental

import (
	"slices"
	"sync/atomic"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/jobs"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/internal/problem"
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

	failed     map[schema.ID]*backfillFailure
	hasFailed  atomic.Bool             // failed may have entries
	renames    []schema.Rename         // the net renames of the statement being read; see NoteDDL
	withheld   map[event.Backfill]bool // see Withhold
	undefined  bool                    // a waiting table has no definition
	unexamined bool                    // a waiting table may be ready for its snapshot
}

// NewBackfill returns a session's Backfill. It fails if cdcd.snapshot.new.tables is set and the
// server cannot take incremental snapshots with this configuration.
func NewBackfill(cfg config.Config, server source.ServerInfo, log *zap.Logger) (*Backfill, error) {
	if !cfg.Snapshot.NewTables && len(cfg.Format.Contracts) == 0 {
		return nil, nil //nolint:nilnil // nothing requests a backfill
	}
	if err := newWatermarks(cfg, server).checkSupported(); err != nil && cfg.Snapshot.NewTables {
		return nil, problem.Errorf("snapshot.new-tables", "cannot use cdcd.snapshot.new.tables: %w", err)
	}
	return &Backfill{filter: cfg.Filter, snapshot: cfg.Snapshot, contracts: cfg.Format.Contracts, log: log, failed: map[schema.ID]*backfillFailure{}}, nil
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

// Fail postpones a table until the next session, or until DDL changes it. A missing privilege is retried sooner.
func (b *Backfill) Fail(id schema.ID, err error) {
	if b.failed[id] == nil {
		b.failed[id] = &backfillFailure{}
	}
	b.failed[id].postpone(err)
	b.hasFailed.Store(true)
	b.log.Error("cannot backfill a table; fix the cause, and restart the connector unless it was a missing privilege", zap.Stringer("table", id), zap.Error(err))
}

// Failed reports whether Fail has postponed a table. b may be nil.
func (b *Backfill) Failed(id schema.ID) bool {
	return b != nil && b.failed[id] != nil && b.failed[id].postponed
}

// NoteDDL records the renames of a statement that the tracker is about to apply. It collapses
// chains of renames. It omits a table that replaces another one, as in an online schema change.
func (b *Backfill) NoteDDL(tracker *schema.Tracker, d schema.DDL) {
	b.renames, b.withheld = nil, map[event.Backfill]bool{}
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
		isOldCopy := replaced[r.From] && b.filter.Table(r.From)
		return replaced[r.To] || isOldCopy
	})
}

// StartsByRename reports whether the statement of NoteDDL starts a backfill. b may be nil.
func (b *Backfill) StartsByRename(next event.Backfill) bool {
	return b.Selects(next) && slices.ContainsFunc(b.renames, func(r schema.Rename) bool {
		return r.To == next.Table && !b.wasPublished(event.Backfill{Table: r.From, Contract: next.Contract})
	})
}

// Withhold prevents the statement of NoteDDL from starting the backfill of a change topic that already has
// the table's rows. If their keys change, it does not restart an unfinished one either. b may be nil.
func (b *Backfill) Withhold(id schema.ID, rekeyed bool) {
	if b != nil {
		b.withheld[event.Backfill{Table: id}] = rekeyed
	}
}

// wasPublished reports whether a table's topic has the records that the table would get under its new name.
func (b *Backfill) wasPublished(old event.Backfill) bool { return old.Contract != "" && b.Selects(old) }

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
			e.interruptBackfill(old)
			e.queue.Cancel(jobs.Renamed, func(j jobs.Job) bool { return j == jobs.OfBackfill(old) })
		}
		for _, next := range b.allowedBackfills(r.To) {
			old := event.Backfill{Table: r.From, Contract: next.Contract}
			rekeyed, withheld := b.withheld[next]
			if (!b.wasPublished(old) && !withheld) || (slices.Contains(unfinished, old) && !rekeyed) {
				e.log.Info("backfilling a renamed table", zap.Stringer("table", next), zap.Stringer("from", r.From))
				e.restartBackfill(next)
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
		b.forget(ch.ID)
	}
}

// restartBackfill makes a backfill wait, and ends its incremental snapshot if it has one.
func (e *Stream) restartBackfill(b event.Backfill) {
	e.interruptBackfill(b)
	e.queue.AddBackfills(b)
	e.cfg.Backfill.unexamined = true
}

// interruptBackfill returns a backfill from the incremental snapshots to the waiting ones.
func (e *Stream) interruptBackfill(b event.Backfill) {
	for _, t := range e.signals.Tables {
		if queued, ok := t.Backfills(); ok && queued == b {
			e.completeTable(t, t.Rows, "UNKNOWN_SCHEMA")
			e.cancelUnlisted()
		}
	}
	e.cfg.Backfill.forget(b.Table)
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
	var chunked, blocking []event.Backfill
	queued, unsupported := len(e.signals.Tables), e.cfg.Marks.checkSupported()
	for _, next := range e.signals.Backfill {
		switch id := next.Table; {
		case queued+len(chunked) >= 2*e.cfg.Threads+backfillBatch, b.Failed(id):
		case e.cfg.Current(id) == nil:
			b.undefined = true
		case b.snapshot.Select(id) != "", !e.hasUsableKey(id), unsupported != nil:
			blocking = append(blocking, next)
		default:
			chunked = append(chunked, next)
		}
	}
	switch {
	case len(chunked) > 0:
		e.queue.Schedule(jobs.Chunks, chunked...)
		e.notifyStarted(queued)
	case queued > 0 || len(blocking) == 0:
	case unsupported != nil:
		e.log.Warn("streaming pauses to backfill a contract, because incremental snapshots are unavailable", zap.Stringer("table", blocking[0]), zap.Error(unsupported))
		e.queue.Schedule(jobs.View, blocking[0])
	default:
		e.log.Warn("streaming pauses to backfill a table that has a select override or no usable key", zap.Stringer("table", blocking[0]))
		e.queue.Schedule(jobs.View, blocking[0])
	}
}

func (e *Stream) hasUsableKey(id schema.ID) bool {
	_, err := snapshot.NewIncrement(e.cfg.Current(id), "", "")
	return err == nil
}

// needsDefinitions reports whether the stream must stop, so that the connector can read the
// definitions of waiting tables.
func (e *Stream) needsDefinitions() bool {
	b := e.cfg.Backfill
	return b != nil && b.undefined && (b.LoadAfter.IsZero() || e.cursor.hasReached(b.LoadAfter))
}

// reexamine makes the stream check the waiting tables again. b may be nil.
func (b *Backfill) reexamine() {
	if b != nil {
		b.unexamined, b.undefined = true, false
	}
}

// RequestBackfill starts or restarts the backfills that the configuration allows for a table, and
// reports whether they cover all its outputs. The request is part of the stream's next commit. Only
// the stream's source may call it, from Next.
func (b *Inbox) RequestBackfill(id schema.ID) bool {
	h := b.handler.Load()
	if h == nil || h.stream.cfg.Backfill == nil {
		return false
	}
	e, rules := h.stream, h.stream.cfg.Backfill
	allowed := rules.allowedBackfills(id)
	for _, backfill := range allowed {
		i := slices.IndexFunc(e.signals.Tables, func(t *event.Incremental) bool {
			queued, ok := t.Backfills()
			return ok && queued == backfill
		})
		if i < 0 || e.signals.Tables[i].After != nil { // otherwise it has not published a row yet
			e.restartBackfill(backfill)
		}
	}
	outputs := 0
	if rules.filter.HasChangeTopic(id) {
		outputs++
	}
	for _, c := range rules.contracts {
		if publish.SourceOf(c, id) != nil {
			outputs++
		}
	}
	return len(allowed) == outputs
}
