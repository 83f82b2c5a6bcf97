package connector

import (
	"sync"
	"time"

	"cdcd/binlog"
	"cdcd/event"
)

const (
	// stableAfterCatchUp is how long a connector must run after it has caught up. The delay
	// covers input that is not in the binlog, such as signals from Kafka.
	stableAfterCatchUp = time.Second
	// stableAfterCommits is how long a connector must commit if it has not caught up.
	stableAfterCommits = 10 * time.Second
)

// stability decides whether a connector has shown that starting it does not crash the process.
//
// A row that crashed an earlier process lies before the point where the binlog ended when this
// one connected. A connector is therefore stable once it has committed every change up to that
// point. Behind a long backlog or in a snapshot, it is stable once it has committed for a while.
type stability struct {
	mu          sync.Mutex
	end         event.Position // the binlog's end when the session began
	reachedEnd  time.Time      // zero until the reader has reached end
	boundary    uint64         // the last transaction boundary read at reachedEnd
	firstCommit time.Time
	keptRows    int64 // result of finishedRows at the last commit that counted
	stable      bool
}

func (s *stability) beginSession(end event.Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end, s.reachedEnd = end, time.Time{}
}

// recordRead records that the reader is at file and offset, after the given boundary.
func (s *stability) recordRead(file string, offset, boundary uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reachedEnd.IsZero() && binlog.Reached(file, offset, s.end) {
		s.reachedEnd, s.boundary = time.Now(), boundary
	}
}

// recordCommit records a durable state. If a restart reads a partly read table again from its first
// row, progress within a table proves nothing, and the commit counts only if a table was finished.
func (s *stability) recordCommit(now time.Time, state event.State, restartsTables bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stable {
		return
	}
	if kept, running := finishedRows(state); restartsTables && running {
		if kept == s.keptRows {
			return
		}
		s.keptRows = kept
	}
	if s.firstCommit.IsZero() {
		s.firstCommit = now
	}
	s.stable = now.Sub(s.firstCommit) >= stableAfterCommits
}

// finishedRows returns the number of rows in the finished tables of an initial or blocking
// snapshot, and whether any snapshot is running.
func finishedRows(s event.State) (rows int64, running bool) {
	p := s.Snapshot
	if b := s.Signals.Asked(); b != nil && b.Progress != nil {
		p = b.Progress
	}
	if p == nil || p.Copied() {
		return 0, snapshotRequested(s.Signals)
	}
	rows = p.Rows
	for _, t := range p.Tables {
		rows -= t.Rows
	}
	return rows, true
}

// isStable returns whether the connector is stable. durable is its last committed state, and
// uncommitted is whether it has read changes after that.
func (s *stability) isStable(now time.Time, durable event.State, uncommitted bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	caughtUp := !s.reachedEnd.IsZero() && now.Sub(s.reachedEnd) >= stableAfterCatchUp &&
		(!uncommitted || durable.Boundary >= s.boundary) && !snapshotRequested(durable.Signals)
	s.stable = s.stable || caughtUp
	return s.stable
}

// snapshotRequested reports whether a signal's snapshot has rows left to read.
func snapshotRequested(s *event.Signals) bool {
	return s != nil && (len(s.Blocking) > 0 || len(s.Tables) > 0 && !s.Paused)
}
