package pipeline

import (
	"context"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/sink/format"
)

// maxHold is how long the reader waits for items that are on their way, before it hands on
// those that it has.
const maxHold = 10 * time.Millisecond

// batch is what the reader has accepted and not put into the queue yet. Each entry by itself
// would wake a worker, the orderer and the sink, which costs more than a small transaction
// does. Of the boundaries in a batch only the last one counts.
type batch struct {
	entries []entry
	bytes   int64 // of binlog

	tally Tally

	bounded bool // it has a boundary
	end     int  // entries before the last one; 0 without one

	queued event.State // the last one that was
}

func (b *batch) empty() bool { return len(b.entries) == 0 && !b.bounded }

// full tells whether it is enough for a worker. A chunk ends at a boundary if it has one, so
// less is enough there.
func (b *batch) full(queueBytes int64) bool {
	enough := min(chunkBytes, queueBytes/4)
	if b.bounded && b.end == len(b.entries) {
		enough -= enough / 4
	}
	return b.bytes >= enough || int64(len(b.entries))*entryOverhead >= 4*enough
}

// rows adds a rows event, which may be the first of its transaction.
func (b *batch) rows(r *event.Rows, plan format.Plan, first bool) {
	e := b.add(r.Size)
	e.rows, e.plan, e.first = r, plan, first
	b.tally.rows(r)
}

// note adds a note, for which size counts.
func (b *batch) note(n note, size int) { b.add(size).note = n }

func (b *batch) add(size int) *entry {
	b.entries = append(b.entries, entry{})
	e := &b.entries[len(b.entries)-1]
	e.bytes = int64(size)
	b.bytes += e.bytes
	return e
}

// boundary adds the end of a transaction. It replaces the batch's previous boundary.
func (b *batch) boundary() {
	if b.bounded {
		for i := b.end; i < len(b.entries); i++ {
			b.entries[i].unanchored = true
		}
	}
	b.bounded, b.end = true, len(b.entries)
	b.tally.boundary()
}

// dropOpen drops what it has of a transaction that has not ended.
func (b *batch) dropOpen() { b.entries = slices.Delete(b.entries, b.end, len(b.entries)) }

// flush moves the batch into the queue, which closes only with ctx. The state is that of the
// last boundary. More tells that another one is about to follow.
func (b *batch) flush(ctx context.Context, q *queue, s *event.State, more bool) error {
	if b.empty() {
		return nil
	}
	if b.bounded {
		e := entry{commit: &boundary{state: *s, more: more}, tables: tablesSince(b.queued, *s)}
		b.entries, b.queued = slices.Insert(b.entries, b.end, e), *s
	}
	added := q.add(ctx, b.entries)
	clear(b.entries)
	b.entries, b.bytes, b.bounded, b.end = b.entries[:0], 0, false, 0
	if !added {
		return context.Cause(ctx)
	}
	return nil
}

// tablesSince is how many tables a state names in lists of its own: those of a stream
// have the lists of the one before, as a rule.
func tablesSince(last, s event.State) (n int) {
	if s.Snapshot != nil && s.Snapshot != last.Snapshot {
		n += len(s.Snapshot.Tables)
	}
	if s.Signals == nil || s.Signals == last.Signals {
		return n
	}
	for _, b := range s.Signals.Blocking {
		n += len(b.Tables)
		if b.Progress != nil {
			n += len(b.Progress.Tables)
		}
	}
	return n + len(s.Signals.Tables)
}
