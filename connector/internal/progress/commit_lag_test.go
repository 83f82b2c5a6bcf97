package progress

import (
	"testing"
	"time"

	"cdcd/event"
)

// TestCommitLag_Memory: changes that wait for long take a place for each step of time,
// not for each transaction, and none once they are committed.
func TestCommitLag_Memory(t *testing.T) {
	var l CommitLag
	var s event.State
	micros := time.Now().UnixMicro()
	for i := range int64(10_000) {
		l.RecordChange(micros + i*1000)
		s.Boundary = l.NextBoundary()
	}
	if n := len(l.entries); n != 100 {
		t.Errorf("10 s of changes take %d places, want 100", n)
	}
	l.RecordCommit(s)
	if len(l.entries) != 0 {
		t.Errorf("%d places are left", len(l.entries))
	}
	allocs := testing.AllocsPerRun(1000, func() {
		micros += time.Second.Microseconds()
		l.RecordChange(micros)
		l.RecordChange(micros)
		s.Boundary = l.NextBoundary()
		l.RecordCommit(s)
	})
	if allocs != 0 {
		t.Errorf("%v allocations a transaction", allocs)
	}
}
