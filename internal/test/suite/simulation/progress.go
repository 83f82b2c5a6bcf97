package simulation

import (
	"cmp"
	"sync/atomic"

	"cdcd/event"
)

// progress follows the states that the connector stores. A stored position is a promise: no later fault of the
// database or the connector may lose an earlier change. It is safe for concurrent use.
type progress struct {
	db      *database
	journal *journal
	stored  atomic.Pointer[event.State] // nil before the first
	unread  atomic.Int64
	streams atomic.Int64 // see lastBeforeStream
}

// store returns the new result of firstUnread. A position from before an undo proves nothing about later operations.
func (p *progress) store(s event.State, isUndone bool) (unread stamp) {
	if !s.Position.IsZero() && !hasInitialSnapshot(s) {
		unread = p.lastPassed(s.Position) + 1
		p.streams.CompareAndSwap(0, int64(p.journal.stamp()))
	}
	if isUndone {
		unread = min(unread, p.firstUnread())
	}
	p.stored.Store(&s)
	p.unread.Store(int64(unread))
	return unread
}

// firstUnread returns the first operation that may be unpublished. It is 0 until the initial snapshot is complete.
func (p *progress) firstUnread() stamp { return stamp(p.unread.Load()) }

// lastBeforeStream returns the last operation that may precede the end of the first initial snapshot.
func (p *progress) lastBeforeStream() stamp { return cmp.Or(stamp(p.streams.Load()), forever) }

// lastPassed returns the last finished operation that precedes a position, or 0.
func (p *progress) lastPassed(at event.Position) stamp {
	return p.journal.findLast(func(o operation) bool { return p.db.hasPassed(at, o.position) }).stamp
}
