package incremental

import (
	"slices"

	"cdcd/connector/internal/jobs"
	"cdcd/event"
	"cdcd/schema"
)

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
			e.queue.Cancel(jobs.Recreated, func(j jobs.Job) bool { return j.Phase == jobs.Suspended && j.Table == ch.ID })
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
		if ch.Kind != schema.Renamed {
			continue
		}
		// A snapshot continues if one statement replaces its table, so only unused names matter.
		if !vacated[ch.ID] && e.cfg.Capture(ch.ID) {
			e.restartUnderName(ch.ID, origins[ch.ID])
		}
		if e.cfg.Current(ch.ID) != nil && e.queue.Contains(func(j jobs.Job) bool { return j.Table == ch.ID && j.Phase == jobs.Running }) {
			e.queue.WarnReplaced(ch.ID)
		}
	}
}

// restartUnderName restarts the snapshots of a name that a table has taken, and those of the table's
// previous name. Backfills follow the table in backfillRenamed.
func (e *Stream) restartUnderName(id, previous schema.ID) {
	defer e.notifyStarted(len(e.signals.Tables))
	if slices.ContainsFunc(e.signals.Tables, func(t *event.Incremental) bool { return t.ID == id }) {
		e.restartTable(id)
	}
	e.queue.Resume(id)
	if e.cfg.Current(previous) == nil { // otherwise another table has replaced it, and its snapshot continues
		e.queue.FollowRename(previous, id, e.cfg.InInitial(id))
	}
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
			renamesSource := from == b.Table && b.Contract != ""
			sameTopic = sameTopic || (renamesSource && e.cfg.Backfill.Selects(event.Backfill{Table: to, Contract: b.Contract}))
		}
		if !sameTopic {
			e.queue.Suspend(jobs.OfBackfill(b), true)
		}
	}
}
