package pipeline

import (
	"context"
	"slices"
	"time"

	"cdcd/event"
)

// maxLinger is how long the reader waits for more items before it flushes a batch.
const maxLinger = 10 * time.Millisecond

// batch holds the items that have been read but not yet queued for encoding. Queueing each item
// separately would wake several goroutines, which costs more than processing a small
// transaction. Only the position after the batch's last complete transaction is committed.
type batch struct {
	entries []entry
	bytes   int64 // the binlog size of the entries

	tally Tally

	hasBoundary bool // the batch contains a transaction boundary
	end         int  // entries[:end] precede the last transaction boundary

	queued event.State // the connector state last queued for commit
}

func (b *batch) isEmpty() bool { return len(b.entries) == 0 && !b.hasBoundary }

// isFull reports whether the batch is large enough to pass to an encoding worker. The threshold
// is lower at the end of a transaction, so that batches tend to contain whole transactions.
func (b *batch) isFull(queueBytes int64) bool {
	enough := min(chunkBytes, queueBytes/4)
	if b.hasBoundary && b.end == len(b.entries) {
		enough -= enough / 4
	}
	return b.bytes >= enough || int64(len(b.entries))*entryOverhead >= 4*enough
}

// addRows adds a row event to the batch. Pass first=true for a transaction's first row event.
func (b *batch) addRows(r *event.Rows, plan tablePlan, first bool) *entry {
	e := b.addEntry(r.Size)
	e.rows, e.plan, e.counters, e.first = r, plan.Plan, plan.counters, first
	e.contractOnly = plan.contractOnly || isForOneContract(r)
	if r.Meta.Snapshot == event.LastOfTable {
		e.planCost = planCost(len(r.Table.Columns))
	}
	b.tally.addRows(r)
	return e
}

// addMetadata adds a non-row record, such as a heartbeat or a schema change. The size argument
// counts towards the byte limits of the batch and the queue.
func (b *batch) addMetadata(n metadataRecord, size int) { b.addEntry(size).metadata = n }

func (b *batch) addEntry(size int) *entry {
	b.entries = append(b.entries, entry{})
	e := &b.entries[len(b.entries)-1]
	e.bytes = int64(size)
	b.bytes += e.bytes
	return e
}

// addBoundary marks the end of a source transaction. Only the last such mark in a batch is kept
// and committed.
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

// flush moves the batch into the queue, and fails only if ctx ends. s is the connector state
// after the last complete transaction. If more is true, another commit follows shortly, so the
// sink may combine the two.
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

// countUnsharedTables counts the per-table snapshot progress entries that s does not share with
// the previous connector state. The queue uses the count to estimate the memory size of s. The
// count is usually 0 while streaming.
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
