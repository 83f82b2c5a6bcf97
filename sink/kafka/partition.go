package kafka

import (
	"slices"
	"time"

	"cdcd/sink/target"
)

// maxBatchesInFlight limits the unacknowledged batches of one partition. A broker detects
// duplicates only among a producer's last five batches.
const maxBatchesInFlight = 5

// partition is the ordered queue of batches for one partition. These rules keep the order:
//
//   - All batches in flight use one connection.
//   - The first batch of a producer or transaction is sent alone, because a broker without
//     producer state accepts any sequence number.
//   - After an error, nothing is sent until all responses have arrived. The oldest
//     unacknowledged batch is then resent alone.
//
// Fields are guarded by Kafka.mu, except that a lane writes a batch without the lock.
type partition struct {
	topic  *topic
	index  int32
	leader int32 // broker id, anyBroker while not known

	window []*batch // the unacknowledged batches that have sequence numbers, oldest first
	queue  []*batch // the batches after the window; new records go to the last one

	inFlight  int   // batches without a response
	lane      *lane // the lane that carries them
	bulkRank  int   // selects the lane for large batches; 0 until the first one
	pipelined bool  // the leader has the producer's state, so several batches may be in flight
	queued    bool  // the partition is in its leader's send queue
	failed    bool  // window[0] failed, and responses to later batches are outstanding
	notBefore time.Time
	outcome   error // result of the last attempt to write the oldest batch

	owner    producer // the producer ID that the sequence number is valid for
	sequence int32
	raw      bool      // batches are not compressed
	joined   *interval // the last transaction in which the partition may send batches
	added    *interval // the last transaction to which the sink itself has added the partition
	involved *interval // the newest transaction with a batch for this partition
	end      int64     // the offset after the last acknowledged batch, or 0
	hint     int       // size of the previous batch, used to size the next one
}

// lastBatch returns the newest queued batch, or nil.
func (p *partition) lastBatch() *batch {
	if len(p.queue) == 0 {
		return nil
	}
	return p.queue[len(p.queue)-1]
}

// batchAt returns the ith unacknowledged batch, or nil.
func (p *partition) batchAt(i int) *batch {
	if i < len(p.window) {
		return p.window[i]
	}
	if i -= len(p.window); i < len(p.queue) {
		return p.queue[i]
	}
	return nil
}

// hasPending reports whether p has unacknowledged batches.
func (p *partition) hasPending() bool { return p.batchAt(0) != nil }

// nextBatch returns the batch to send next. It returns nil if there is none, or if p must first
// wait for a response.
func (p *partition) nextBatch(owner producer) *batch {
	if p.inFlight > 0 && (!p.pipelined || p.owner != owner || p.inFlight == maxBatchesInFlight) {
		return nil
	}
	return p.batchAt(p.inFlight)
}

// sendDelay returns the remaining retry backoff or, if the only batch is still filling, the
// remaining linger time.
func (p *partition) sendDelay(now time.Time, linger time.Duration) time.Duration {
	wait := p.notBefore.Sub(now)
	if len(p.window) == 0 && len(p.queue) == 1 {
		wait = max(wait, p.queue[0].opened.Add(linger).Sub(now))
	}
	return wait
}

// startWrite marks the next batch as in flight on l. A new batch gets the next sequence number,
// and a retried batch keeps its own.
func (p *partition) startWrite(l *lane, owner producer) {
	if p.inFlight == len(p.window) {
		b := p.queue[0]
		p.queue[0] = nil
		p.window, p.queue, p.hint = append(p.window, b), p.queue[1:], b.uncompressedSize()
		if p.owner != owner {
			p.owner, p.sequence, p.pipelined = owner, 0, false
		}
		b.owner, b.sequence, b.stamped = owner, p.sequence, false
		p.sequence = nextSequence(p.sequence, b.records)
		if watched := p.watched(); watched != nil {
			b.minOffset = watched.acknowledgedEnd()
		}
	}
	p.lane = l
	p.inFlight++
}

// requeueWindow returns the window's batches to the queue, so that they are numbered again.
func (p *partition) requeueWindow() {
	p.queue, p.window = slices.Concat(p.window, p.queue), nil
}

// resetTimestamps gives all batches of the window new timestamps when they are resent.
func (p *partition) resetTimestamps() {
	for _, b := range p.window {
		b.stamped = false
	}
}

// anyMaybeWritten reports whether the broker may have stored one of the batches.
func anyMaybeWritten(batches []*batch) bool {
	return slices.ContainsFunc(batches, func(b *batch) bool { return b.maybeWritten })
}

// rejectionError returns the error that stops the sink after Kafka rejected the oldest batch.
func (p *partition) rejectionError(class Class) error {
	if tooLarge(p.outcome) {
		size := p.window[0].uncompressedSize()
		return &target.TooLargeError{
			Topic: p.topic.name, Size: size, Limit: p.topic.limit, Index: -1, Checksum: target.Checksum(p.window[0].firstRecord()),
		}
	}
	return &ProduceError{Topic: p.topic.name, Partition: p.index, Class: class, Err: p.outcome}
}
