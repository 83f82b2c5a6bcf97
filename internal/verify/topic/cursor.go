package topic

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// The settings of a Fetch request.
const (
	scanBytes       = 4 << 20
	lookupBytes     = 256 << 10
	fetchWaitMillis = 500
	readCommitted   = 1
)

// cursor iterates over the committed records of one partition. It holds one Fetch response and one
// decompressed batch.
type cursor struct {
	client     *Client
	decoder    *batchDecoder
	topic      string
	partition  int32
	fetchBytes int32

	records  []*kgo.Record                    // the unread records of the current batch
	offset   int64                            // the offset after the current batch
	response kmsg.FetchResponseTopicPartition // contains the batches after the current one
}

// seek discards the buffered records and moves to an offset.
func (c *cursor) seek(offset int64) {
	c.records, c.response.RecordBatches, c.offset = nil, nil, offset
}

// next returns the next record in [from, end), or nil if there is none. The record is valid until
// the next call.
func (c *cursor) next(ctx context.Context, from, end int64) (*kgo.Record, error) {
	for {
		for len(c.records) > 0 {
			r := c.records[0]
			if r.Offset >= end {
				return nil, nil
			}
			if c.records = c.records[1:]; r.Offset >= from {
				return r, nil
			}
		}
		if max(c.offset, from) >= end {
			return nil, nil
		}
		if err := c.advance(ctx, from); err != nil {
			return nil, fmt.Errorf("read topic %s, partition %d, offset %d: %w", c.topic, c.partition, c.offset, err)
		}
	}
}

// advance decodes the next batch or, if none is buffered, fetches more. It decodes buffered batches
// before from too, because they may contain abort markers.
func (c *cursor) advance(ctx context.Context, from int64) (err error) {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if firstBatchSize(c.response.RecordBatches) > 0 {
		before := c.offset
		if c.records, c.offset, err = c.decoder.decodeNext(&c.response, c.offset); err == nil && c.offset == before {
			return errors.New("the broker returned a corrupt batch, or one before this offset")
		}
		return err
	}
	c.seek(max(c.offset, from))
	l := c.client.cachedLayout(c.topic)
	err = c.client.retryRequest(ctx, func(ctx context.Context) (err error) {
		if int(c.partition) >= len(l.leaders) {
			if l, err = c.client.refreshLayout(ctx, c.topic); err != nil {
				return err
			}
		}
		if err = c.fetch(ctx, l); err != nil {
			l = layout{} // the leader may have changed
		}
		return err
	})
	if err != nil {
		return err
	}
	return c.client.limitRate(ctx, len(c.response.RecordBatches))
}

// fetch buffers at least one batch, or moves the cursor past expired offsets.
func (c *cursor) fetch(ctx context.Context, l layout) error {
	if int(c.partition) >= len(l.leaders) || l.leaders[c.partition] < 0 {
		return kerr.LeaderNotAvailable
	}
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes = c.partition, c.offset, c.fetchBytes
	request := kmsg.NewPtrFetchRequest()
	request.MinBytes, request.MaxBytes, request.MaxWaitMillis, request.IsolationLevel = 1, c.fetchBytes, fetchWaitMillis, readCommitted
	request.Topics = []kmsg.FetchRequestTopic{{Topic: c.topic, TopicID: l.id, Partitions: []kmsg.FetchRequestTopicPartition{p}}}
	response, err := request.RequestWith(ctx, c.client.kafka.Broker(int(l.leaders[c.partition])))
	switch {
	case err != nil:
		return err
	case response.ErrorCode != 0:
		return kerr.ErrorForCode(response.ErrorCode)
	case len(response.Topics) != 1 || len(response.Topics[0].Partitions) != 1:
		return errors.New("the broker returned an empty response, as it does if the client exceeds its quota")
	}
	c.response = response.Topics[0].Partitions[0]
	switch err := kerr.ErrorForCode(c.response.ErrorCode); {
	case errors.Is(err, kerr.OffsetOutOfRange):
		return c.skipExpired(ctx, l)
	case err != nil || firstBatchSize(c.response.RecordBatches) > 0:
		return err
	case c.response.LastStableOffset < c.response.HighWatermark:
		return fmt.Errorf("a Kafka transaction is still open at offset %d (see kafka-transactions describe-producers)", c.response.LastStableOffset)
	}
	// This is not a compaction gap, which ends at the next batch. A new leader or a slow read from
	// tiered storage causes it.
	return errors.New("the broker returned no records")
}

func (c *cursor) skipExpired(ctx context.Context, l layout) error {
	start, err := c.client.listOffsets(ctx, c.topic, l, earliest)
	if err != nil {
		return err
	}
	if start[c.partition] <= c.offset {
		return errors.New("the partition was truncated before this offset; run the command with --restart")
	}
	c.seek(start[c.partition])
	return nil
}
