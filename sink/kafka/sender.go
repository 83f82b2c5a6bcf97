package kafka

import (
	"slices"
	"time"
)

// sender assembles the Produce requests for the partitions that one broker leads. Fields are
// guarded by Kafka.mu.
type sender struct {
	k      *Kafka
	broker int32

	// The second lane takes half of the partitions under heavy load, because a broker handles
	// only one request at a time per connection. It is nil until it is needed.
	main, second   *lane
	bulkPartitions int // the last partition.bulkRank assigned

	ready       []*partition // partitions with batches to send, oldest first
	maxBytes    int          // request size limit; lowered after repeated disconnects
	disconnects int          // consecutive requests that ended in a disconnect

	succeeded int // successful requests since maxBytes changed
	growAfter int // a lowered maxBytes doubles after this many successes
}

// idleWait is how long a goroutine without work sleeps unless it is woken.
const idleWait = time.Hour

// enqueue adds p to the send queue of its leader if p has a batch that may be sent.
func (k *Kafka) enqueue(p *partition) {
	if p.leader < 0 {
		if p.hasPending() {
			k.requestRefresh()
		}
		return
	}
	b := k.sendableBatch(p)
	if b == nil {
		return
	}
	s := k.senderFor(p.leader)
	if !p.queued {
		p.queued = true
		s.ready = append(s.ready, p)
	}
	if l := s.laneFor(p); l.justifiesRequest(p, b) {
		wakeUp(l.wake)
	}
}

// sendableBatch returns p's next batch, or nil if it must wait for a response or for its Kafka
// transaction.
func (k *Kafka) sendableBatch(p *partition) *batch {
	b, g := p.nextBatch(k.owner), k.batcher
	if b == nil || (g != nil && (b.interval != g.active || p.joined != g.active)) {
		return nil
	}
	return b
}

// isFilling reports whether more records can be added to p's batch b.
func (k *Kafka) isFilling(p *partition, b *batch) bool {
	return b == p.lastBatch() && !b.framed && k.canExtend(b)
}

// senderFor returns the broker's sender, starting it on first use.
func (k *Kafka) senderFor(broker int32) *sender {
	if s := k.senders[broker]; s != nil {
		return s
	}
	s := &sender{k: k, broker: broker, maxBytes: k.cfg.MaxRequestBytes}
	s.main = s.startLane()
	k.senders[broker] = s
	return s
}

// dequeue removes p from the broker's send queue.
func (s *sender) dequeue(p *partition) {
	s.ready = slices.DeleteFunc(s.ready, func(q *partition) bool { return q == p })
	p.queued = false
}

// wakeLanes makes the lanes check the send queue again.
func (s *sender) wakeLanes() {
	if len(s.ready) == 0 {
		return
	}
	wakeUp(s.main.wake)
	if s.second != nil {
		wakeUp(s.second.wake)
	}
}

// bulkBatchSize is the batch size from which a partition may use the second lane.
const bulkBatchSize = 128 << 10

// laneFor returns the lane for p's next batch. A partition's first batch in a transaction uses
// the main lane, because the leader verifies it with the coordinator, and rejects one of two
// concurrent verifications (Kafka's AddPartitionsToTxnManager).
func (s *sender) laneFor(p *partition) *lane {
	if !p.pipelined || p.hint < bulkBatchSize {
		return s.main
	}
	if p.bulkRank == 0 {
		s.bulkPartitions++
		p.bulkRank = s.bulkPartitions
	}
	if p.bulkRank%2 == 1 {
		return s.main
	}
	if s.second == nil {
		s.second = s.startLane()
	}
	return s.second
}

// batchFor returns the batch that p can send on l now, or nil and how long to wait.
func (l *lane) batchFor(p *partition, now time.Time) (*batch, time.Duration) {
	b := l.k.sendableBatch(p)
	if b == nil || l.laneFor(p) != l || (p.inFlight > 0 && (p.lane != l || l.k.isFilling(p, b))) {
		return nil, idleWait
	}
	if d := p.sendDelay(now, l.k.effectiveLinger()); d > 0 {
		return nil, d
	}
	return b, idleWait
}

// justifiesRequest reports whether l should start a request for p's batch b. While a request is
// in flight, only a complete batch justifies another, so light loads cause few requests.
func (l *lane) justifiesRequest(p *partition, b *batch) bool {
	return l.inFlight == 0 || l.k.waiters > 0 || !l.k.isFilling(p, b)
}

// requestDelay returns how long l must wait before its next request.
func (l *lane) requestDelay(now time.Time) time.Duration {
	wait := idleWait
	if l.k.owner == noProducer {
		return wait
	}
	for _, p := range l.ready {
		b, d := l.batchFor(p, now)
		if b != nil && l.justifiesRequest(p, b) {
			return 0
		}
		wait = min(wait, d)
	}
	return wait
}

// nextRequest selects the batches for l's next request. If none is due, it returns nil and how
// long to wait.
func (l *lane) nextRequest() (*produceRequest, time.Duration) {
	k := l.k
	k.mu.Lock()
	defer k.mu.Unlock()
	now := time.Now()
	if wait := l.requestDelay(now); wait > 0 {
		return nil, wait
	}
	r, size := &produceRequest{}, 0
	l.ready = slices.DeleteFunc(l.ready, func(p *partition) bool {
		b, _ := l.batchFor(p, now)
		if b == nil || (size > 0 && size+b.maxWireSize(0) > l.maxBytes) {
			return false
		}
		size += b.maxWireSize(0)
		r.writes = append(r.writes, partitionWrite{partition: p, batch: b})
		return true
	})
	for _, w := range r.writes {
		w.queued = false
		w.startWrite(l, k.owner)
		k.enqueue(w.partition)
	}
	l.inFlight++
	return r, 0
}

func (k *Kafka) effectiveLinger() time.Duration {
	if k.waiters > 0 || k.batcher != nil {
		return 0
	}
	return k.cfg.Linger
}
