package kafka

import (
	"context"
	"encoding/binary"
	"math"
	"slices"
	"strings"
	"time"

	"cdcd/sink/format"
	"cdcd/sink/target"
)

const (
	// maxRecordFraming bounds the lengths, attributes and deltas of a batch's first record.
	maxRecordFraming = 4 * maxVarint
	// settingsMaxAge is how long Measure relies on a topic's settings.
	settingsMaxAge = 10 * time.Second
)

// singleBatchSize returns the size of a batch that contains only r.
func singleBatchSize(r *format.Record) int {
	body := recordBody(0, 0, r)
	return headerSize + varintLen(int32(body)) + body
}

// addLarge appends a record whose uncompressed size exceeds its topic's limit. It compresses
// the record immediately, in its own batch, so that an oversized record is rejected while the
// caller can still identify it.
func (k *Kafka) addLarge(ctx context.Context, p *partition, b *format.Batch, i int) error {
	one, size := k.compressRecord(b, i, p.topic.limit, math.MaxInt)
	if one == nil {
		return p.topic.tooLargeError(b, i, size)
	}
	one.boundary, one.boundaryLen = k.ledger.boundaries, headerSize
	for !k.reserve(cap(one.buf)) {
		if err := k.awaitSpace(ctx); err != nil {
			return err
		}
	}
	k.compressed += int64(one.compressed)
	k.ledger.addRecord(one.uncompressedSize())
	k.push(p, one)
	return nil
}

// compressRecord returns a compressed batch that contains only record i, and its size. If the
// size exceeds limit, the batch is nil. Compression ends early once the size exceeds stopAt.
// compressRecord releases k.mu while it works, and does not copy the record.
func (k *Kafka) compressRecord(b *format.Batch, i, limit, stopAt int) (one *batch, size int) {
	r := &b.Records[i]
	if k.codec == nil {
		return nil, singleBatchSize(r)
	}
	k.mu.Unlock()
	defer k.mu.Lock()
	s, headers := k.codec.large.newStream(&k.bufs), r.Headers
	if len(headers) == 0 {
		headers = []byte{0}
	}
	head := append(binary.AppendVarint(nil, int64(recordBody(0, 0, r))), 0, 0, 0) // attributes and both deltas
	for _, field := range [][]byte{binary.AppendVarint(head, int64(r.KeyLen)), b.Key(i), binary.AppendVarint(nil, int64(r.ValueLen)), b.Value(i), headers} {
		for step := range slices.Chunk(field, compressionStep) {
			if size+len(s.out) > stopAt {
				break
			}
			_, _ = s.encoder.Write(step)
			if keep := max(limit, minBufferSize); len(s.out) > keep { // count the excess, but discard it
				size, s.out = size+len(s.out)-keep, s.out[:keep]
			}
		}
	}
	one = &batch{
		buf: k.bufs.get(headerSize)[:headerSize], opened: time.Now(), stream: s, records: 1,
		compressed: singleBatchSize(r) - headerSize, base: r.Timestamp, latest: max(0, r.Timestamp),
	}
	one.frame(k.codec.large, k.wire.attributes, &k.bufs)
	if size += len(one.buf); size > limit {
		k.bufs.put(one.buf)
		return nil, size
	}
	return one, size
}

// wireSize returns the size of the batch in which Append would write record i to t. A result
// above stopAt may be too low.
func (k *Kafka) wireSize(t *topic, b *format.Batch, i, stopAt int) int {
	if size := singleBatchSize(&b.Records[i]); size <= t.limit {
		return size
	}
	one, size := k.compressRecord(b, i, t.limit, stopAt)
	if one != nil {
		k.bufs.put(one.buf)
	}
	return size
}

// CheckSize implements [target.SizeChecker]. Before it rejects a record, it fetches the topic's
// limit again, because an operator may have raised it.
func (k *Kafka) CheckSize(ctx context.Context, b *format.Batch, i int) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	t, err := k.topicFor(ctx, &b.Records[i])
	if err != nil {
		return markRetryable(err)
	}
	size := k.wireSize(t, b, i, math.MaxInt)
	if size <= t.limit {
		return nil
	}
	if err := k.refreshSettings(ctx, t); err != nil || min(size, singleBatchSize(&b.Records[i])) <= t.limit {
		return markRetryable(err)
	}
	return t.tooLargeError(b, i, size)
}

// Measure implements [target.Measurer].
func (k *Kafka) Measure(ctx context.Context, b *format.Batch, i int) (target.Measurement, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	r := &b.Records[i]
	if k.topics[r.Topic.Name] == nil {
		k.discoverTopics(ctx, b.Records[i:])
	}
	t, err := k.topicFor(ctx, r)
	if err == nil && time.Since(t.described) > settingsMaxAge {
		err = k.refreshSettings(ctx, t)
	}
	if err != nil {
		return target.Measurement{}, markRetryable(err)
	}
	// By default, brokers accept no request, and librdkafka decompresses no zstd batch, much above
	// maxInflated.
	limit, size := min(t.limit, maxInflated), singleBatchSize(r)
	if t.codec != "" { // the broker's compression enlarges incompressible data
		limit -= maxCompressedLen(limit) - limit
	}
	m := target.Measurement{Limit: limit - headerSize - maxRecordFraming, Partitions: len(t.partitions), MayCompact: mayCompact(t.policy)}
	m.TooLarge = size > limit && (size > maxInflated || k.brokerRecompresses(t) || k.wireSize(t, b, i, limit) > limit)
	return m, nil
}

// brokerRecompresses reports whether the broker converts t's batches to another codec. It then
// checks their size again.
func (k *Kafka) brokerRecompresses(t *topic) bool {
	return t.codec != "" && t.codec != k.cfg.Compression.String()
}

func mayCompact(policy string) bool { return policy == "" || strings.Contains(policy, "compact") }

// refreshSettings fetches t's settings again. It never lowers the limit, because Append must
// accept the records that were already checked.
func (k *Kafka) refreshSettings(ctx context.Context, t *topic) (err error) {
	var now *topic
	k.withoutLock(func() { now, err = k.lookupTopic(ctx, t.name) })
	if err == nil {
		t.limit, t.policy, t.described = max(t.limit, now.limit), now.policy, now.described
	}
	return err
}

// tooLargeError returns the error for record i of b, whose batch has the given compressed size.
func (t *topic) tooLargeError(b *format.Batch, i, size int) error {
	return &target.TooLargeError{
		Topic: t.name, Size: size, Limit: t.limit, Index: i, Checksum: target.Checksum(b.Key(i), b.Value(i)),
	}
}
