package connector

import (
	"sync"
	"time"

	"cdcd/binlog"
	"cdcd/event"
)

const (
	// stableAfterCatchUp is how long a connector must run after reaching the end of the binlog
	// to count as stable. The delay allows for a crash caused by other input, such as signals
	// from Kafka.
	stableAfterCatchUp = time.Second
	// stableAfterCommits is how long a connector that is still behind in the binlog must keep
	// committing to count as stable.
	stableAfterCommits = 10 * time.Second
)

// stability decides whether a connector is stable, meaning that starting it does not crash the
// process.
//
// Any row that crashed an earlier process was already in the binlog when this session
// connected. A connector is therefore stable once it has committed every change logged before
// it connected. During a long backlog or a snapshot, it is stable once it has kept committing
// for stableAfterCommits.
type stability struct {
	mu          sync.Mutex
	end         event.Position // the binlog's end when the session began
	reachedEnd  time.Time      // when the reader reached the end position, or zero
	boundary    uint64         // State.Boundary at the time reachedEnd
	firstCommit time.Time
	keptRows    int64 // rows in finished snapshot tables, as last committed
	stable      bool
}

func (s *stability) beginSession(end event.Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end, s.reachedEnd = end, time.Time{}
}

// recordRead is called with the binlog reader's position and the sequence number of the last
// transaction end. It records when the reader first reaches s.end.
func (s *stability) recordRead(file string, offset, boundary uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reachedEnd.IsZero() && binlog.Reached(file, offset, s.end) {
		s.reachedEnd, s.boundary = time.Now(), boundary
	}
}

// recordCommit marks the connector as stable once it has kept committing for
// stableAfterCommits. If restartsTables is true, a crash would restart the current snapshot
// table from its first row, so a snapshot commit counts only if it finishes a table.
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

// isStable reports whether the connector has run far enough to show that it does not crash the
// process. The caller passes the last committed state, and whether changes have been read after
// that state.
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
