package checker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// fetchBytes is the maximum size of one fetch from a partition.
const fetchBytes = 4 << 20

// extent holds a partition's leader and the range of offsets to read.
type extent struct {
	topic  string
	number int32
	id     [16]byte // topic ID
	leader int32
	start  int64
	stable int64 // last stable offset; earlier transactions are decided
	// high is the high watermark. It is queried after the last stable offset, so that it covers
	// the markers of all transactions below that offset.
	high int64
}

// listExtents returns the extent of every partition of the topics. It skips missing topics,
// because a topic is created with its first record.
func listExtents(ctx context.Context, cl *kgo.Client, topics ...string) ([]extent, error) {
	admin := kadm.NewClient(cl)
	details, err := admin.ListTopicsWithInternal(ctx, topics...)
	if err != nil {
		return nil, err
	}
	for name, topic := range details {
		switch {
		case errors.Is(topic.Err, kerr.UnknownTopicOrPartition):
			delete(details, name)
		case topic.Err != nil:
			return nil, fmt.Errorf("topic %s: %w", name, topic.Err)
		}
	}
	if len(details) == 0 {
		return nil, nil
	}
	lists, err := listOffsets(ctx, admin, details.Names())
	if err != nil {
		return nil, err
	}
	var out []extent
	for _, topic := range details.Sorted() {
		for _, p := range topic.Partitions.Sorted() {
			e := extent{topic: topic.Topic, number: p.Partition, id: topic.ID, leader: p.Leader}
			for i, at := range []*int64{&e.start, &e.stable, &e.high} {
				o, _ := lists[i].Lookup(e.topic, e.number)
				*at = o.Offset
			}
			out = append(out, e)
		}
	}
	return out, nil
}

// listOffsets returns the start offsets, last stable offsets and end offsets of topics.
func listOffsets(ctx context.Context, admin *kadm.Client, topics []string) (lists [3]kadm.ListedOffsets, err error) {
	for i, list := range []func(context.Context, ...string) (kadm.ListedOffsets, error){
		admin.ListStartOffsets, admin.ListCommittedOffsets, admin.ListEndOffsets,
	} {
		if lists[i], err = list(ctx, topics...); err == nil {
			err = lists[i].Error()
		}
		if err != nil {
			return lists, fmt.Errorf("list the offsets of %v: %w", topics, err)
		}
	}
	return lists, nil
}

// rawReader reads the batches of a partition as they are stored, including those of aborted
// transactions.
type rawReader struct {
	client       *kgo.Client
	decompressor kgo.Decompressor
	extent       extent
}

// read passes every batch of the partition to the first callback, and every aborted transaction
// that the broker lists to the second. It reads up to the high watermark, because while a
// transaction is open, the markers of earlier transactions may lie beyond the last stable
// offset.
func (r *rawReader) read(ctx context.Context, each func(batch) error, aborted func(abortedTxn)) error {
	failures := 0
	for at := r.extent.start; at < r.extent.high; {
		p, err := r.fetch(ctx, at)
		if err != nil {
			if failures++; failures > 20 || ctx.Err() != nil {
				return fmt.Errorf("read %s-%d at %d: %w", r.extent.topic, r.extent.number, at, err)
			}
			if err := r.refreshLeader(ctx); err != nil {
				return err
			}
			continue
		}
		for _, a := range p.AbortedTransactions {
			aborted(abortedTxn{a.ProducerID, a.FirstOffset})
		}
		next, err := r.parseBatches(p.RecordBatches, at, each)
		if err != nil {
			return fmt.Errorf("read %s-%d: %w", r.extent.topic, r.extent.number, err)
		}
		if next == at {
			failures++
		} else {
			failures = 0
		}
		at = next
	}
	return nil
}

// parseBatches reads the batches of a response and returns the next offset to fetch.
func (r *rawReader) parseBatches(b []byte, at int64, each func(batch) error) (int64, error) {
	for {
		whole, rest, ok := cutBatch(b)
		if !ok {
			return at, nil
		}
		parsed, err := parseBatch(whole, r.decompressor)
		if err != nil {
			return at, err
		}
		b = rest
		if parsed.last < at || parsed.base >= r.extent.high {
			continue
		}
		if err := each(parsed); err != nil {
			return at, err
		}
		at = parsed.last + 1
	}
}

// refreshLeader waits briefly, then looks up the partition's current leader.
func (r *rawReader) refreshLeader(ctx context.Context) error {
	timer := time.NewTimer(100 * time.Millisecond)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-timer.C:
	}
	details, err := kadm.NewClient(r.client).ListTopicsWithInternal(ctx, r.extent.topic)
	if err == nil {
		r.extent.leader = details[r.extent.topic].Partitions[r.extent.number].Leader
	}
	return ctx.Err()
}

var errEmpty = errors.New("the fetch response does not contain the partition")

func (r *rawReader) fetch(ctx context.Context, at int64) (*kmsg.FetchResponseTopicPartition, error) {
	req := kmsg.NewPtrFetchRequest()
	req.ReplicaID, req.SessionEpoch = -1, -1
	if at < r.extent.stable {
		req.IsolationLevel = 1
	}
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = 500, 1, fetchBytes
	p := kmsg.NewFetchRequestTopicPartition()
	p.Partition, p.FetchOffset, p.PartitionMaxBytes, p.CurrentLeaderEpoch = r.extent.number, at, fetchBytes, -1
	t := kmsg.NewFetchRequestTopic()
	t.Topic, t.TopicID, t.Partitions = r.extent.topic, r.extent.id, append(t.Partitions, p)
	req.Topics = append(req.Topics, t)
	response, err := r.client.Broker(int(r.extent.leader)).Request(ctx, req)
	if err != nil {
		return nil, err
	}
	resp := response.(*kmsg.FetchResponse)
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return nil, err
	}
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return nil, errEmpty
	}
	found := &resp.Topics[0].Partitions[0]
	return found, kerr.ErrorForCode(found.ErrorCode)
}
