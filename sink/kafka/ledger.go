package kafka

import (
	"time"

	"cdcd/event"
)

// interval tracks the records between two boundaries. It is complete when every batch that
// starts in it is acknowledged.
type interval struct {
	pending        int // number of unacknowledged batches that start in the interval
	records        bool
	closed         bool
	bytes          int64        // total size of the records
	upto           uint64       // number of the boundary that ends the interval
	joined         int          // how many of parts have been added to the Kafka transaction
	began          time.Time    // when the Kafka transaction began
	parts          []*partition // the partitions with a batch in the interval; transactions only
	topicsToVerify []string     // the topics whose IDs must be checked before the commit

	state   *event.State  // the state passed to Commit; nil if Flush closed the interval
	reached chan struct{} // closed when Flush may return; nil for Commit
}

// ledger turns out-of-order batch acknowledgements into in-order boundary completions. A
// boundary does not split a batch, so a batch may span several intervals. It is counted in the
// first one, and each interval waits for all earlier ones. A ledger is not safe for concurrent
// use.
type ledger struct {
	intervals []*interval // oldest first; the last interval is open

	boundaries uint64 // number of boundaries so far
	tail       int64  // bytes appended since the last boundary
}

func newLedger() ledger { return ledger{intervals: []*interval{{}}} }

func (l *ledger) openInterval() *interval { return l.intervals[len(l.intervals)-1] }

// addRecord counts a record of n bytes in the open interval.
func (l *ledger) addRecord(n int) {
	in := l.openInterval()
	in.records = true
	in.bytes += int64(n)
	l.tail += int64(n)
}

// addBatch counts a new batch as pending in the interval, until ackBatch is called.
func (l *ledger) addBatch(in *interval) *interval {
	in.pending++
	return in
}

func (l *ledger) ackBatch(in *interval) { in.pending-- }

// commit closes the open interval with s. If the interval is empty, s replaces the previous
// boundary's state, so that empty commits use no memory while an acknowledgement is pending.
func (l *ledger) commit(s event.State) {
	if in := l.openInterval(); !in.records && len(l.intervals) > 1 {
		if last := l.intervals[len(l.intervals)-2]; last.state != nil {
			last.state = &s
			return
		}
	}
	l.closeInterval(&s, nil)
}

// flush closes the open interval. The channel is closed when the interval is complete.
func (l *ledger) flush(reached chan struct{}) { l.closeInterval(nil, reached) }

func (l *ledger) closeInterval(s *event.State, reached chan struct{}) {
	in := l.openInterval()
	in.closed, in.state, in.reached = true, s, reached
	l.intervals = append(l.intervals, &interval{})
}

// takeCompleted removes the leading completed intervals and appends them to dst.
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
