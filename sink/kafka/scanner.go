package kafka

import (
	"context"
	"errors"
	"fmt"
	"time"

	kafkago "github.com/segmentio/kafka-go"
)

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

// Scan reads each partition from its log start offset to the high watermark that it had when the
// scan began. It returns nil only if it has read every such record that Kafka still retains. It
// returns ErrMissingTopic only if the topic does not exist at the start.
func (s Scanner) Scan(ctx context.Context, topic string) error {
	c, err := NewConsumer(s.Config, s.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	var info TopicInfo
	var missing missingTimer
	err = c.retryRequest(ctx, func(ctx context.Context) (err error) {
		if info, err = c.describeRange(ctx, topic); !errors.Is(err, ErrMissingTopic) {
			missing.reset()
		} else if !missing.confirmMissing(time.Now()) {
			return kafkago.UnknownTopicOrPartition // the broker's metadata may be stale
		}
		return err
	})
	if err != nil {
		return err
	}
	var done, total int64
	for p, end := range info.End {
		total += end - info.Start[p]
	}
	cursor := c.NewCursor(topic, readBytes, nil)
	cursor.isolation, cursor.wait = uncommitted, c.client.timeout/2
	for p, end := range info.End {
		start := info.Start[p]
		cursor.MoveTo(int32(p), start)
		cursor.fetched = func(context.Context, int) error {
			s.Progress(done+min(cursor.offset, end)-start, total)
			return nil
		}
		if err := s.scanPartition(ctx, cursor, start, end); err != nil {
			return err
		}
		if done += end - start; end > start {
			s.Progress(done, total)
		}
	}
	return nil
}

func (s Scanner) scanPartition(ctx context.Context, cursor *Cursor, start, end int64) error {
	for {
		r, err := cursor.Next(ctx, start, end)
		if r == nil {
			return err
		}
		if err := s.Record(r.ScannedRecord); err != nil {
			return fmt.Errorf("partition %d: record at offset %d: %w", cursor.reader.partition, r.Offset, err)
		}
	}
}
