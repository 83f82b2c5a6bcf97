package pipeline

import (
	"context"
	"slices"
	"sync"
	"time"

	"cdcd/event"
	"cdcd/sink/format"
)

// task is either a row event with the plan that encodes it, or a metadata record.
type task struct {
	rows     *event.Rows
	plan     format.Plan
	metadata metadataRecord // set instead of rows
	// first is set for the first captured row event of a transaction.
	first bool
	// unanchored is set if the boundary before the task's transaction was dropped. No
	// state has the position of that transaction, so it cannot be split here.
	unanchored bool

	end   int // the index after the task's last record, set by encoding
	count int // the number of rows, set by encoding
	// dropped is the number of its changes that transforms dropped after the last one they kept.
	dropped int
}

// chunk is a run of consecutive tasks that one worker encodes. It ends at a
// transaction boundary, or contains no boundary. In the second case it lies inside
// the transaction after the last boundary, unless its last task is unanchored.
type chunk struct {
	tasks  []task
	commit *boundary // the boundary at the chunk's end; nil inside a transaction
	bytes  int64     // the chunk's share of the queue size
	batch  format.Batch
	err    error
	done   chan struct{} // closed by the worker after batch and err are set
}

// recycleRows returns the memory of the chunk's rows to their source.
func (c *chunk) recycleRows() {
	for i := range c.tasks {
		if rows := c.tasks[i].rows; rows != nil {
			if r, ok := rows.Reader.(event.Recycler); ok {
				r.Recycle()
			}
		}
	}
}

// queue passes tasks from the reader to the workers, and chunks in order to the orderer. It
// limits both the binlog bytes not yet delivered and the number of chunks in flight. A worker
// takes all waiting tasks up to a limit, so rows are encoded immediately at low load, and at
// high load larger chunks amortize the overhead.
type queue struct {
	mu       sync.Mutex // guards the fields below
	changed  sync.Cond  // broadcast after every change; uses mu
	waiting  []entry    // the queued entries; those before head are already taken
	head     int
	size     int64    // bytes waiting and in flight
	taken    int64    // bytes in flight
	inflight []*chunk // the chunks taken but not yet delivered, in order
	closed   bool

	maxBytes  int64
	maxChunks int
	free      []*chunk // delivered chunks, kept for reuse
}

// boundary is the end of a transaction.
type boundary struct {
	state event.State
	more  bool // another boundary follows shortly
}

// entry is a task or, if commit is set, a boundary.
type entry struct {
	task
	commit *boundary
	tables int // the state's table entries not shared with the previous state
	bytes  int64
}

// cost returns an entry's contribution to the queue size: its binlog bytes plus memory
// overhead, which dominates for small transactions.
func (e *entry) cost() int64 { return e.bytes + entryOverhead + pointerSize*int64(e.tables) }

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
	fits := func() bool { return q.size == 0 || q.size+cost <= q.maxBytes && q.size-q.taken < maxWaiting }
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

// coalesceBoundaries is called when the last entry is a boundary. It drops the previous
// boundary if both fit in one chunk, because only a chunk's last boundary is committed. The
// state after each table of a snapshot lists all remaining tables, so with 10,000 small tables
// a dozen states would otherwise fill the queue.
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
	kept.tables = max(dropped.tables, kept.tables) // the kept state may share the dropped state's lists
	q.waiting = slices.Delete(q.waiting, earlier, earlier+1)
}

// takeChunk waits for tasks, returns them as the next chunk, and reserves the chunk's slot in
// the delivery order. It returns nil if the queue is closed and empty, or ctx has ended.
func (q *queue) takeChunk(ctx context.Context) *chunk {
	q.mu.Lock()
	defer q.mu.Unlock()
	ready := func() bool { return q.closed && q.isEmpty() || !q.isEmpty() && len(q.inflight) < q.maxChunks }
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

// chunkLength returns the number of entries in the next chunk: up to the last boundary within
// the size limit, or up to the limit if there is no boundary.
func chunkLength(entries []entry) int {
	bytes, last := int64(0), 0
	for i := range entries {
		e := &entries[i]
		bytes += e.bytes
		if i > 0 && bytes > chunkBytes {
			if last > 0 {
				return last
			}
			return i
		}
		if e.commit != nil {
			last = i + 1
		}
	}
	if last > 0 {
		return last
	}
	return len(entries)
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
	if !q.waitUntil(ctx, func() bool { return len(q.inflight) > 0 || q.closed && q.isEmpty() }) || len(q.inflight) == 0 {
		return nil
	}
	return q.inflight[0]
}

// awaitEarlier waits until the chunks before c are encoded. Each of them has a worker.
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

// maxReused bounds the buffer that a reused chunk may keep.
const maxReused = 4 << 20

// releaseChunk removes the oldest chunk after it has been delivered.
func (q *queue) releaseChunk(c *chunk) {
	c.recycleRows()
	q.mu.Lock()
	defer q.mu.Unlock()
	q.inflight = append(q.inflight[:0], q.inflight[1:]...)
	q.size, q.taken = q.size-c.bytes, q.taken-c.bytes
	if cap(c.batch.Data) <= maxReused && len(q.free) < q.maxChunks {
		clear(c.tasks)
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
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waitUntil(ctx, func() bool { return q.size == 0 })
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
