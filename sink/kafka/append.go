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
	// The original size of compressed records also counts, unless the link has proved fast
	// enough. A slow link could not send a whole compressed buffer within the transaction timeout.
	for k.held > k.cfg.BufferBytes || k.held+k.compressed > max(k.cfg.BufferBytes, k.throughput.bytes) || k.aheadOfBrokers() ||
		(k.batcher != nil && k.batcher.exceedsBudget(time.Now())) {
		if err := k.awaitSpace(ctx); err != nil {
			return err
		}
	}
	if k.batcher != nil {
		k.batcher.closeIfThrottled()
	}
	k.discoverTopics(ctx, b.Records)
	for i := range b.Records {
		if err := k.addRecord(ctx, b, i); err != nil {
			return markRetryable(err)
		}
	}
	k.cfg.Events.Queue(k.held)
	if g := k.batcher; g != nil && g.active == nil && k.ledger.openInterval().bytes > min(g.limits.stream, minCommitBytes) && g.needsCommitter(time.Now()) {
		wakeUp(k.wakeCommit) // start sending a large transaction before it ends
	}
	return context.Cause(k.ctx)
}

// aheadOfBrokers reports whether buffering more records would only waste memory. The threshold
// is the largest of half the buffer, two requests per lane, and ten round trips of throughput.
// It returns true only between source transactions, so that all buffered records can be
// committed while Append waits.
func (k *Kafka) aheadOfBrokers() bool {
	const lanes = 2 // per broker
	requests := int64(2 * lanes * k.cfg.MaxRequestBytes * len(k.senders))
	return k.batcher != nil && k.batcher.more && k.ledger.tail == 0 && k.held > max(requests, k.cfg.BufferBytes/2, k.throughput.bytes)
}

func (k *Kafka) addRecord(ctx context.Context, b *format.Batch, i int) error {
	r := &b.Records[i]
	t, err := k.topicFor(ctx, r)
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
	dst.setBoundary(k.ledger.boundaries)
	k.ledger.addRecord(dst.add(b.Data, r))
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
	limit := min(k.cfg.BatchSize, p.topic.limit)
	if b := p.lastBatch(); b != nil && k.isFilling(p, b) && b.acceptsTimestamp(r) {
		if n := maxVarint + b.bodySize(r); b.uncompressedSize()+n <= k.uncompressedLimit(p.topic) && k.makeRoom(b, n, limit) {
			return k.growBatch(b, len(b.buf)+n)
		}
	}
	if k.codec != nil {
		limit = min(limit, compressionStep)
	}
	return k.openBatch(p, max(singleBatchSize(r)+maxVarint, min(p.hint, limit)))
}

const (
	// compressionStep is how many bytes of an open batch are compressed at a time. A backlog
	// therefore waits in compressed form, and a batch's compressed size is known as it fills.
	compressionStep = 256 << 10
	// maxUncompressedBatch bounds the memory that a consumer needs to decompress a batch.
	maxUncompressedBatch = 8 << 20
)

// uncompressedLimit returns the maximum size of t's batches before compression.
func (k *Kafka) uncompressedLimit(t *topic) int {
	if t.uncompressedLimit > 0 {
		return t.uncompressedLimit
	}
	return max(maxUncompressedBatch, min(k.cfg.BatchSize, t.limit, maxInflated))
}

// makeRoom reports whether n more bytes fit into b without exceeding limit on the wire. It
// compresses b's records if enough of them have accumulated.
func (k *Kafka) makeRoom(b *batch, n, limit int) bool {
	fits, step := b.maxWireSize(n) <= limit, min(compressionStep, limit/2)
	if k.codec == nil || (fits && len(b.buf)+n <= step) || (len(b.buf) < step/4 && (b.stream == nil || b.stream.done == nil)) {
		return fits
	}
	if b.stream == nil {
		// Encoders may use a quarter of the buffer, and must not enlarge a batch beyond its
		// limit. Other batches are compressed when they are sent.
		if k.encoders+int64(k.codec.encoderSize) > k.cfg.BufferBytes/4 || maxCompressedLen(len(b.buf)) > limit {
			return fits
		}
	}
	before := b.footprint()
	b.compressTail(k.codec, &k.bufs, k.startEncoder)
	if b.maxWireSize(n) > limit {
		b.stream.wait() // replaces the bound with the exact size
	}
	k.updateFootprint(before, b.footprint())
	return b.maxWireSize(n) <= limit
}

// startEncoder runs a compression step in the background, so that batches use several cores.
func (k *Kafka) startEncoder(step func()) {
	if k.ctx.Err() != nil {
		step() // Close may already have waited for the sink's goroutines
		return
	}
	k.spawn(step)
}

// finishLastBatch releases the encoder of p's last batch, which receives no more records.
func (k *Kafka) finishLastBatch(p *partition) {
	if b := p.lastBatch(); b != nil && b.stream != nil {
		before := b.footprint()
		b.frame(k.codec, k.wire.attributes, &k.bufs)
		k.updateFootprint(before, b.footprint())
	}
}

func (k *Kafka) codecOf(p *partition) *compressor {
	if p.raw {
		return nil
	}
	return k.codec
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

// growBatch ensures that b has a capacity of n bytes. It returns nil if the buffer is full.
func (k *Kafka) growBatch(b *batch, n int) *batch {
	if n <= cap(b.buf) {
		return b
	}
	if !k.reserve(roundUp(n) - cap(b.buf)) {
		return nil
	}
	b.buf = k.bufs.grow(b.buf, n)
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
	k.finishLastBatch(p)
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

// updateFootprint updates the byte counts after a batch was compressed, split or acknowledged.
func (k *Kafka) updateFootprint(before, after footprint) {
	k.compressed += int64(after.compressed - before.compressed)
	k.encoders += int64(after.encoders - before.encoders)
	k.releaseLocked(int64(before.held - after.held))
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
