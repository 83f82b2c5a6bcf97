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
	// Timeout limits each request, including its retries. Zero means one minute.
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
		for cursor.offset < end {
			if err := s.scanResponse(ctx, cursor, end); err != nil {
				return err
			}
			s.Progress(done+min(cursor.offset, end)-start, total)
		}
		done += end - start
	}
	return nil
}

// scanResponse fetches once, and delivers the response's records before end.
func (s Scanner) scanResponse(ctx context.Context, cursor *Cursor, end int64) error {
	if err := cursor.advance(ctx, 0); err != nil {
		return fmt.Errorf("partition %d, offset %d: %w", cursor.reader.partition, cursor.offset, err)
	}
	end = min(end, endOffset(cursor.response.RecordBatches))
	for {
		r, err := cursor.Next(ctx, 0, end)
		if r == nil {
			return err
		}
		if err := s.Record(r.ScannedRecord); err != nil {
			return fmt.Errorf("partition %d: record at offset %d: %w", cursor.reader.partition, r.Offset, err)
		}
	}
}
