package pulsar

import (
	"sync"
	"sync/atomic"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/event"
)

const (
	pendingOverhead = 4 << 10  // estimated memory for a message's bookkeeping, here and in the library
	maxReusedBytes  = 16 << 10 // larger payload buffers are not pooled
)

// pending is an element of the queue: a message, a commit or a flush request.
type pending struct {
	next *pending
	done atomic.Bool // false until a message is acknowledged

	commit  *commit
	flushed chan struct{}

	partition     *partition // nil unless the element is a message
	message       pulsar.ProducerMessage
	buffer        []byte
	callback      func(pulsar.MessageID, *pulsar.ProducerMessage, error)
	bytes, slots  int     // usage of the sink's buffer and of the producer's queue
	large         bool    // the message exceeds the batch size
	movesBookmark bool    // no earlier message in the partition awaits its replay
	entry         entryID // valid if done is set
}

type commit struct {
	state     event.State
	since     timeBookmark
	replaying bool // earlier sessions may have published messages after this state
}

func (s *sink) newPending() *pending {
	p, _ := s.pool.Get().(*pending)
	return p
}

func (s *sink) recycle(p *pending) {
	if p.bytes <= maxReusedBytes {
		p.next = nil
		p.done.Store(false)
		s.pool.Put(p)
	}
}

// setPayload copies value, and preserves the difference between null and empty.
func (p *pending) setPayload(value []byte) {
	p.buffer = append(p.buffer[:0], value...)
	switch {
	case value == nil:
		p.message.Payload = nil
	case len(value) == 0:
		p.message.Payload = []byte{}
	default:
		p.message.Payload = p.buffer
	}
}

// queue holds messages and commits in the order of the calls. Space is freed in that order too,
// so a session never sends more than one buffer beyond an unacknowledged message.
type queue struct {
	ready chan struct{} // signals that an element is done
	space chan struct{} // signals that elements were removed

	mu         sync.Mutex // guards the fields below, the links, and the slots and largeKeys of partitions
	head, tail *pending
	bytes      int
}

func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

func (q *queue) link(p *pending) {
	if q.head == nil {
		q.head = p
	} else {
		q.tail.next = p
	}
	q.tail = p
}

// tryPush adds a message if there is space. An empty queue accepts a message of any size.
//
// A message also waits for a large one with its key. A topic can have its own size limit, which the
// protocol does not reveal, and a broker still stores the messages after one that it rejects.
func (q *queue) tryPush(p *pending, maxBytes int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.bytes > 0 && (q.bytes+p.bytes > maxBytes || p.partition.slots+p.slots > p.partition.maxSlots || p.partition.largeKeys[p.message.Key]) {
		return false
	}
	if p.large {
		p.partition.largeKeys[p.message.Key] = true
	}
	q.bytes += p.bytes
	p.partition.slots += p.slots
	q.link(p)
	return true
}

// pushCommit replaces a directly preceding commit, so that commits alone cannot grow the queue.
func (q *queue) pushCommit(c commit) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.head == nil || q.tail.commit == nil {
		q.linkDone(&pending{commit: new(commit)})
	}
	*q.tail.commit = c
}

// pushFlush returns a channel that is closed after all current elements are processed.
func (q *queue) pushFlush() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.linkDone(&pending{flushed: make(chan struct{})})
	return q.tail.flushed
}

func (q *queue) linkDone(p *pending) {
	p.done.Store(true)
	q.link(p)
	if q.head == p {
		notify(q.ready)
	}
}

// pop moves the leading elements that are done to dst. If they include commits, it stops at the
// last one. It also stops before a flush request that follows a commit.
func (q *queue) pop(dst []*pending) []*pending {
	q.mu.Lock()
	defer q.mu.Unlock()
	end := 0
	for p := q.head; p != nil && p.done.Load() && (end == 0 || p.flushed == nil); p = p.next {
		dst = append(dst, p)
		if p.commit != nil {
			end = len(dst)
		}
	}
	if end > 0 {
		clear(dst[end:])
		dst = dst[:end]
	}
	for _, p := range dst {
		q.head = p.next
		if p.partition != nil {
			q.bytes -= p.bytes
			p.partition.slots -= p.slots
			if p.large {
				delete(p.partition.largeKeys, p.message.Key)
			}
		}
	}
	if q.head == nil {
		q.tail = nil
	}
	return dst
}

func (q *queue) empty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.head == nil
}

// oldest returns the partition of the first element, or nil.
func (q *queue) oldest() *partition {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.head == nil {
		return nil
	}
	return q.head.partition
}

// largest returns the partition and size of the largest unacknowledged value.
func (q *queue) largest() (partition string, size int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for p := q.head; p != nil; p = p.next {
		if !p.done.Load() && len(p.buffer) >= size {
			partition, size = p.partition.name, len(p.buffer)
		}
	}
	return partition, size
}

// acknowledged yields the partition and entry of each acknowledged message.
func (q *queue) acknowledged(yield func(partitionID, entryID) bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for p := q.head; p != nil; p = p.next {
		if p.partition != nil && p.done.Load() && !yield(p.partition.id, p.entry) {
			return
		}
	}
}
