package incremental

import (
	"slices"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/schema"
)

// maxSuspended limits [event.Signals.Suspended], because a dropped table never leaves that list.
const maxSuspended = 64

// Suspender handles the snapshots that cannot finish, because their table is missing.
type Suspender struct {
	Logger *zap.Logger
	// LogOnly is set if a snapshot must not restart: the cluster cannot store
	// [event.Signals.Suspended], or the snapshot has a condition.
	LogOnly bool
}

// Suspend logs a warning, and returns signals with the snapshot added to the suspended ones. signals
// may be nil.
func (s Suspender) Suspend(signals *event.Signals, t event.Suspended) *event.Signals {
	var next event.Signals
	if signals != nil {
		next = *signals
	}
	s.Logger.Warn("the snapshot of a table is incomplete, because the table was dropped, renamed or excluded, or its definition is unknown",
		zap.Stringer("table", backfillFor(t)), zap.String("signal", truncateForLog(t.Signal)), zap.Bool("restarts_on_rename", !s.LogOnly))
	if s.LogOnly || slices.Contains(next.Suspended, t) {
		return signals
	}
	next.Suspended = append(slices.Clone(next.Suspended[max(0, len(next.Suspended)+1-maxSuspended):]), t)
	return &next
}

// WarnReplaced logs that a snapshot continues from its last key in a table that has taken the name id.
// It does not start over, because that table is usually the copy of an online schema change.
func (s Suspender) WarnReplaced(id schema.ID) {
	s.Logger.Warn("a table was replaced during its snapshot, which continues after the rows that it has read", zap.Stringer("table", id),
		zap.String("fix", "unless the new table is a copy of the old one, run cdcd verify --repair"))
}

// backfillFor returns the backfill that t performs if t has the signal ID of a backfill.
func backfillFor(t event.Suspended) event.Backfill {
	return event.Backfill{Table: t.ID, Contract: t.Contract}
}

func (e *Stream) suspend(t event.Suspended, logOnly bool) {
	e.signals, e.dirty = Suspender{e.log, logOnly || e.cfg.SuspendLogOnly}.Suspend(e.signals, t), true
}

// recordChanges adds the changes of d to those of the open transaction. Without a statement, the stream
// has recovered the definition of an existing table. That counts as a rename from an unknown name,
// because the table's earlier rows are not streamed.
func (e *Stream) recordChanges(d event.DDL) {
	for _, ch := range d.Changes {
		if ch.Kind == schema.Created && d.Text == "" {
			ch.Kind = schema.Renamed
		}
		e.changes = append(e.changes, ch)
	}
}

// followNames updates the snapshots after a committed statement has created, dropped or renamed tables.
func (e *Stream) followNames() {
	changes := e.changes
	e.changes = nil
	if len(changes) == 0 {
		e.backfillRenamed() // the tracker reports no change for a table without a definition
		return
	}
	vacated, origins := map[schema.ID]bool{}, map[schema.ID]schema.ID{}
	for _, ch := range changes {
		switch ch.Kind {
		case schema.Created: // the stream publishes all of its rows
			e.removeSuspended(func(id schema.ID) bool { return id == ch.ID })
		case schema.Dropped:
			vacated[ch.ID] = true
		case schema.Renamed:
			origin, chained := origins[ch.Previous]
			if !chained {
				origin = ch.Previous
			}
			vacated[ch.Previous], origins[ch.ID] = true, origin
		case schema.Altered, schema.Truncated, schema.DatabaseChanged, schema.SequenceChanged, schema.Lost:
		}
	}
	e.suspendBackfills(vacated, origins)
	e.backfillRenamed()
	for _, ch := range changes {
		// A snapshot continues if one statement replaces its table, so only unused names matter.
		if ch.Kind == schema.Renamed && !vacated[ch.ID] && e.cfg.Capture(ch.ID) {
			e.restartUnderName(ch.ID)
			e.followRename(origins[ch.ID], ch.ID)
		}
		if ch.Kind == schema.Renamed && e.cfg.Current(ch.ID) != nil && e.isPartlyRead(ch.ID) {
			Suspender{Logger: e.log}.WarnReplaced(ch.ID)
		}
	}
}

// isPartlyRead reports whether an incremental or blocking snapshot has published some rows of a table.
func (e *Stream) isPartlyRead(id schema.ID) bool {
	if request := e.signals.NextBlocking(); request != nil && request.Progress.PartlyRead(id) {
		return true
	}
	return slices.ContainsFunc(e.signals.Tables, func(t *event.Incremental) bool { return t.ID == id && t.After != nil })
}

// suspendBackfills suspends the backfills whose names a statement has left unused. origins maps the
// new names of renamed tables to their old ones.
func (e *Stream) suspendBackfills(vacated map[schema.ID]bool, origins map[schema.ID]schema.ID) {
	if len(vacated) == 0 {
		return
	}
	for _, b := range e.signals.Backfilling() {
		if !vacated[b.Table] || e.cfg.Current(b.Table) != nil {
			continue
		}
		sameTopic := false // a contract follows its table to another of its names
		for to, from := range origins {
			sameTopic = sameTopic || from == b.Table && b.Contract != "" && e.cfg.Backfill.Selects(event.Backfill{Table: to, Contract: b.Contract})
		}
		if !sameTopic {
			e.suspend(event.Suspended{ID: b.Table, Signal: b.Signal(), Contract: b.Contract}, false)
		}
	}
}

// restartUnderName restarts the queued and suspended snapshots of a name that a table has taken.
func (e *Stream) restartUnderName(id schema.ID) {
	if slices.ContainsFunc(e.signals.Tables, func(t *event.Incremental) bool { return t.ID == id }) {
		e.restartTable(id)
	}
	for _, t := range e.signals.Suspended {
		if t.ID == id {
			e.requeue(t)
		}
	}
	e.removeSuspended(func(other schema.ID) bool { return other == id })
}

// followRename extends the unfinished initial or incremental snapshot of a renamed table to its new
// name. Backfills follow in backfillRenamed.
func (e *Stream) followRename(from, to schema.ID) {
	if e.cfg.Current(from) != nil {
		return // another table has replaced it, and its snapshot continues
	}
	initial := event.Suspended{ID: from, Signal: event.InitialSignal, Blocking: true}
	if (slices.Contains(e.signals.Suspended, initial) || e.isQueued(initial)) && e.cfg.InInitial(to) {
		initial.ID = to
		e.requeue(initial)
	}
	for _, t := range e.signals.Tables {
		if _, isBackfill := t.Backfills(); t.ID == from && t.Filter == "" && !isBackfill {
			e.requeue(event.Suspended{ID: to, Signal: t.Signal, Surrogate: t.Surrogate})
		}
	}
}

// isQueued reports whether a queue contains the snapshot t.
func (e *Stream) isQueued(t event.Suspended) bool {
	switch b := backfillFor(t); {
	case t.Signal == b.Signal():
		return slices.Contains(e.signals.Backfilling(), b)
	case t.Blocking:
		return slices.ContainsFunc(e.signals.Blocking, func(b *event.Blocking) bool { return b.Signal == t.Signal && b.Needs(t.ID) })
	}
	return slices.ContainsFunc(e.signals.Tables, func(q *event.Incremental) bool { return q.ID == t.ID && q.Signal == t.Signal })
}

// requeue queues the snapshot t, unless it is queued already.
func (e *Stream) requeue(t event.Suspended) {
	switch b := backfillFor(t); {
	case e.isQueued(t), t.Signal == b.Signal() && !e.cfg.Backfill.Selects(b):
		return
	case t.Signal == b.Signal():
		e.requestBackfill(b)
	case t.Blocking:
		request := &event.Blocking{Signal: t.Signal, Tables: []event.BlockingTable{{ID: t.ID}}}
		e.updateSignals(func(n *event.Signals) { n.Blocking = append(slices.Clone(n.Blocking), request) })
	default:
		table := &event.Incremental{ID: t.ID, Signal: t.Signal, Surrogate: t.Surrogate}
		e.updateSignals(func(n *event.Signals) { n.Tables = append(slices.Clone(n.Tables), table) })
		if len(e.signals.Tables) == 1 {
			e.notify(t.Signal, event.Started, e.queuedTablesData())
		}
	}
	e.log.Info("restarting an unfinished snapshot after a rename", zap.Stringer("table", backfillFor(t)), zap.String("signal", truncateForLog(t.Signal)))
}

// removeSuspended discards the suspended snapshots of the matching tables.
func (e *Stream) removeSuspended(match func(schema.ID) bool) {
	rest := slices.DeleteFunc(slices.Clone(e.signals.Suspended), func(t event.Suspended) bool { return match(t.ID) })
	if len(rest) < len(e.signals.Suspended) {
		e.updateSignals(func(n *event.Signals) { n.Suspended = rest })
	}
}
