package stall

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"
)

// Limit is the time without progress after which an activity has stalled.
const Limit = time.Minute

// Set holds the pending tasks of one connector. The zero value is ready to use. A Set and its tasks are
// safe for concurrent use.
type Set struct {
	mu      sync.Mutex
	pending map[*Task]struct{}
}

type scope struct {
	set      *Set
	activity Activity
	subject  string
	depth    int // the number of enclosing calls of Inside
}

type scopeKey struct{}

// With returns a context whose tasks belong to s.
func With(ctx context.Context, s *Set) context.Context {
	return context.WithValue(ctx, scopeKey{}, scope{set: s})
}

// Task is the progress of one activity. It ends with its context. The methods accept a nil Task.
type Task struct {
	scope
	ended <-chan struct{}

	// Set.mu guards these fields.
	since        time.Time // zero unless the task is pending
	failure      error
	reason       error
	waitingSince time.Time
}

// New returns a task that is not pending yet. subject may be "".
func New(ctx context.Context, a Activity, subject string) *Task {
	s, ok := ctx.Value(scopeKey{}).(scope)
	if !ok {
		return nil
	}
	return &Task{scope: scope{set: s.set, activity: a, subject: subject}, ended: ctx.Done()}
}

// Inside returns a context in which [NewStep] explains the waits of t.
func (t *Task) Inside(ctx context.Context) context.Context {
	if t == nil {
		return ctx
	}
	inner := t.scope
	inner.depth++
	return context.WithValue(ctx, scopeKey{}, inner)
}

// NewStep returns a task for a request that several activities and commands share. It is nil unless ctx
// comes from [Task.Inside].
func NewStep(ctx context.Context) *Task {
	s, _ := ctx.Value(scopeKey{}).(scope)
	if s.depth == 0 {
		return nil
	}
	return &Task{scope: s, ended: ctx.Done()}
}

// Wait records the start of an attempt. reason describes it in case it does not end.
func (t *Task) Wait(reason error) {
	t.update(func(now time.Time) { t.reason, t.waitingSince = reason, now })
}

// Advance records progress, and the start of the next wait.
func (t *Task) Advance(reason error) {
	t.update(func(now time.Time) { t.since, t.failure, t.reason, t.waitingSince = now, nil, reason, now })
}

// Report records the result of an attempt. After a success, the task is no longer pending.
func (t *Task) Report(err error) {
	if err == nil {
		t.Done()
		return
	}
	t.update(func(time.Time) { t.failure, t.reason = err, nil })
}

// Done records that the task has succeeded, or is no longer needed.
func (t *Task) Done() {
	if t == nil {
		return
	}
	t.set.mu.Lock()
	defer t.set.mu.Unlock()
	t.since, t.failure, t.reason = time.Time{}, nil, nil
	delete(t.set.pending, t)
}

func (t *Task) update(change func(now time.Time)) {
	if t == nil {
		return
	}
	s, now := t.set, time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if t.since.IsZero() {
		s.dropEnded()
		if s.pending == nil {
			s.pending = map[*Task]struct{}{}
		}
		t.since, s.pending[t] = now, struct{}{}
	}
	change(now)
}

func (s *Set) dropEnded() {
	for t := range s.pending {
		select {
		case <-t.ended:
			delete(s.pending, t)
		default:
		}
	}
}

// describe prefers the last failure, unless the next attempt has stalled by itself.
func (t *Task) describe(now time.Time) Stall {
	s := Stall{Activity: t.activity, Subject: t.subject, Since: t.since, Cause: t.reason}
	if t.failure != nil && (t.reason == nil || now.Sub(t.waitingSince) < Limit) {
		s.Cause, s.Failed = t.failure, true
	}
	return s
}

// List returns at most one stall for each activity, sorted by activity. Of the tasks that have been pending
// for most of that time, a failed one explains it, or else the innermost.
func (s *Set) List(now time.Time) (stalls []Stall) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropEnded()
	if len(s.pending) == 0 {
		return nil
	}
	oldest := map[Activity]time.Time{}
	tasks := slices.DeleteFunc(slices.Collect(maps.Keys(s.pending)), func(t *Task) bool { return now.Sub(t.since) < Limit/2 })
	for _, t := range tasks {
		if since, ok := oldest[t.activity]; !ok || t.since.Before(since) {
			oldest[t.activity] = t.since
		}
	}
	rank := func(t *Task) int {
		if t.describe(now).Failed {
			return -1
		}
		return 0
	}
	slices.SortFunc(tasks, func(a, b *Task) int {
		return cmp.Or(cmp.Compare(a.activity, b.activity), rank(a)-rank(b), b.depth-a.depth, a.since.Compare(b.since), cmp.Compare(a.subject, b.subject))
	})
	for _, t := range slices.CompactFunc(tasks, func(a, b *Task) bool { return a.activity == b.activity }) {
		if now.Sub(oldest[t.activity]) >= Limit {
			stall := t.describe(now)
			stall.Since = oldest[t.activity]
			stalls = append(stalls, stall)
		}
	}
	return stalls
}
