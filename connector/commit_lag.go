package connector

import (
	"sync"
	"sync/atomic"
	"time"

	"cdcd/event"
)

// commitLag tracks the age of the oldest change that has been read but not committed. For each
// uncommitted transaction boundary it stores the time of the first change before it. It
// outlives sessions, because changes stay pending until some session commits them.
type commitLag struct {
	open atomic.Bool // a change has been recorded since the last boundary

	mu           sync.Mutex       // guards the fields below
	boundary     uint64           // the number of the last boundary
	sessionStart uint64           // the number of the last boundary before this session
	entries      []pendingChanges // in binlog order; entries before head are committed
	head         int
}

// pendingChanges is a group of uncommitted changes.
type pendingChanges struct {
	boundary uint64 // the boundary that follows the changes
	micros   int64  // the time of the first change
}

// lagStep is the time span within which changes are merged into one entry, so that a long
// outage uses little memory.
const lagStep = 100 * time.Millisecond

// beginSession records that a new session starts from the last committed state.
func (l *commitLag) beginSession() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.boundary++
	l.sessionStart = l.boundary
	l.open.Store(false)
}

// recordChange records the time of a change if it is the first after a boundary.
func (l *commitLag) recordChange(micros int64) {
	if l.open.Load() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open.Store(true)
	next := l.boundary + 1
	if l.head < len(l.entries) {
		last := &l.entries[len(l.entries)-1]
		if later := micros - last.micros; later >= 0 && later < lagStep.Microseconds() {
			last.boundary = next
			return
		}
	}
	l.entries = append(l.entries, pendingChanges{next, micros})
}

// nextBoundary records a transaction boundary and returns its number for the state.
func (l *commitLag) nextBoundary() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.boundary++
	l.open.Store(false)
	return l.boundary
}

// recordCommit marks all changes before s as committed. That includes the changes read by
// earlier sessions, which were either read again or already committed.
func (l *commitLag) recordCommit(s event.State) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.head < len(l.entries) && l.entries[l.head].boundary <= s.Boundary {
		l.head++
	}
	if 2*l.head >= len(l.entries) {
		l.entries, l.head = append(l.entries[:0], l.entries[l.head:]...), 0
	}
}

// recordIdle records that the server has no more events. If the session has read nothing by
// then, the changes read by earlier sessions were already committed.
func (l *commitLag) recordIdle() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.boundary == l.sessionStart && !l.open.Load() {
		l.entries, l.head = nil, 0
	}
}

// reset discards all entries when the connector stops running on this node.
func (l *commitLag) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries, l.head = nil, 0
}

// hasPending reports whether any change has been read but not committed.
func (l *commitLag) hasPending() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.head < len(l.entries)
}

func (l *commitLag) seconds() float64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.head == len(l.entries) {
		return 0
	}
	return max(0, time.Since(time.UnixMicro(l.entries[l.head].micros)).Seconds())
}
