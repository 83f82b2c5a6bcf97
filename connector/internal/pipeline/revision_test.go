package pipeline

import (
	"slices"
	"testing"

	"cdcd/event"
)

// TestRevisions_Next: copied rows lie between the changes around them. Without Kafka
// transactions they leave the revisions of changes alone, since a replay has them elsewhere.
func TestRevisions_Next(t *testing.T) {
	change := func(micros int64) *event.Rows { return &event.Rows{Op: event.Update, Meta: event.Meta{Micros: micros}} }
	copied := func(s event.Snapshot) *event.Rows {
		return &event.Rows{Op: event.Read, Meta: event.Meta{Micros: 9999, Snapshot: s}}
	}
	f := func(r revisions, want ...int64) {
		t.Helper()
		var got []int64
		for _, rows := range []*event.Rows{copied(event.AnyRow), change(100), change(100), copied(event.IncrementalRead), change(50), change(200)} {
			got = append(got, r.next(rows, 3))
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
	f(revisions{Revisions: Revisions{Counted: true}, last: 10}, 11, 100, 104, 107, 108, 200)
	f(revisions{Revisions: Revisions{Counted: true}, last: 10, atomic: true}, 11, 100, 104, 108, 109, 200)
	f(revisions{}, 0, 0, 0, 0, 0, 0)
}
