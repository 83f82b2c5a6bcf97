package kafka

import (
	"time"

	"cdcd/event"
)

// interval tracks a group of records that are committed together: those between two Commit or
// Flush calls or, with transactions, those of one Kafka transaction. It is complete when every
// batch that starts in it is acknowledged.
type interval struct {
	pending        int // number of unacknowledged batches that start in the interval
	records        bool
	closed         bool
	bytes          int64        // total size of the records
	acknowledged   int64        // total size of the acknowledged batches, before compression; transactional sink only
	upto           uint64       // number of Commit calls up to the end of the interval
	joined         int          // number of partitions added to the Kafka transaction
	began          time.Time    // when the Kafka transaction began
	parts          []*partition // the partitions that the Kafka transaction writes to
	topicsToVerify []string     // topics to check for recreation before the commit

	state   *event.State  // the source position to commit; nil for a Flush call
	reached chan struct{} // closed when Flush may return; nil for Commit
}

// ledger tracks unacknowledged batches, so that commits complete in order although brokers
// acknowledge batches out of order. It groups the records between two commits into an interval.
// A batch that spans several intervals is counted in the first one, and each interval waits for
// all earlier ones. A ledger is not safe for concurrent use.
type ledger struct {
	intervals []*interval // oldest first; new records go to the last one

	boundaries uint64 // number of Commit calls so far; transactional sink only
	tail       int64  // bytes appended since the last Transactional.Commit
}

func newLedger() ledger { return ledger{intervals: []*interval{{}}} }

func (l *ledger) openInterval() *interval { return l.intervals[len(l.intervals)-1] }

// addRecord adds a record of n bytes to the size of the next commit.
func (l *ledger) addRecord(n int) {
	in := l.openInterval()
	in.records = true
	in.bytes += int64(n)
	l.tail += int64(n)
}

// addBatch increments the interval's count of unacknowledged batches. ackBatch decrements it.
func (l *ledger) addBatch(in *interval) *interval {
	in.pending++
	return in
}

func (l *ledger) ackBatch(in *interval) { in.pending-- }

// commit ends the current group of records at source position s. If the group is empty and the
// previous commit is still pending, that commit is moved to s instead. Empty commits therefore
// use no memory.
func (l *ledger) commit(s event.State) {
	if in := l.openInterval(); !in.records && len(l.intervals) > 1 {
		if last := l.intervals[len(l.intervals)-2]; last.state != nil {
			last.state = &s
			return
		}
	}
	l.closeInterval(&s, nil)
}

// flush ends the current group of records without a source position. The channel is closed once
// all records so far are acknowledged.
func (l *ledger) flush(reached chan struct{}) { l.closeInterval(nil, reached) }

func (l *ledger) closeInterval(s *event.State, reached chan struct{}) {
	in := l.openInterval()
	in.closed, in.state, in.reached = true, s, reached
	l.intervals = append(l.intervals, &interval{})
}

// takeCompleted moves intervals (groups of records that are committed together) to dst, oldest
// first. It stops at the first one that still accepts records or has unacknowledged batches.
func (l *ledger) takeCompleted(dst []*interval) []*interval {
	n := 0
	for n < len(l.intervals) && l.intervals[n].closed && l.intervals[n].pending == 0 {
		n++
	}
	dst = append(dst, l.intervals[:n]...)
	clear(l.intervals[:n])
	l.intervals = l.intervals[n:]
	return dst
}
