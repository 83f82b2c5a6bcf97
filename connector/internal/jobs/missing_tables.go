package jobs

import (
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/schema"
)

// maxSuspended limits [event.Signals.Suspended], because a dropped table never leaves that list.
const maxSuspended = 64

// Suspend warns that a job cannot finish, because its table is missing. If the table is captured and
// the job has no condition, a suspended copy restarts when another table takes the name. The caller
// ends the original.
func (q Queue) Suspend(j Job, captured bool) {
	restarts := q.CanSuspend && captured && !j.IsConditional()
	q.Log.Warn("the snapshot of a table is incomplete, because the table was dropped, renamed or excluded, or its definition is unknown",
		zap.Stringer("table", j), zap.String("signal", TruncateForLog(j.Signal)), zap.Bool("restarts_on_rename", restarts))
	q.Mark("the table was dropped or renamed during its snapshot, or its definition was unknown", j)
	if !restarts {
		q.RecordFailure(j.Signal, explainMissing(j.Table))
	}
	entry := event.Suspended{ID: j.Table, Signal: j.Signal, Blocking: j.Method == View, Surrogate: j.Surrogate, Contract: j.Contract}
	if !restarts || (*q.state != nil && slices.Contains((*q.state).Suspended, entry)) {
		return
	}
	q.update(func(s *event.Signals) { s.Suspended = append(slices.Clip(s.Suspended), entry) })
	if all := (*q.state).Suspended; len(all) > maxSuspended {
		q.Cancel(evicted, func(other Job) bool { return other == ofSuspended(all[0]) })
	}
}

func explainMissing(id schema.ID) string {
	return "table " + id.String() + " was dropped, renamed or excluded, or its definition is unknown"
}

// Resume restarts the suspended jobs of a name that a table has taken.
func (q Queue) Resume(id schema.ID) {
	waits := func(j Job) bool { return j.Phase == Suspended && j.Table == id }
	q.Cancel(Reconfigured, func(j Job) bool { return waits(j) && j.Cause == Backfill && !q.Allows(j.Output()) })
	for _, j := range q.remove(waits) {
		q.restartRenamed(j)
	}
}

// FollowRename extends the unfinished initial or incremental snapshot of a table to its new name.
// inInitial is true if an initial snapshot would read a table of that name.
func (q Queue) FollowRename(from, to schema.ID, inInitial bool) {
	find(*q.state, func(j Job) bool {
		initial := j.Cause == Initial && j.Phase != Done && inInitial
		requested := j.Cause == Signal && j.Method == Chunks && j.Phase != Suspended
		if j.Table == from && !j.IsConditional() && (initial || requested) {
			j.Table = to
			q.restartRenamed(j)
		}
		return false
	})
}

func (q Queue) restartRenamed(j Job) {
	if q.AddOnce(j) {
		q.Log.Info("restarting an unfinished snapshot after a rename", zap.Stringer("table", j), zap.String("signal", TruncateForLog(j.Signal)))
	}
}

// AddOnce adds a job and returns true, unless the same request has yet to read its table.
func (q Queue) AddOnce(j Job) bool {
	pending := q.Contains(func(other Job) bool {
		if j.Cause == Backfill {
			return other.IsPendingBackfill() && other.Output() == j.Output()
		}
		sameRequest := other.Table == j.Table && other.Signal == j.Signal && other.Method == j.Method
		return sameRequest && (other.Phase == Queued || other.Phase == Running)
	})
	if !pending {
		q.Add(j)
	}
	return !pending
}

// SkipTables returns the progress of a view without the tables that have lost their outputs, and warns
// of the unfinished ones. It also forgets their views, because a later change topic must not miss the
// changes that only a contract's snapshot rows contain.
func (q Queue) SkipTables(p *event.Progress, signal string, keep func(schema.ID) bool) *event.Progress {
	skipped := map[schema.ID]bool{}
	for _, t := range p.Tables {
		if skipped[t.ID] = !keep(t.ID); skipped[t.ID] && !t.IsComplete() {
			q.Suspend(Job{Table: t.ID, Signal: signal}, false)
		}
	}
	return p.Restarted(skipped).Streamed(skipped)
}

// WarnReplaced logs that a snapshot continues from its last key in a table that has taken the name id.
// It does not start over, because that table is usually the copy of an online schema change.
func (q Queue) WarnReplaced(id schema.ID) {
	q.Log.Warn("a table was replaced during its snapshot, which continues after the rows that it has read", zap.Stringer("table", id),
		zap.String("fix", "unless the new table is a copy of the old one, run cdcd verify --repair"))
}

// maxLogBytes is how much of a log signal's message or id is logged.
const maxLogBytes = 4096

// TruncateForLog shortens text from a signal.
func TruncateForLog(s string) string { return truncate(s, maxLogBytes) }

func truncate(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "") + " (truncated)"
}
