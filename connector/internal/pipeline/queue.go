package pipeline

import (
	"context"
	"slices"
	"sync"
	"time"

	"cdcd/event"
	"cdcd/sink/format"
)

// task is one rows event and the plan that encodes it, or a note.
type task struct {
	rows *event.Rows
	plan format.Plan
	note note // in place of rows
	// first tells that no other captured rows event of its transaction came
	// before it.
	first bool
	// unanchored is set if the boundary before the task's transaction was dropped. No
	// state has the position of that transaction, so it cannot be split here.
	unanchored bool

	end   int // of its records in the chunk's batch, once encoded
	count int // of its rows, likewise
	// dropped is the number of its changes that transforms dropped after the last one they kept.
	dropped int
}

// chunk is a run of consecutive tasks that one worker encodes. It ends at a
// transaction boundary, or contains no boundary. In the second case it lies inside
// the transaction after the last boundary, unless its last task is unanchored.
type chunk struct {
	tasks  []task
	commit *boundary // that it ends at, nil inside of a transaction
	bytes  int64     // what it holds of the queue's bound
	batch  format.Batch
	err    error
	done   chan struct{} // closed by the worker after batch and err are set
}

// recycle gives the memory of its rows back to their source.
func (c *chunk) recycle() {
	for i := range c.tasks {
		if rows := c.tasks[i].rows; rows != nil {
			if r, ok := rows.Reader.(event.Recycler); ok {
				r.Recycle()
			}
		}
	}
}

// queue carries tasks from the reader to the workers, and chunks in order to
// the orderer. It is bounded in bytes of binlog, counted until the orderer has
// passed a chunk on, and in chunks that wait for the orderer. A worker takes
// what is there, up to a limit: while workers keep up a row is encoded at once,
// under load chunks grow and their overhead vanishes.
type queue struct {
	mu       sync.Mutex // guards what follows
	changed  sync.Cond  // on mu: any of it changed
	waiting  []entry    // pushed; those before head are taken
	head     int
	size     int64    // bytes waiting and in flight
	taken    int64    // of those, the ones in flight
	inflight []*chunk // taken, in order, not yet passed on
	closed   bool

	maxBytes  int64
	maxChunks int
	free      []*chunk // passed on, to be used again
}

// boundary is the end of a transaction.
type boundary struct {
	state event.State
	more  bool // another one is about to follow
}

// entry is a task or, with commit, a boundary.
type entry struct {
	task
	commit *boundary
	tables int // in lists of the state that the one before it did not have
	bytes  int64
}

// cost is what an entry counts for in the queue's bound: its binlog, and what
// the event and its place in the queue take besides, which is more than the
// binlog where transactions are small.
func (e *entry) cost() int64 { return e.bytes + entryOverhead + pointer*int64(e.tables) }

const (
	entryOverhead = 512
	pointer       = 8
)

// chunkBytes is how much binlog a worker takes at most at once.
const chunkBytes = 64 << 10

// maxWaiting is how much waits for a worker before the reader does. More keeps no worker
// busier, but leaves the processor's cache, and the collector goes through it each time.
const maxWaiting = 1 << 20

func newQueue(maxBytes int64, workers int) *queue {
	q := &queue{maxBytes: maxBytes, maxChunks: 4 * workers}
	q.changed.L = &q.mu
	return q
}

// wait blocks until ready() holds or ctx ends, and returns whether it was the
// former. The lock is held.
func (q *queue) wait(ctx context.Context, ready func() bool) bool {
	for ctx.Err() == nil && !ready() {
		q.changed.Wait()
	}
	return ctx.Err() == nil
}

// wake makes waiters look at ctx when it ends; the caller defers the stop.
func (q *queue) wake(ctx context.Context) (stop func() bool) {
	return context.AfterFunc(ctx, func() {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.changed.Broadcast()
	})
}

// add appends entries. It waits while the queue is full; more than the bound pass alone.
func (q *queue) add(ctx context.Context, entries []entry) bool {
	var cost int64
	for i := range entries {
		cost += entries[i].cost()
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	fits := func() bool { return q.size == 0 || q.size+cost <= q.maxBytes && q.size-q.taken < maxWaiting }
	if !q.wait(ctx, fits) {
		return false
	}
	q.waiting = append(q.waiting, entries...)
	q.size += cost
	if q.waiting[len(q.waiting)-1].tables > 0 {
		q.supersede()
	}
	q.changed.Broadcast()
	return true
}

// supersede drops the boundary before the last entry, which is one too, if one chunk can have both:
// only the last boundary of a chunk counts. The state after each table of a snapshot names all
// that are left, so without this a dozen of 10,000 small tables would fill the queue.
func (q *queue) supersede() {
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
	kept.tables = max(dropped.tables, kept.tables) // it may share the lists of the other
	q.waiting = slices.Delete(q.waiting, earlier, earlier+1)
}

// take waits for tasks and returns the next chunk, which has its place in the
// order from then on; nil when the queue is closed and empty, or ctx ended.
func (q *queue) take(ctx context.Context) *chunk {
	q.mu.Lock()
	defer q.mu.Unlock()
	ready := func() bool { return q.closed && q.empty() || !q.empty() && len(q.inflight) < q.maxChunks }
	if !q.wait(ctx, ready) || q.empty() {
		return nil
	}
	c := q.reuse()
	n := cut(q.waiting[q.head:])
	for i := range n {
		e := &q.waiting[q.head+i]
		c.bytes += e.cost()
		if e.commit != nil {
			c.commit = e.commit
		} else {
			c.tasks = append(c.tasks, e.task)
		}
	}
	q.drop(n)
	q.taken += c.bytes
	q.inflight = append(q.inflight, c)
	q.changed.Broadcast()
	return c
}

func (q *queue) empty() bool { return q.head == len(q.waiting) }

// drop removes n entries from the front; the slice is moved only when half of
// it is spent, so that a long queue costs no more than a short one.
func (q *queue) drop(n int) {
	clear(q.waiting[q.head : q.head+n])
	q.head += n
	if q.head*2 < len(q.waiting) {
		return
	}
	kept := copy(q.waiting, q.waiting[q.head:])
	clear(q.waiting[kept:])
	q.waiting, q.head = q.waiting[:kept], 0
}

// cut returns how many entries make the next chunk: up to the last boundary
// within the limit, or up to the limit when there is none.
func cut(entries []entry) int {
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

func (q *queue) reuse() (c *chunk) {
	if n := len(q.free); n > 0 {
		c, q.free = q.free[n-1], q.free[:n-1]
	} else {
		c = new(chunk)
	}
	c.done = make(chan struct{})
	return c
}

// first waits for the oldest chunk in flight and returns it without removing
// it; nil when the queue is closed and drained, or ctx ended.
func (q *queue) first(ctx context.Context) *chunk {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.wait(ctx, func() bool { return len(q.inflight) > 0 || q.closed && q.empty() }) || len(q.inflight) == 0 {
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

// pass removes the oldest chunk, which was handed on.
func (q *queue) pass(c *chunk) {
	c.recycle()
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

// awaitEmpty waits until all was passed on, but not for longer than limit.
func (q *queue) awaitEmpty(ctx context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	defer q.wake(ctx)()
	q.mu.Lock()
	defer q.mu.Unlock()
	q.wait(ctx, func() bool { return q.size == 0 })
}

// close ends the queue: what is in it is still worked off, nothing is added.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	q.changed.Broadcast()
}

// bytes returns how much binlog the queue holds.
func (q *queue) bytes() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.size
}
