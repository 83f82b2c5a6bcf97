package incremental

import (
	"context"
	"maps"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/source"
)

// The reasons why a chunk waits.
var (
	errAwaitsStream     = problem.New("snapshot.awaits-stream", "its rows wait until the stream has read the changes that preceded them")
	errAwaitsDefinition = problem.New("snapshot.awaits-stream", "its rows wait until the stream reaches a definition that fits the table's contracts")
)

// chunkTask returns the task that spans the attempts at a table's current chunk.
func (e *Stream) chunkTask(t *event.Incremental) *stall.Task {
	task, ok := e.chunkTasks[t.ID]
	if !ok {
		activity := stall.Snapshot
		if _, backfills := t.Backfills(); backfills {
			activity = stall.Backfill
		}
		task = e.newTask(activity, t.ID.String())
		e.chunkTasks[t.ID] = task
	}
	return task
}

// endChunkTasks ends the tasks of the tables that are paused, finished or no longer first in the queue.
func (e *Stream) endChunkTasks() {
	if len(e.chunkTasks) == 0 {
		return
	}
	active := e.signals.Tables[:min(e.cfg.Threads, len(e.signals.Tables))]
	maps.DeleteFunc(e.chunkTasks, func(id schema.ID, task *stall.Task) bool {
		ended := e.signals.Paused || !slices.ContainsFunc(active, func(t *event.Incremental) bool { return t.ID == id })
		if ended {
			task.Done()
		}
		return ended
	})
}

// backfillFailure describes a backfill that has published nothing since it failed.
type backfillFailure struct {
	err       error
	count     int
	postponed bool
	retryAt   time.Time // zero if only DDL or an edit can end the cause
	task      *stall.Task
}

// reviewInterval is how often a stream inspects its failed backfills.
const reviewInterval = 5 * time.Second

// postpone records a failure. An operator can grant a privilege at any time, so that cause is retried.
func (f *backfillFailure) postpone(err error) {
	f.err, f.count, f.postponed, f.retryAt = err, f.count+1, true, time.Time{}
	if source.IsDenied(err) {
		backoff := retry.Backoff{Min: 15 * time.Second, Max: 10 * time.Minute}
		f.retryAt = time.Now().Add(backoff.Delay(f.count))
	}
}

// forget discards a table's failure. b may be nil.
func (b *Backfill) forget(id schema.ID) {
	if b != nil && b.failed[id] != nil {
		b.failed[id].task.Done()
		delete(b.failed, id)
	}
}

// watchBackfills makes the stream review its failed backfills until ctx ends. Their tasks end with session.
func (e *Stream) watchBackfills(ctx, session context.Context) {
	for b := e.cfg.Backfill; b != nil && retry.Sleep(ctx, reviewInterval) == nil; {
		if b.hasFailed.Load() {
			e.postTask(ctx, func() { e.reviewBackfills(session) })
		}
	}
}

// reviewBackfills reports the failed backfills, and retries those that are due.
func (e *Stream) reviewBackfills(session context.Context) {
	b, unfinished := e.cfg.Backfill, map[schema.ID]bool{}
	for _, backfill := range e.signals.Backfilling() {
		unfinished[backfill.Table] = true
	}
	for _, id := range slices.Collect(maps.Keys(b.failed)) {
		f := b.failed[id]
		if !unfinished[id] {
			b.forget(id)
			continue
		}
		if f.task == nil {
			f.task = stall.New(session, stall.Backfill, id.String())
		}
		f.task.Report(f.err)
		if f.postponed && !f.retryAt.IsZero() && time.Now().After(f.retryAt) {
			f.postponed = false
			b.reexamine()
		}
	}
	b.hasFailed.Store(len(b.failed) > 0)
}
