package activity

import (
	"slices"
	"sync"
	"time"

	"cdcd/internal/health/status"
)

// Recorder holds the activity of one connector. The methods are safe for concurrent use.
type Recorder struct {
	since time.Time

	mu      sync.Mutex // guards the fields below
	tables  tableCounters
	changes []status.SchemaChange // newest first
	errors  []status.RecentError  // newest first
	stalls  [2]stall              // indexed by Side
}

// NewRecorder returns an empty Recorder.
func NewRecorder(now time.Time) *Recorder { return &Recorder{since: now} }

// Activity returns a copy of the recorded data. It omits snapshots, contracts and the node's name.
func (r *Recorder) Activity(now time.Time) status.Activity {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i := range r.stalls {
		r.recordStallLocked(&r.stalls[i], now)
	}
	return status.Activity{Since: r.since, Tables: r.tables.list(), SchemaChanges: slices.Clone(r.changes), Errors: slices.Clone(r.errors)}
}

// prepend inserts item at the front of list, and drops the last item if the list is full.
func prepend[T any](list []T, item T, limit int) []T {
	return slices.Insert(list[:min(len(list), limit-1)], 0, item)
}
