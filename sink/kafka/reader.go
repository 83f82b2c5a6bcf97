package kafka

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"go.uber.org/zap"
)

// ErrMissingTopic means that the topic of a Reader, Consumer or Scanner does not exist.
var ErrMissingTopic = errors.New("the topic does not exist")

// Reader consumes partition 0 of a topic. The caller tracks the offset; none is committed to
// Kafka. Read must not be called concurrently. After an error, the next call looks up the
// leader again.
type Reader struct {
	cfg       Config
	topic     string
	client    *client
	partition *partitionReader // nil while the leader is not known
}

// NewReader returns a Reader. It does not connect until the first Read.
func NewReader(c Config, topic string) (*Reader, error) {
	c, err := c.withDefaults()
	if err != nil {
		return nil, err
	}
	cl, err := newClient(c)
	if err != nil {
		return nil, err
	}
	return &Reader{cfg: c, topic: topic, client: cl}, nil
}

// Close closes the connections.
func (r *Reader) Close() { r.client.close() }

// Read calls f for each record starting at offset from, in order and with read_committed
// isolation, and returns the next offset. If there are no records, it blocks for at most wait.
// If f fails, Read returns its error unchanged and does not advance the offset.
//
// If the offset is out of range, because of retention or because the topic was recreated, Read
// returns the earliest offset, like auto.offset.reset=earliest.
//
// Read returns ErrMissingTopic if the topic does not exist, and passes on other broker errors.
func (r *Reader) Read(ctx context.Context, from int64, wait time.Duration, f func(offset int64, key, value []byte) error) (next int64, err error) {
	next, err = r.read(ctx, from, min(wait, r.cfg.RequestTimeout/2), f)
	if err == nil {
		return next, nil
	}
	if r.partition != nil && errors.Is(err, kafkago.OffsetOutOfRange) {
		return r.resetToEarliest(ctx, from)
	}
	r.partition = nil
	return from, err
}

func (r *Reader) read(ctx context.Context, from int64, wait time.Duration, f func(offset int64, key, value []byte) error) (int64, error) {
	if r.partition == nil {
		state, err := r.findLeader(ctx)
		if err != nil {
			return from, err
		}
		r.partition = state
	}
	part, err := r.partition.fetch(ctx, from, wait, committed)
	if err != nil {
		return from, err
	}
	return readBatches(part.RecordBatches, part.AbortedTransactions, from, math.MaxInt64, func(r record) error {
		return f(r.offset, r.key, r.value)
	})
}

func (r *Reader) findLeader(ctx context.Context) (*partitionReader, error) {
	resp, err := r.client.fetchMetadata(ctx, []string{r.topic})
	if err != nil {
		return nil, fmt.Errorf("cannot request metadata from %s for topic %s: %w", brokerList(r.cfg.Brokers), r.topic, err)
	}
	l, err := r.client.newPartitionReader(r.topic, &resp.Topics[0])
	if errors.Is(err, kafkago.UnknownTopicOrPartition) {
		return nil, fmt.Errorf("%w: %s", ErrMissingTopic, r.topic)
	}
	return l, err
}

// resetToEarliest returns the partition's earliest offset, at which reading resumes after an
// OFFSET_OUT_OF_RANGE error.
func (r *Reader) resetToEarliest(ctx context.Context, from int64) (int64, error) {
	first, err := r.partition.listOffset(ctx, earliest, committed)
	if err != nil {
		r.partition = nil
		return from, err
	}
	if from > 0 {
		r.cfg.Logger.Warn("offset is out of range; reading the topic from the earliest offset, so resend any signals that Kafka deleted unread",
			zap.String("topic", r.topic), zap.Int64("offset", from), zap.Int64("first", first))
	}
	return first, nil
}
