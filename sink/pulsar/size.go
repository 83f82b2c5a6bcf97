package pulsar

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/sink/format"
	"cdcd/sink/target"
)

const (
	entryOverhead    = 4 << 10 // the producer name, the fixed metadata and BookKeeper's framing
	propertyOverhead = 15      // three tags and lengths
	maxExpansion     = 64      // compression adds at most one byte for this many
)

// sizeLimits holds the uncompressed sizes that are certain to fit. The library checks too late:
// it would still send the messages that follow a rejected one.
type sizeLimits struct {
	entry int // the value and metadata of one entry
	chunk int // the least that a full chunk holds; 0 without chunking
	total int // the value and metadata of one message
}

// applySizeLimits lowers the batch and chunk sizes in o to fit the broker's limit.
func applySizeLimits(maxMessageSize int, o *pulsar.ProducerOptions) sizeLimits {
	usable := func(n int) int {
		if o.CompressionType != pulsar.NoCompression {
			n -= n/maxExpansion + maxExpansion
		}
		return max(n, 1)
	}
	l := sizeLimits{entry: usable(maxMessageSize - entryOverhead)}
	l.total = l.entry
	// The library's batch limit excludes a copy of the first message's metadata, and the last one's.
	o.BatchingMaxSize = min(cmp.Or(o.BatchingMaxSize, defaultBatchBytes), uint(l.entry/4))
	if o.EnableChunking {
		// The library's default chunks slightly exceed maxMessageSize. If a bookie rejects one, the
		// broker retries it indefinitely.
		o.ChunkMaxMessageSize = min(cmp.Or(o.ChunkMaxMessageSize, math.MaxUint), uint(l.entry/2))
		l.chunk = usable(int(o.ChunkMaxMessageSize))
		// The library deadlocks on a message with more chunks than its queue holds.
		l.total = usable(min(l.chunk*o.MaxPendingMessages, math.MaxInt32))
	}
	return l
}

// countChunks returns an upper bound for the number of chunks of a value.
func (l sizeLimits) countChunks(size int) int {
	if l.chunk == 0 {
		return 1
	}
	return size/l.chunk + 1
}

// safeSize returns the [format.Record.Size] that fits even if it consists of binary metadata.
func (s *sink) safeSize() int { return min(s.limits.entry, s.limits.total)/4 - len(s.Config.nullKey) }

// measure returns the size of record i as a message, and the limit that applies.
func (s *sink) measure(b *format.Batch, i int) (size, limit int) {
	var m pulsar.ProducerMessage
	size = len(s.setMetadata(&m, b, i, new(headerCache)))
	for name, value := range m.Properties {
		size += len(name) + len(value) + propertyOverhead
	}
	if size *= 2; size > s.limits.entry { // a batch repeats its first message's metadata
		return size, s.limits.entry
	}
	return size + len(b.Value(i)), s.limits.total
}

// Measure implements [target.Measurer]. It omits the partition count, which only cdcd's own
// chunks need.
func (s *sink) Measure(_ context.Context, b *format.Batch, i int) (target.Measurement, error) {
	size, limit := s.measure(b, i)
	return target.Measurement{TooLarge: size > limit, Limit: s.safeSize(), MayCompact: true}, nil
}

// CheckSize implements [target.SizeChecker].
func (s *sink) CheckSize(_ context.Context, b *format.Batch, i int) error {
	r := &b.Records[i]
	if r.Size()+propertyOverhead*len(r.Headers) <= s.safeSize() {
		return nil
	}
	size, limit := s.measure(b, i)
	if size <= limit {
		return nil
	}
	setting := "maxMessageSize"
	if limit != s.limits.entry {
		setting = "producer.maxPendingMessages*chunkMaxMessageSize"
	}
	return &target.TooLargeError{Topic: r.Topic.Name, Size: size, Limit: limit, Setting: setting, Index: i, Checksum: target.Checksum(b.Key(i), b.Value(i))}
}

// explainRejection adds the probable cause to an error about a topic's own size limit. The library
// does not report which message the broker rejected.
func (s *sink) explainRejection(err error) error {
	if !strings.Contains(err.Error(), "maximum message size") {
		return err
	}
	topic, size := s.queue.largest()
	return classify(topic, fmt.Errorf("%w (the largest unacknowledged value has %d bytes and is for this topic)", errors.Unwrap(err), size))
}
