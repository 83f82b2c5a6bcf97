package jobs

import (
	"cmp"
	"slices"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// Queue changes the jobs of one connector state. Call [Queue.In] first. UpdateView and AdvanceView
// need none of its fields.
type Queue struct {
	Log        *zap.Logger
	Marks      *mark.Recorder            // may be nil
	Allows     func(event.Backfill) bool // reports whether the configuration has a backfill
	CanSuspend bool                      // the cluster can store [event.Signals.Suspended]

	state **event.Signals
}

// In returns the queue in *state, which may be nil. Signals are immutable, so each change replaces *state.
func (q Queue) In(state **event.Signals) Queue {
	q.state = state
	return q
}

// update replaces the state with a copy that f has changed. f must not modify the lists in place.
func (q Queue) update(f func(*event.Signals)) {
	next := *cmp.Or(*q.state, &event.Signals{})
	f(&next)
	next.Paused = next.Paused && len(next.Tables) > 0
	*q.state = &next
}

// Contains reports whether a job matches.
func (q Queue) Contains(match func(Job) bool) bool { return find(*q.state, match) }

// Add appends jobs that have the same method. Those of a view form one request.
func (q Queue) Add(jobs ...Job) {
	if len(jobs) == 0 {
		return
	}
	switch first := jobs[0]; first.Method {
	case Undecided:
		for _, j := range jobs {
			q.AddBackfills(j.Output())
		}
	case Chunks:
		tables := make([]*event.Incremental, len(jobs))
		for i, j := range jobs {
			tables[i] = &event.Incremental{ID: j.Table, Signal: j.Signal, Filter: j.Condition, Surrogate: j.Surrogate, Contract: j.Contract}
		}
		q.update(func(s *event.Signals) { s.Tables = slices.Concat(s.Tables, tables) })
	case View:
		after := cmp.Or(first.After, &event.Txn{})
		request := &event.Blocking{Signal: first.Signal, Contract: first.Contract, GTID: after.GTID, Thread: after.Thread}
		for _, j := range jobs {
			request.Tables = append(request.Tables, event.BlockingTable{ID: j.Table, Select: j.Condition})
		}
		q.update(func(s *event.Signals) { s.Blocking = append(slices.Clip(s.Blocking), request) })
	}
}

// AddBackfills makes backfills wait, unless they already do.
func (q Queue) AddBackfills(backfills ...event.Backfill) {
	*q.state = (*q.state).WithBackfill(backfills...)
}

// Schedule queues waiting backfills. A view takes only one.
func (q Queue) Schedule(method Method, backfills ...event.Backfill) {
	scheduled := q.remove(func(j Job) bool { return j.Phase == Waiting && slices.Contains(backfills, j.Output()) })
	for i := range scheduled {
		scheduled[i].Method = method
	}
	q.Add(scheduled...)
}

// RestartBackfills is like AddBackfills, but also discards their progress.
func (q Queue) RestartBackfills(backfills ...event.Backfill) {
	restarts := map[event.Backfill]bool{}
	for _, b := range backfills {
		restarts[b] = true
	}
	q.remove(func(j Job) bool { return j.IsPendingBackfill() && restarts[j.Output()] })
	q.AddBackfills(backfills...)
}

// RestartChunks makes the matching incremental snapshots start again from their first rows.
func (q Queue) RestartChunks(match func(Job) bool) {
	if *q.state == nil {
		return
	}
	q.update(func(s *event.Signals) {
		s.Tables = slices.Clone(s.Tables)
		for i, t := range s.Tables {
			if match(OfChunks(t)) {
				t = new(*t)
				t.After, t.Max, t.Rows, t.Expected = nil, nil, 0, 0
				s.Tables[i] = t
			}
		}
	})
}

// AdvanceChunks replaces the progress of an incremental snapshot.
func (q Queue) AdvanceChunks(t, next *event.Incremental) {
	q.update(func(s *event.Signals) {
		s.Tables = slices.Clone(s.Tables)
		s.Tables[slices.Index(s.Tables, t)] = next
	})
}

// EndChunks ends an incremental snapshot with one of Debezium's statuses, and reports whether that
// is a success. A failed backfill waits again.
func (q Queue) EndChunks(t *event.Incremental, status string, rows int64) (succeeded bool) {
	q.update(func(s *event.Signals) {
		if len(s.Tables) > 0 && s.Tables[0] == t { // the usual case; avoids copying a long queue
			s.Tables = s.Tables[1:]
		} else {
			s.Tables = without(s.Tables, func(other *event.Incremental) bool { return other == t })
		}
	})
	q.Log.Info("incremental snapshot of a table finished", zap.Stringer("table", OfChunks(t)), zap.String("status", status), zap.Int64("rows", rows))
	succeeded = status == "SUCCEEDED" || status == "EMPTY"
	j := OfChunks(t)
	if succeeded {
		q.recordCompletion(t.Signal, rows, t.ID)
	} else if q.Retries(j) {
		q.AddBackfills(j.Output())
	}
	return succeeded
}

// Retries reports whether a job waits again after a failure.
func (q Queue) Retries(j Job) bool { return j.Cause == Backfill && q.Allows(j.Output()) }

// UpdateView replaces the next blocking snapshot with a request and its progress, which may be nil.
func (q Queue) UpdateView(request event.Blocking, p *event.Progress) {
	request.Progress = p
	q.update(func(s *event.Signals) { s.Blocking = append([]*event.Blocking{&request}, s.Blocking[1:]...) })
}

// AdvanceView is like UpdateView, but ends the snapshot if its reader reports no remaining rows.
func (q Queue) AdvanceView(request event.Blocking, p *event.Progress) {
	if !p.IsComplete() {
		q.UpdateView(request, p)
		return
	}
	q.removeView()
	var tables []schema.ID
	for _, t := range request.Tables {
		tables = append(tables, t.ID)
	}
	q.recordCompletion(request.Signal, cmp.Or(p, &event.Progress{}).Rows, tables...)
}

// AbortView ends the next blocking snapshot, which has failed. It returns the backfill that waits again, if any.
func (q Queue) AbortView(cause error) (_ event.Backfill, waits bool) {
	request := (*q.state).NextBlocking()
	q.Log.Error("blocking snapshot aborted", zap.String("signal", request.Signal), zap.Error(cause))
	q.RecordFailure(request.Signal, cause.Error())
	q.Mark("a blocking snapshot was aborted", OfView(request)...)
	q.removeView()
	b, isBackfill := request.Backfills()
	if waits = isBackfill && q.Allows(b); waits {
		q.AddBackfills(b)
	}
	return b, waits
}

func (q Queue) removeView() { q.update(func(s *event.Signals) { s.Blocking = s.Blocking[1:] }) }

// Reason is the log message of a cancellation.
type Reason string

// The reasons for a cancellation.
const (
	Stopped      Reason = "an incremental snapshot was stopped"
	Reconfigured Reason = "backfill cancelled by the configuration or by a new initial snapshot"
	NoSuchTable  Reason = "backfill cancelled, because no table has that name"
	Renamed      Reason = "backfill cancelled under the old name of a renamed table"
	Recreated    Reason = "suspended snapshot cancelled, because its table was created again and the stream has all its rows"
	evicted      Reason = "suspended snapshot cancelled, because too many are suspended; it will not restart after a rename"
)

// Cancel removes, logs and returns the matching jobs. A view ends only if all its jobs match.
func (q Queue) Cancel(why Reason, match func(Job) bool, details ...zap.Field) []Job {
	const perLine = 100
	cancelled := q.remove(match)
	for part := range slices.Chunk(cancelled, perLine) {
		q.Log.With(details...).Info(string(why), zap.Int("count", len(cancelled)), zap.Stringers("tables", part))
	}
	for _, j := range cancelled {
		q.RecordFailure(j.Signal, "it was cancelled")
	}
	if why == Stopped || why == Reconfigured { // otherwise the table is gone, or Suspend has marked it
		q.Mark(string(why), cancelled...)
	}
	return cancelled
}

// remove returns the jobs that it has removed. The caller must add them again or report them.
func (q Queue) remove(match func(Job) bool) (removed []Job) {
	if !q.Contains(match) {
		return nil
	}
	takes := func(jobs ...Job) bool {
		if slices.ContainsFunc(jobs, func(j Job) bool { return !match(j) }) {
			return false
		}
		removed = append(removed, jobs...)
		return true
	}
	q.update(func(s *event.Signals) {
		s.Blocking = without(s.Blocking, func(b *event.Blocking) bool { return takes(OfView(b)...) })
		s.Tables = without(s.Tables, func(t *event.Incremental) bool { return takes(OfChunks(t)) })
		s.Backfill = without(s.Backfill, func(b event.Backfill) bool { return takes(OfBackfill(b)) })
		s.Suspended = without(s.Suspended, func(t event.Suspended) bool { return takes(ofSuspended(t)) })
	})
	return removed
}

func without[T any](list []T, match func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), match)
}
