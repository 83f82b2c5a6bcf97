package kafka

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/sink/target"
)

const (
	// readStep is the number of offsets in the first step of the backward search for the last
	// state record.
	readStep  = 64
	readBytes = 8 << 20
)

// Isolation levels and special timestamps of ListOffsets and Fetch.
const (
	uncommitted, committed int8 = 0, 1
	latest, earliest            = -1, -2
)

// errOpenTransaction means that another producer has an open transaction in the state topic. A
// read_committed fetch stops there, so it could miss the latest position.
var errOpenTransaction = errors.New("another producer has an open transaction in the state topic; if it does not time out, do not abort it, because it may be committed. " +
	"Delete the state topic, rewind to before it with cdcd offsets reset --connector NAME --to TIME, then run cdcd verify NAME --repair")

// partitionReader reads one partition from its leader.
type partitionReader struct {
	client    *client
	topic     string
	partition int32
	leader    int32
}

// lastState returns the last committed record that holds the connector's position. It searches
// the state topic backwards in growing steps, because transaction markers, aborted records and
// offsets removed by compaction may follow that record.
func (l *partitionReader) lastState(ctx context.Context) (target.StateRecord, bool, error) {
	start, end, err := l.offsetRange(ctx)
	if err != nil {
		return target.StateRecord{}, false, err
	}
	return l.lastStateIn(ctx, start, end)
}

// lastStateIn returns the last state record in the offset range [start, end).
func (l *partitionReader) lastStateIn(ctx context.Context, start, end int64) (target.StateRecord, bool, error) {
	for to, step := end, int64(readStep); to > start; step *= 4 {
		from := max(start, to-step)
		var last []byte
		err := l.read(ctx, from, to, func(r record) error {
			if string(r.key) == stateKey {
				last = r.value
			}
			return nil
		})
		if err != nil {
			return target.StateRecord{}, false, err
		}
		if last != nil {
			r, err := parseState(last)
			return r, err == nil, err
		}
		to = from
	}
	return target.StateRecord{}, false, nil
}

// readTables returns all table definitions in the state topic, in offset order. If a version
// number appears twice, the later record takes precedence.
func (l *partitionReader) readTables(ctx context.Context) ([]target.TableRecord, error) {
	start, end, err := l.offsetRange(ctx)
	if err != nil {
		return nil, err
	}
	var all []target.TableRecord
	err = l.read(ctx, start, end, func(r record) error {
		if !strings.HasPrefix(string(r.key), "table/") || r.value == nil {
			return nil
		}
		t, err := parseTable(string(r.key), r.value)
		all = append(all, t)
		return err
	})
	return all, err
}

// offsetRange returns the log start offset and the last stable offset. It also returns
// errOpenTransaction if the latter is below the high watermark.
func (l *partitionReader) offsetRange(ctx context.Context) (start, end int64, err error) {
	if start, err = l.listOffset(ctx, earliest, uncommitted); err != nil {
		return 0, 0, err
	}
	high, err := l.listOffset(ctx, latest, uncommitted)
	if err != nil {
		return 0, 0, err
	}
	if end, err = l.listOffset(ctx, latest, committed); err == nil && end < high {
		err = errOpenTransaction
	}
	return start, end, err
}

func (l *partitionReader) listOffset(ctx context.Context, timestamp int64, isolation int8) (int64, error) {
	req := kmsg.NewPtrListOffsetsRequest()
	req.SetVersion(4)
	req.ReplicaID, req.IsolationLevel = -1, isolation
	p := kmsg.NewListOffsetsRequestTopicPartition()
	p.Partition, p.Timestamp, p.CurrentLeaderEpoch = l.partition, timestamp, -1
	req.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: l.topic, Partitions: []kmsg.ListOffsetsRequestTopicPartition{p}}}
	r, err := l.client.do(ctx, l.leader, req)
	if err != nil {
		return 0, err
	}
	resp := r.(*kmsg.ListOffsetsResponse)
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return 0, kafkago.NetworkException
	}
	found := &resp.Topics[0].Partitions[0]
	return found.Offset, annotateMissingACL(codeError(found.ErrorCode), "Describe", l.topic)
}

// read calls f for each committed record in the offset range [from, to).
func (l *partitionReader) read(ctx context.Context, from, to int64, f func(record) error) error {
	for emptyFetches := 0; from < to; {
		part, err := l.fetch(ctx, from, stateWait, committed)
		if err != nil {
			return err
		}
		next, err := readBatches(part.RecordBatches, part.AbortedTransactions, from, to, f)
		if err != nil {
			return fmt.Errorf("sink: topic %s: %w", l.topic, err)
		}
		if next > from {
			from, emptyFetches = next, 0
		} else if emptyFetches++; emptyFetches > 3 {
			return fmt.Errorf("sink: topic %s: fetch returned no records at offset %d, before the end offset %d: %w", l.topic, from, to, kafkago.NetworkException)
		}
	}
	return nil
}

// stateWait is the maximum wait time for Fetch requests on the state topic.
const stateWait = 100 * time.Millisecond

// fetch requests the records starting at the given offset. If there are none, the broker waits
// for new ones for at most the given duration.
func (l *partitionReader) fetch(ctx context.Context, from int64, wait time.Duration, isolation int8) (*kmsg.FetchResponseTopicPartition, error) {
	req := kmsg.NewPtrFetchRequest()
	req.SetVersion(11)
	req.ReplicaID, req.IsolationLevel, req.SessionEpoch = -1, isolation, -1
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = int32(wait.Milliseconds()), 1, readBytes
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes, p.CurrentLeaderEpoch = l.partition, from, readBytes, -1
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.Partitions = l.topic, append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	r, err := l.client.do(ctx, l.leader, req)
	if err != nil {
		return nil, err
	}
	resp := r.(*kmsg.FetchResponse)
	if err := codeError(resp.ErrorCode); err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, kafkago.NetworkException
	}
	part := &resp.Topics[0].Partitions[0]
	return part, annotateMissingACL(codeError(part.ErrorCode), "Read", l.topic)
}
