package kafka

import (
	"time"

	"cdcd/sink/target"
)

// maxBatchesInFlight limits the unacknowledged batches of one partition.
const maxBatchesInFlight = 1

// partition is the ordered queue of batches for one partition. At most one batch is in flight,
// so retries cannot reorder records. Fields are guarded by Kafka.mu, except that the sending
// goroutine accesses the in-flight batch without the lock.
type partition struct {
	topic  *topic
	index  int32
	leader int32 // broker id, anyBroker while not known

	head  *batch   // the batch being sent; resent until acknowledged
	queue []*batch // the batches after head; new records go to the last one

	queued    bool // the partition is in its leader's send queue
	busy      bool // the oldest batch is in flight
	notBefore time.Time
	outcome   error // result of the last attempt

	owner    producer // the producer ID that the sequence number is valid for
	sequence int32
	raw      bool      // batches are not compressed
	joined   *interval // the last transaction that the partition was added to
	written  *interval // the transaction of the last acknowledged batch
	involved *interval // the newest transaction with a batch for this partition
	hint     int       // size of the previous batch, used to size the next one
}

// lastBatch returns the newest queued batch, or nil.
func (p *partition) lastBatch() *batch {
	if len(p.queue) == 0 {
		return nil
	}
	return p.queue[len(p.queue)-1]
}

// firstBatch returns the oldest unacknowledged batch, or nil.
func (p *partition) firstBatch() *batch {
	if p.head != nil || len(p.queue) == 0 {
		return p.head
	}
	return p.queue[0]
}

// hasPending reports whether p has unacknowledged batches.
func (p *partition) hasPending() bool { return p.head != nil || len(p.queue) > 0 }

// sendDelay returns the remaining retry backoff or, if the only batch is still filling, the
// remaining linger time.
func (p *partition) sendDelay(now time.Time, linger time.Duration) time.Duration {
	wait := p.notBefore.Sub(now)
	if p.head == nil && len(p.queue) == 1 {
		wait = max(wait, p.queue[0].opened.Add(linger).Sub(now))
	}
	return wait
}

// nextBatchSize returns the size in bytes of the next batch to send.
func (p *partition) nextBatchSize() int { return len(p.firstBatch().buf) }

// prepareHead moves the oldest batch to p.head for sending, and assigns its sequence number. A
// retried batch keeps its number, unless the broker rejected its producer ID.
func (p *partition) prepareHead(owner producer) {
	if p.head == nil {
		p.head, p.queue[0] = p.queue[0], nil
		p.queue = p.queue[1:]
		p.hint = len(p.head.buf)
		p.head.renumber = !p.head.numbered
	}
	if p.head.renumber {
		p.assignSequence(p.head, owner)
	}
}

// assignSequence assigns the partition's next sequence number to b. A new producer starts at 0.
func (p *partition) assignSequence(b *batch, owner producer) {
	if p.owner != owner {
		p.owner, p.sequence = owner, 0
	}
	b.owner, b.sequence = owner, p.sequence
	b.renumber, b.stamped = false, false
	p.sequence = nextSequence(p.sequence, b.records)
}

// rejectionError returns the error that stops the sink after Kafka rejected the head batch.
func (p *partition) rejectionError(class Class) error {
	if tooLarge(p.outcome) {
		records, _ := p.head.uncompressedRecords()
		return &target.TooLargeError{Topic: p.topic.name, Size: headerSize + len(records), Limit: p.topic.limit, Index: -1}
	}
	return &ProduceError{Topic: p.topic.name, Partition: p.index, Class: class, Err: p.outcome}
}
