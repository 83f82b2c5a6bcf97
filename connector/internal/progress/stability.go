package progress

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
	// stableAfterCommits applies to a connector that has not reached the end of the binlog. The
	// connector counts as stable once its sink has kept committing for this long.
	stableAfterCommits = 10 * time.Second
)

// Stability decides whether a connector is stable, meaning that it does not crash the process
// after starting.
//
// If a row crashed the previous process, that row was already in the binlog when the connector
// started again. The connector is therefore stable once it has published all changes logged
// before its start. During a long backlog or a snapshot, it is enough to keep committing for
// the duration stableAfterCommits.
type Stability struct {
	mu         sync.Mutex
	end        event.Position // the binlog's end when the session began
	reachedEnd time.Time      // when the reader reached the end position, or zero
	// boundary is the sequence number of the last transaction read when the reader reached the
	// end position. It is comparable with event.State.Boundary.
	boundary    uint64
	firstCommit time.Time
	// keptRows is the number of rows in the finished snapshot tables at the last commit.
	keptRows int64
	stable   bool
}

// BeginSession records the end of the binlog at the start of a session.
func (s *Stability) BeginSession(end event.Position) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.end, s.reachedEnd = end, time.Time{}
}

// RecordRead notes the time at which the binlog reader first reaches s.end. The file and offset
// are the reader's position. The boundary argument is the sequence number of the last
// transaction read.
func (s *Stability) RecordRead(file string, offset, boundary uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.reachedEnd.IsZero() && binlog.Reached(file, offset, s.end) {
		s.reachedEnd, s.boundary = time.Now(), boundary
	}
}

// RecordCommit is called after each commit of the sink. It marks the connector as stable once
// commits have continued for the duration stableAfterCommits.
//
// restartsTables means that a snapshot rereads an unfinished table after a crash. In that case,
// a commit during a snapshot counts only if it finishes a table.
func (s *Stability) RecordCommit(now time.Time, state event.State, restartsTables bool) {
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
	if b := s.Signals.NextBlocking(); b != nil && b.Progress != nil {
		p = b.Progress
	}
	if p.IsComplete() {
		return 0, snapshotRequested(s.Signals)
	}
	rows = p.Rows
	for _, t := range p.Tables {
		rows -= t.Rows
	}
	return rows, true
}

// IsStable reports whether the connector has run far enough to show that it does not crash the
// process. The "durable" argument is the connector state that the sink last committed.
// "uncommitted" is true if later changes have been read.
func (s *Stability) IsStable(now time.Time, durable event.State, uncommitted bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	caughtUp := !s.reachedEnd.IsZero() && now.Sub(s.reachedEnd) >= stableAfterCatchUp &&
		(!uncommitted || durable.Boundary >= s.boundary) && !snapshotRequested(durable.Signals)
	s.stable = s.stable || caughtUp
	return s.stable
}

// snapshotRequested reports whether a signal's snapshot has rows left to read.
func snapshotRequested(s *event.Signals) bool {
	return s != nil && (len(s.Blocking) > 0 || (len(s.Tables) > 0 && !s.Paused))
}
