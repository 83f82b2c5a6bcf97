package progress

import (
	"sync"
	"sync/atomic"
	"time"

	"cdcd/event"
)

// CommitLag tracks the age of the oldest change that has been read from the binlog but not
// committed to the sink.
//
// For each MySQL transaction that the sink has not committed, it stores a sequence number and
// the time of the first change. The entries survive a connector restart, because the changes
// are still pending. A "boundary" below is the end of a MySQL transaction.
type CommitLag struct {
	open atomic.Bool // a change was read since the last transaction end

	mu           sync.Mutex       // guards the fields below
	boundary     uint64           // sequence number of the last transaction end
	sessionStart uint64           // CommitLag.boundary when the connector last started
	entries      []pendingChanges // in binlog order; entries before head are committed
	head         int
}

// pendingChanges is a group of uncommitted changes.
type pendingChanges struct {
	boundary uint64 // sequence number of the group's last source transaction
	micros   int64  // the time of the first change
}

// lagStep is the resolution of CommitLag. Changes within one step share an entry, so that a
// long outage uses little memory.
const lagStep = 100 * time.Millisecond

// BeginSession records that the connector starts or restarts from its last committed position.
func (l *CommitLag) BeginSession() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.boundary++
	l.sessionStart = l.boundary
	l.open.Store(false)
}

// RecordChange records the time of a change if it is the first since the last transaction
// ended.
func (l *CommitLag) RecordChange(micros int64) {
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

// NextBoundary records the end of a source transaction and returns its sequence number, which
// is stored in State.Boundary.
func (l *CommitLag) NextBoundary() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.boundary++
	l.open.Store(false)
	return l.boundary
}

// RecordCommit marks all changes up to s.Boundary as committed. That includes changes read
// before the connector restarted: they were either committed then or have been read again.
func (l *CommitLag) RecordCommit(s event.State) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.head < len(l.entries) && l.entries[l.head].boundary <= s.Boundary {
		l.head++
	}
	if 2*l.head >= len(l.entries) {
		l.entries, l.head = append(l.entries[:0], l.entries[l.head:]...), 0
	}
}

// RecordIdle is called when the server has no more binlog events. If the connector has read
// nothing since it restarted, it resumed at the end of the binlog. All earlier changes must
// then be committed, so their entries are discarded.
func (l *CommitLag) RecordIdle() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.boundary == l.sessionStart && !l.open.Load() {
		l.entries, l.head = nil, 0
	}
}

// Reset discards all entries when the connector stops running on this node.
func (l *CommitLag) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.entries, l.head = nil, 0
}

// HasPending reports whether any change has been read but not committed.
func (l *CommitLag) HasPending() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.head < len(l.entries)
}

// Seconds returns the age of the oldest uncommitted change, or 0 if there is none.
func (l *CommitLag) Seconds() float64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.head == len(l.entries) {
		return 0
	}
	return max(0, time.Since(time.UnixMicro(l.entries[l.head].micros)).Seconds())
}
