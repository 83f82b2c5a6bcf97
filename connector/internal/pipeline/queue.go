package pipeline

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/internal/health/activity"
	"cdcd/internal/verify/keyed/rowimage"
	"cdcd/sink/format"
)

// task is one item to encode: a row event with its table's encoder, or a non-row record such as
// a heartbeat.
type task struct {
	rows     *event.Rows
	plan     format.Plan
	counters *activity.Table
	metadata metadataRecord // a non-row record; nil if rows is set
	decided  string         // the event.Begin.Decided of rows
	// first is set for the first captured row event of a transaction.
	first bool
	// unanchored is set if the start position of the task's source transaction is unknown,
	// because batching dropped the preceding commit point (see boundary). The sink must not
	// commit in the middle of such a transaction.
	unanchored bool
	// contractOnly is set if the rows go to no change topic.
	contractOnly bool

	end   int // index in chunk.batch after the task's last record
	count int // the number of rows, set by encoding
	// dropped is the number of changes at the end of the row event that transforms filtered
	// out. Transaction metadata still counts them.
	dropped int
	// contractRecords is the number of records at the end of the task that belong to contracts.
	contractRecords int
}

// chunk is a sequence of tasks that one worker encodes. If a chunk contains commit points (see
// boundary), it ends at the last of them. Otherwise it is usually part of a single source
// transaction; task.unanchored marks the exception.
type chunk struct {
	tasks []task
	// commit holds the connector state to commit after the chunk. It is nil if the chunk ends
	// inside a source transaction.
	commit *boundary
	bytes  int64 // the bytes that the chunk adds to queue.size
	batch  format.Batch
	err    error
	done   chan struct{} // closed by the worker after batch and err are set

	encoding  int // the index of the task that the worker is encoding
	sizeLimit *format.SizeLimit
	checked   []checkedRecord // the records that passed sizeLimit.Check

	letters      map[int]rowimage.Change // by the index of their record; nil without Config.Repairs
	onDeadLetter func(record int, before, after []event.Value)
	fork         event.RowReader // see [event.ExactReader]
}

// recycleRows returns the buffers of the chunk's row events to the source for reuse.
func (c *chunk) recycleRows() {
	for i := range c.tasks {
		if rows := c.tasks[i].rows; rows != nil {
			if r, ok := rows.Reader.(event.Recycler); ok {
				r.Recycle()
			}
		}
	}
}

// queue passes tasks from readLoop to the encoding workers, and the encoded chunks to orderLoop
// in their original order. It limits both the binlog bytes not yet delivered and the number of
// chunks in flight. A worker takes all waiting tasks up to a limit, so rows are encoded
// immediately at low load, and at high load larger chunks amortize the overhead.
type queue struct {
	mu       sync.Mutex // guards the fields below
	changed  sync.Cond  // broadcast after every change; uses mu
	waiting  []entry    // waiting[head:] are not yet taken by a worker
	head     int
	size     int64    // bytes queued and not yet delivered to the sink
	taken    int64    // the part of size that workers have taken
	inflight []*chunk // the chunks taken but not yet delivered, in order
	closed   bool

	maxBytes  int64
	maxChunks int
	free      []*chunk // delivered chunks, kept for reuse
}

// boundary is a commit point: the end of a source transaction, with the connector state to
// commit there.
type boundary struct {
	state event.State
	// more is true if another commit point follows shortly, so the sink may commit both
	// together.
	more bool
}

// entry is a queue element: a task to encode or, if commit is set, the end of a source
// transaction.
type entry struct {
	task
	commit *boundary
	// tables counts the per-table snapshot progress entries that commit.state keeps in memory.
	tables int
	bytes  int64
	// planCost is set if the entry holds the last reference to its plan.
	planCost int64
}

// cost returns an entry's contribution to the queue size: its binlog bytes plus memory
// overhead, which dominates for small transactions.
func (e *entry) cost() int64 {
	return e.bytes + e.planCost + entryOverhead + pointerSize*int64(e.tables)
}

// planCost returns about a tenth of the size of a plan, so that maxWaiting limits the waiting
// plans to about 10 MiB. A chunk can then still contain hundreds of small tables, whose topics
// the sink looks up together.
func planCost(columns int) int64 { return 1024 + 128*int64(columns) }

const (
	entryOverhead = 512
	pointerSize   = 8
)

// chunkBytes is the maximum number of binlog bytes that a worker takes at once.
const chunkBytes = 64 << 10

// maxWaiting is the number of bytes waiting for a worker at which the reader blocks. A larger
// backlog would not keep the workers busier, but would overflow the CPU cache and add garbage
// collection work.
const maxWaiting = 1 << 20

func newQueue(maxBytes int64, workers int) *queue {
	q := &queue{maxBytes: maxBytes, maxChunks: 4 * workers}
	q.changed.L = &q.mu
	return q
}

// waitUntil blocks until ready returns true or ctx ends, and returns false if ctx ended. The
// caller must hold q.mu.
func (q *queue) waitUntil(ctx context.Context, ready func() bool) bool {
	for ctx.Err() == nil && !ready() {
		q.changed.Wait()
	}
	return ctx.Err() == nil
}

// wakeOnDone wakes all waiters when ctx ends. The caller must call stop.
func (q *queue) wakeOnDone(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.changed.Broadcast()
	})
}

// add appends entries, blocking while the queue is full. An empty queue accepts entries of any
// size.
func (q *queue) add(ctx context.Context, entries []entry) bool {
	var cost int64
	for i := range entries {
		cost += entries[i].cost()
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	fits := func() bool { return q.size == 0 || (q.size+cost <= q.maxBytes && q.size-q.taken < maxWaiting) }
	if !q.waitUntil(ctx, fits) {
		return false
	}
	q.waiting = append(q.waiting, entries...)
	q.size += cost
	if q.waiting[len(q.waiting)-1].tables > 0 {
		q.coalesceBoundaries()
	}
	q.changed.Broadcast()
	return true
}

// coalesceBoundaries drops the second-to-last commit point if it would share a chunk with the
// last one. Nothing is lost, because only a chunk's last commit point is committed. The queue
// must end with a commit point.
//
// This saves memory during a snapshot, when each commit point lists all remaining tables. With
// 10,000 small tables, a dozen commit points would fill the queue.
func (q *queue) coalesceBoundaries() {
	last, earlier, bytes := len(q.waiting)-1, -1, int64(0)
	for i := last - 1; i >= q.head; i-- {
		e := &q.waiting[i]
		if bytes += e.bytes; bytes > chunkBytes {
			return
		}
		if e.commit != nil {
			if earlier >= 0 {
				break
			}
			earlier = i
		}
	}
	if earlier < 0 {
		return
	}
	dropped, kept := &q.waiting[earlier], &q.waiting[last]
	q.size -= min(dropped.cost(), kept.cost())
	// Keep the larger count, because the kept commit point may still reference the dropped
	// commit point's table lists.
	kept.tables = max(dropped.tables, kept.tables)
	q.waiting = slices.Delete(q.waiting, earlier, earlier+1)
}

// takeChunk waits for tasks, returns them as the next chunk, and reserves the chunk's slot in
// the delivery order. It returns nil if the queue is closed and empty, or ctx has ended.
func (q *queue) takeChunk(ctx context.Context) *chunk {
	q.mu.Lock()
	defer q.mu.Unlock()
	ready := func() bool { return (q.closed && q.isEmpty()) || (!q.isEmpty() && len(q.inflight) < q.maxChunks) }
	if !q.waitUntil(ctx, ready) || q.isEmpty() {
		return nil
	}
	c := q.allocChunk()
	n := chunkLength(q.waiting[q.head:])
	for i := range n {
		e := &q.waiting[q.head+i]
		c.bytes += e.cost()
		if e.commit != nil {
			c.commit = e.commit
		} else {
			c.tasks = append(c.tasks, e.task)
		}
	}
	q.dropFront(n)
	q.taken += c.bytes
	q.inflight = append(q.inflight, c)
	q.changed.Broadcast()
	return c
}

func (q *queue) isEmpty() bool { return q.head == len(q.waiting) }

// dropFront removes the first n entries. It compacts the slice only when half of it is unused,
// so the amortized cost does not depend on the queue's length.
func (q *queue) dropFront(n int) {
	clear(q.waiting[q.head : q.head+n])
	q.head += n
	if q.head*2 < len(q.waiting) {
		return
	}
	kept := copy(q.waiting, q.waiting[q.head:])
	clear(q.waiting[kept:])
	q.waiting, q.head = q.waiting[:kept], 0
}

// chunkLength returns the number of entries in the next chunk. It takes as many entries as fit
// in chunkBytes. If those include the end of a source transaction, the chunk stops at the last
// such end.
func chunkLength(entries []entry) int {
	bytes, last := int64(0), 0
	for i := range entries {
		e := &entries[i]
		bytes += e.bytes
		if i > 0 && bytes > chunkBytes {
			return cmp.Or(last, i)
		}
		if e.commit != nil {
			last = i + 1
		}
	}
	return cmp.Or(last, len(entries))
}

func (q *queue) allocChunk() (c *chunk) {
	if n := len(q.free); n > 0 {
		c, q.free = q.free[n-1], q.free[:n-1]
	} else {
		c = new(chunk)
	}
	c.done = make(chan struct{})
	return c
}

// peekOldest waits for the oldest chunk in flight and returns it without removing it. It
// returns nil if the queue is closed and drained, or ctx has ended.
func (q *queue) peekOldest(ctx context.Context) *chunk {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.waitUntil(ctx, func() bool { return len(q.inflight) > 0 || (q.closed && q.isEmpty()) }) || len(q.inflight) == 0 {
		return nil
	}
	return q.inflight[0]
}

// awaitEarlier waits until the chunks before c are encoded. It cannot deadlock, because a
// worker has already taken each of them.
func (q *queue) awaitEarlier(c *chunk) {
	var earlier []chan struct{}
	q.mu.Lock()
	for _, e := range q.inflight[:slices.Index(q.inflight, c)] {
		earlier = append(earlier, e.done)
	}
	q.mu.Unlock()
	for _, done := range earlier {
		<-done
	}
}

// maxReused is the capacity in bytes above which even a buffer of small records is discarded.
const maxReused = 4 << 20

// dropIfLarge discards the memory of b, a batch of c's records, if it is too large for reuse.
func (c *chunk) dropIfLarge(b *format.Batch) {
	if size := cap(b.Data); size > maxReused || (size >= largebuf.Threshold && c.bytes >= largebuf.Threshold) {
		*b = format.Batch{}
	}
}

// releaseChunk removes the oldest chunk after it has been delivered.
func (q *queue) releaseChunk(c *chunk) {
	c.recycleRows()
	c.dropIfLarge(&c.batch)
	q.mu.Lock()
	defer q.mu.Unlock()
	q.inflight = append(q.inflight[:0], q.inflight[1:]...)
	q.size, q.taken = q.size-c.bytes, q.taken-c.bytes
	if len(q.free) < q.maxChunks {
		clear(c.tasks)
		clear(c.letters)
		c.tasks, c.commit, c.bytes = c.tasks[:0], nil, 0
		c.batch.Reset()
		q.free = append(q.free, c)
	}
	q.changed.Broadcast()
}

// awaitEmpty waits until all entries have been delivered, or limit has elapsed.
func (q *queue) awaitEmpty(ctx context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	defer q.wakeOnDone(ctx)()
	q.awaitSize(ctx, 0)
}

// awaitSize waits until at most size bytes are undelivered. It returns false if ctx has ended.
func (q *queue) awaitSize(ctx context.Context, size int64) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.waitUntil(ctx, func() bool { return q.size <= size })
}

// close marks the end of the input. Queued entries are still processed.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.changed.Broadcast()
}

// sizeBytes returns the current size of the queue.
func (q *queue) sizeBytes() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.size
}
