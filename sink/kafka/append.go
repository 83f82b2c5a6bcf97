package kafka

import (
	"context"
	"time"

	"cdcd/sink/format"
	"cdcd/sink/target"
)

// maxVarint is the maximum size in bytes of a record's length prefix.
const maxVarint = 5

// Append copies the records of b to the end of their partitions' queues. It blocks while
// Config.BufferBytes is exceeded, while far more records are buffered than can be in flight,
// and while it looks up or creates a new topic. It returns a *TooLargeError if a record exceeds
// its topic's max.message.bytes. If the sink has stopped, it returns the cause.
func (k *Kafka) Append(ctx context.Context, b *format.Batch) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	// Commit uses buffer space without blocking, so the buffer may already exceed its limit.
	for k.held > k.cfg.BufferBytes || k.aheadOfBrokers() {
		if err := k.awaitSpace(ctx); err != nil {
			return err
		}
	}
	k.discoverTopics(ctx, b.Records)
	for i := range b.Records {
		if err := k.addRecord(ctx, b, i); err != nil {
			return markRetryable(err)
		}
	}
	k.cfg.Events.Queue(k.held)
	if g := k.batcher; g != nil && g.active == nil && k.ledger.openInterval().bytes > g.limits.stream {
		wakeUp(k.wakeCommit) // start sending a large transaction before it ends
	}
	return context.Cause(k.ctx)
}

// aheadOfBrokers reports whether buffering more records would only waste memory: the buffer is
// half full, and holds twice as much as can be in flight. It returns true only between source
// transactions, so that all buffered records can be committed while Append waits.
func (k *Kafka) aheadOfBrokers() bool {
	const lanes = 2 // maximum concurrent Produce requests per broker
	maxInFlight := int64(lanes * k.cfg.MaxRequestBytes * len(k.senders))
	return k.batcher != nil && k.batcher.more && k.ledger.tail == 0 && k.held > max(2*maxInFlight, k.cfg.BufferBytes/2)
}

func (k *Kafka) addRecord(ctx context.Context, b *format.Batch, i int) error {
	r := &b.Records[i]
	t, err := k.topicFor(ctx, r.Topic)
	if err != nil {
		return err
	}
	n, ok := r.Partition(len(t.partitions))
	if !ok {
		return &target.PartitionError{Topic: t.name, Partition: n, Count: len(t.partitions), Index: i}
	}
	p := t.partitions[n]
	if singleBatchSize(r) > t.limit {
		return k.addLarge(ctx, p, b, i)
	}
	dst, err := k.awaitBatch(ctx, p, r)
	if err != nil {
		return err
	}
	dst.markBoundary(k.ledger.boundaries)
	k.ledger.addRecord(dst.add(b.Data, r))
	return nil
}

// singleBatchSize returns the size of a batch that contains only r.
func singleBatchSize(r *format.Record) int {
	body := recordBody(0, 0, r)
	return headerSize + varintLen(int32(body)) + body
}

// addLarge appends a record whose uncompressed size exceeds its topic's limit. It compresses
// the record immediately, in its own batch, so that an oversized record is rejected while the
// caller can still identify it.
func (k *Kafka) addLarge(ctx context.Context, p *partition, b *format.Batch, i int) error {
	r := &b.Records[i]
	size := singleBatchSize(r)
	if k.codec == nil {
		return &target.TooLargeError{Topic: p.topic.name, Size: size, Limit: p.topic.limit, Index: i}
	}
	one := &batch{buf: k.bufs.get(size)[:headerSize], opened: time.Now()}
	one.markBoundary(k.ledger.boundaries)
	one.add(b.Data, r)
	one.frame(k.codec, k.wire.attributes, one.opened, &k.bufs)
	if len(one.buf) > p.topic.limit {
		return &target.TooLargeError{Topic: p.topic.name, Size: len(one.buf), Limit: p.topic.limit, Index: i}
	}
	for !k.reserve(cap(one.buf)) {
		if err := k.awaitSpace(ctx); err != nil {
			return err
		}
	}
	k.ledger.addRecord(size)
	k.push(p, one)
	return nil
}

// awaitBatch returns p's open batch with capacity for r, waiting for buffer space if necessary.
func (k *Kafka) awaitBatch(ctx context.Context, p *partition, r *format.Record) (*batch, error) {
	for {
		if b := k.tryBatch(p, r); b != nil {
			return b, nil
		}
		if err := k.awaitSpace(ctx); err != nil {
			return nil, err
		}
	}
}

// tryBatch is awaitBatch without waiting. It returns nil if the buffer is full.
func (k *Kafka) tryBatch(p *partition, r *format.Record) *batch {
	limit := min(k.cfg.BatchSize-p.topic.batchReduction, p.topic.limit)
	if b := p.lastBatch(); b != nil && k.isFilling(p, b) && b.acceptsTimestamp(r) {
		switch need := len(b.buf) + maxVarint + b.bodySize(r); {
		case need <= min(limit, cap(b.buf)):
			return b
		case need <= limit:
			return k.growBatch(b, need)
		}
	}
	return k.openBatch(p, max(singleBatchSize(r)+maxVarint, min(p.hint, limit)))
}

// openBatch adds a batch with a capacity of n bytes to p. It returns nil if the buffer is full.
func (k *Kafka) openBatch(p *partition, n int) *batch {
	if !k.reserve(roundUp(n)) {
		return nil
	}
	b := &batch{buf: k.bufs.get(n)[:headerSize], opened: time.Now()}
	k.push(p, b)
	return b
}

// growBatch increases b's capacity to n bytes. It returns nil if the buffer is full.
func (k *Kafka) growBatch(b *batch, n int) *batch {
	if !k.reserve(roundUp(n) - cap(b.buf)) {
		return nil
	}
	old := b.buf
	b.buf = append(k.bufs.get(n), old...)
	k.bufs.put(old)
	return b
}

// push appends b to p's queue, and counts b as unacknowledged in the newest interval. An
// interval is a group of records that are committed together.
func (k *Kafka) push(p *partition, b *batch) { k.pushInto(k.ledger.openInterval(), p, b) }

func (k *Kafka) pushInto(in *interval, p *partition, b *batch) {
	b.interval = k.ledger.addBatch(in)
	if k.batcher != nil {
		k.batcher.trackPartition(in, p)
	}
	p.queue = append(p.queue, b)
	k.enqueue(p)
}

// reserve counts n bytes against Config.BufferBytes and reports whether they fit. An empty
// buffer accepts any size.
func (k *Kafka) reserve(n int) bool {
	if k.held > 0 && k.held+int64(n) > k.cfg.BufferBytes {
		return false
	}
	k.held += int64(n)
	return true
}

// release frees n reserved bytes.
func (k *Kafka) release(n int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.releaseLocked(n)
}

func (k *Kafka) releaseLocked(n int64) {
	k.held -= n
	if k.space != nil {
		close(k.space)
		k.space = nil
	}
}

// awaitSpace releases the lock and waits until buffer space is freed.
func (k *Kafka) awaitSpace(ctx context.Context) error {
	if k.space == nil {
		k.space = make(chan struct{})
		if k.batcher != nil {
			// The buffer is full, so the current transaction must be sent before it is
			// complete.
			wakeUp(k.wakeCommit)
		}
	}
	return k.await(ctx, k.space)
}
