package kafka

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/retry"
)

// maxScannedBatch is the protocol's limit. A batch of a data topic can hold a row of any size.
const maxScannedBatch = math.MaxInt32

// Scanner reads all retained records of a topic, including those of open and aborted
// transactions. It joins no consumer group and creates no topic.
type Scanner struct {
	Config Config
	// Timeout limits each request, including its retries. It must be positive.
	Timeout time.Duration
	// Record is called for each record, in order within a partition. An error ends the scan.
	Record func(ScannedRecord) error
	// Progress is called after each fetch with the numbers of scanned and total offsets.
	Progress func(done, total int64)
}

// ScannedRecord is a record that a [Scanner] has read. Its slices are valid only during the call.
type ScannedRecord struct {
	Key, Value []byte
	Headers    []ScannedHeader
}

// ScannedHeader is a header of a [ScannedRecord].
type ScannedHeader struct{ Name, Value []byte }

// partitionScan holds the unread offsets [next, end) of a partition.
type partitionScan struct {
	partitionReader
	next, end int64
}

// Scan reads each partition from its log start offset to the high watermark that it had when the
// scan began. It returns nil only if it has read every such record that Kafka still retains. It
// returns ErrMissingTopic only if the topic does not exist at the start.
func (s Scanner) Scan(ctx context.Context, topic string) error {
	c, err := s.Config.withDefaults()
	if err != nil {
		return err
	}
	cl, err := newClient(c)
	if err != nil {
		return err
	}
	defer cl.close()
	cl.fetchLimit = maxScannedBatch
	partitions, err := s.findPartitions(ctx, cl, topic)
	if err != nil {
		return err
	}
	var done, total int64
	for _, p := range partitions {
		if err := s.retryOnLeader(ctx, p, p.loadRange); err != nil {
			return fmt.Errorf("partition %d: %w", p.partition, err)
		}
		total += p.end - p.next
	}
	for _, p := range partitions {
		for p.next < p.end {
			from := p.next
			if err := s.scanNext(ctx, p); err != nil {
				return fmt.Errorf("partition %d: %w", p.partition, err)
			}
			done += min(p.next, p.end) - from
			s.Progress(done, total)
		}
	}
	return nil
}

func (s Scanner) findPartitions(ctx context.Context, cl *client, topic string) (partitions []*partitionScan, err error) {
	var missing missingTimer
	err = s.retryRequest(ctx, func(ctx context.Context) error {
		m, err := cl.fetchTopicMetadata(ctx, topic)
		if errors.Is(err, kafkago.UnknownTopicOrPartition) {
			if missing.confirmMissing(time.Now()) {
				return ErrMissingTopic
			}
			cl.brokerIndex.Add(1) // this broker's metadata may be stale
			return err
		}
		missing.reset()
		if err != nil {
			return err
		}
		if len(m.Partitions) == 0 {
			return kafkago.LeaderNotAvailable
		}
		for i := range int32(len(m.Partitions)) {
			partitions = append(partitions, &partitionScan{partitionReader: partitionReader{client: cl, topic: topic, partition: i, leader: leaderOf(m, i)}})
		}
		return nil
	})
	return partitions, err
}

func (c *client) fetchTopicMetadata(ctx context.Context, topic string) (*kmsg.MetadataResponseTopic, error) {
	resp, err := c.fetchMetadata(ctx, []string{topic})
	if err != nil {
		return nil, fmt.Errorf("request metadata from %s: %w", brokerList(c.brokers), err)
	}
	return &resp.Topics[0], annotateMissingACL(codeError(resp.Topics[0].ErrorCode), "Describe", topic)
}

func (s Scanner) retryRequest(ctx context.Context, request func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, s.Timeout)
	defer cancel()
	var last error
	for n := 1; limited.Err() == nil; n++ {
		err := request(limited)
		if err == nil || errors.Is(err, ErrMissingTopic) || Classify(Write, err) == Fatal {
			return err
		}
		if last == nil || limited.Err() == nil {
			last = err // prefer a real error to one caused by the timeout
		}
		_ = retry.Sleep(limited, retryDelay(n))
	}
	if ctx.Err() != nil || last == nil {
		return limited.Err()
	}
	return fmt.Errorf("timed out after %s: %w", s.Timeout, last)
}

// retryOnLeader is like retryRequest, but looks up the partition's leader after each failure.
func (s Scanner) retryOnLeader(ctx context.Context, p *partitionScan, request func(context.Context) error) error {
	return s.retryRequest(ctx, func(ctx context.Context) error {
		if p.leader == anyBroker {
			m, err := p.client.fetchTopicMetadata(ctx, p.topic)
			if err != nil {
				return err
			}
			if p.leader = leaderOf(m, p.partition); p.leader == anyBroker {
				return kafkago.LeaderNotAvailable
			}
		}
		err := request(ctx)
		if err != nil {
			p.leader = anyBroker
		}
		return err
	})
}

func (p *partitionScan) loadRange(ctx context.Context) (err error) {
	if p.next, err = p.listOffset(ctx, earliest, uncommitted); err != nil {
		return err
	}
	if p.end, err = p.listOffset(ctx, latest, uncommitted); err == nil && (p.next < 0 || p.end < p.next) {
		return fmt.Errorf("the broker reported the invalid offset range %d to %d", p.next, p.end)
	}
	return err
}

// scanNext processes one Fetch response. It advances p.next or fails.
func (s Scanner) scanNext(ctx context.Context, p *partitionScan) error {
	var batches []byte
	err := s.retryOnLeader(ctx, p, func(ctx context.Context) (err error) {
		batches, err = p.fetchBatches(ctx)
		return err
	})
	if err != nil {
		return err
	}
	return p.decodeBatches(batches, s.Record)
}

// fetchBatches returns at least one unread batch, or advances p.next past deleted records.
func (p *partitionScan) fetchBatches(ctx context.Context) ([]byte, error) {
	part, err := p.fetch(ctx, p.next, p.client.timeout/2, uncommitted)
	if errors.Is(err, kafkago.OffsetOutOfRange) {
		if start, listErr := p.listOffset(ctx, earliest, uncommitted); listErr == nil && start > p.next {
			p.next = start
			return nil, nil
		}
	}
	if err != nil {
		return nil, err
	}
	for h, rest, ok := cutBatch(part.RecordBatches); ok; h, rest, ok = cutBatch(rest) {
		if h.lastOffset() >= p.next {
			return part.RecordBatches, nil
		}
	}
	// An empty response does not prove that the rest was compacted. A new leader or a slow
	// read from tiered storage causes one too.
	return nil, fmt.Errorf("fetch returned no records at offset %d, before the end offset %d", p.next, p.end)
}

func (p *partitionScan) decodeBatches(b []byte, f func(ScannedRecord) error) error {
	var headers []ScannedHeader
	deliver := func(r record) (err error) {
		if headers, err = appendScannedHeaders(headers[:0], r.headers); err == nil {
			err = f(ScannedRecord{Key: r.key, Value: r.value, Headers: headers})
		}
		if err != nil {
			return fmt.Errorf("record at offset %d: %w", r.offset, err)
		}
		return nil
	}
	for h, rest, ok := cutBatch(b); ok; h, rest, ok = cutBatch(rest) {
		if err := h.validate(); err != nil {
			return err
		}
		if h.attributes()&attrControl == 0 {
			if err := h.forEachRecord(p.next, p.end, maxScannedBatch, deliver); err != nil {
				return err
			}
		}
		p.next = max(p.next, h.lastOffset()+1)
	}
	return nil
}

func appendScannedHeaders(headers []ScannedHeader, b []byte) ([]ScannedHeader, error) {
	count, b, err := cutVarint(b)
	for ; count > 0 && err == nil; count-- {
		var h ScannedHeader
		if h.Name, b, err = cutBytes(b); err == nil {
			h.Value, b, err = cutBytes(b)
		}
		headers = append(headers, h)
	}
	return headers, err
}
