package pipeline

import (
	"context"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/sink/format"
)

// maxLinger is how long the reader waits for more items before it flushes a batch.
const maxLinger = 10 * time.Millisecond

// batch holds the items that the reader has accepted but not yet queued. Queueing each entry
// separately would wake a worker, the orderer and the sink, which costs more than a small
// transaction. Only the last transaction boundary in a batch is committed.
type batch struct {
	entries []entry
	bytes   int64 // the binlog size of the entries

	tally Tally

	hasBoundary bool // the batch contains a transaction boundary
	end         int  // the number of entries before the last boundary, or 0

	queued event.State // the last state added to the queue
}

func (b *batch) isEmpty() bool { return len(b.entries) == 0 && !b.hasBoundary }

// isFull reports whether the batch is large enough for a worker. The threshold is lower at a
// boundary, because chunks are cut at boundaries.
func (b *batch) isFull(queueBytes int64) bool {
	enough := min(chunkBytes, queueBytes/4)
	if b.hasBoundary && b.end == len(b.entries) {
		enough -= enough / 4
	}
	return b.bytes >= enough || int64(len(b.entries))*entryOverhead >= 4*enough
}

// addRows adds a row event. first is set for the first one of a transaction.
func (b *batch) addRows(r *event.Rows, plan format.Plan, first bool) {
	e := b.addEntry(r.Size)
	e.rows, e.plan, e.first = r, plan, first
	b.tally.addRows(r)
}

// addMetadata adds a metadata record that counts as size bytes.
func (b *batch) addMetadata(n metadataRecord, size int) { b.addEntry(size).metadata = n }

func (b *batch) addEntry(size int) *entry {
	b.entries = append(b.entries, entry{})
	e := &b.entries[len(b.entries)-1]
	e.bytes = int64(size)
	b.bytes += e.bytes
	return e
}

// addBoundary adds the end of a transaction. It replaces the batch's previous boundary.
func (b *batch) addBoundary() {
	if b.hasBoundary {
		for i := b.end; i < len(b.entries); i++ {
			b.entries[i].unanchored = true
		}
	}
	b.hasBoundary, b.end = true, len(b.entries)
	b.tally.addBoundary()
}

// dropOpen removes the entries of the unfinished transaction.
func (b *batch) dropOpen() { b.entries = slices.Delete(b.entries, b.end, len(b.entries)) }

// flush moves the batch into the queue, and fails only if ctx ends. s is the state at the last
// boundary. more indicates that another boundary follows shortly.
func (b *batch) flush(ctx context.Context, q *queue, s *event.State, more bool) error {
	if b.isEmpty() {
		return nil
	}
	if b.hasBoundary {
		e := entry{commit: &boundary{state: *s, more: more}, tables: countUnsharedTables(b.queued, *s)}
		b.entries, b.queued = slices.Insert(b.entries, b.end, e), *s
	}
	added := q.add(ctx, b.entries)
	clear(b.entries)
	b.entries, b.bytes, b.hasBoundary, b.end = b.entries[:0], 0, false, 0
	if !added {
		return context.Cause(ctx)
	}
	return nil
}

// countUnsharedTables returns the number of table entries in s that it does not share with the
// previous state. While streaming, consecutive states usually share all of them.
func countUnsharedTables(last, s event.State) (n int) {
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
