package connector

import (
	"sync"
	"sync/atomic"
	"time"

	"cdcd/event"
)

// commitLag tracks the age of the oldest change that has been read from the binlog but not
// committed to the sink. It numbers the ends of source transactions (boundaries) and stores the
// time of the first change before each uncommitted one. It is kept across sessions, because a
// change stays pending until some session commits it.
type commitLag struct {
	open atomic.Bool // a change was read since the last transaction end

	mu           sync.Mutex       // guards the fields below
	boundary     uint64           // sequence number of the last transaction end
	sessionStart uint64           // the value of boundary when this session began
	entries      []pendingChanges // in binlog order; entries before head are committed
	head         int
}

// pendingChanges is a group of uncommitted changes.
type pendingChanges struct {
	boundary uint64 // number of the transaction end after the changes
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

// recordChange records the time of a change if it is the first since the last transaction
// ended.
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

// nextBoundary records the end of a source transaction and returns its sequence number, which
// is stored in State.Boundary.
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

// recordIdle is called when the server has no more binlog events. If this session has read
// nothing, it started at the end of the binlog, so the entries left by earlier sessions were
// committed and are discarded.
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
