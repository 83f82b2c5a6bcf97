package kafkatest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"cdcd/internal/test/env/wait"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Record is a consumed Kafka record.
type Record struct {
	Topic     string
	Partition int32
	Offset    int64
	Time      time.Time
	Key       []byte // nil for a null key; an empty key is not nil
	Value     []byte // nil for a null value; an empty value is not nil
	Headers   []Header
}

// Header is a header of a record.
type Header struct {
	Name  string
	Value []byte
}

// Header returns the value of the first header with the given name, or "" if there is none.
func (r Record) Header(name string) string {
	for _, h := range r.Headers {
		if h.Name == name {
			return string(h.Value)
		}
	}
	return ""
}

// Read returns all records of the topics that a read_committed consumer can currently see,
// sorted by topic, partition and offset. It omits records written after the call began and
// records after the start of an open transaction.
func (c *Cluster) Read(ctx context.Context, topics ...string) ([]Record, error) {
	return c.Tail(topics...).Next(ctx)
}

// Tail reads topics incrementally.
type Tail struct {
	cluster *Cluster
	topics  []string
	next    map[partition]int64
}

// Tail returns a Tail that starts at the beginning of the topics.
func (c *Cluster) Tail(topics ...string) *Tail {
	return &Tail{cluster: c, topics: topics, next: map[partition]int64{}}
}

// SetTopics replaces the topics to read. It keeps the offsets of those that were already read.
func (t *Tail) SetTopics(topics ...string) { t.topics = topics }

// Rewind discards the offsets of a topic, which is necessary after its deletion.
func (t *Tail) Rewind(topic string) {
	maps.DeleteFunc(t.next, func(p partition, _ int64) bool { return p.topic == topic })
}

// Next is like [Cluster.Read], but omits the records that earlier calls returned.
func (t *Tail) Next(ctx context.Context) ([]Record, error) {
	ends, err := t.cluster.awaitStableOffsets(ctx, t.topics)
	if err != nil {
		return nil, err
	}
	starts := map[string]map[int32]kgo.Offset{}
	for p, end := range ends {
		next, begun := t.next[p]
		if next >= end {
			delete(ends, p)
			continue
		}
		if starts[p.topic] == nil {
			starts[p.topic] = map[int32]kgo.Offset{}
		}
		starts[p.topic][p.number] = kgo.NewOffset().AtStart()
		if begun {
			starts[p.topic][p.number] = kgo.NewOffset().At(next)
		}
	}
	if len(ends) == 0 {
		return nil, nil
	}
	// Keep control records: if a partition ends with a transaction marker, only that marker
	// shows that the consumer has reached the end.
	cl, err := kgo.NewClient(kgo.SeedBrokers(t.cluster.Brokers()...), kgo.ConsumePartitions(starts),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.KeepControlRecords(), kgo.FetchMaxWait(50*time.Millisecond))
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	records, err := readTo(ctx, cl, maps.Clone(ends))
	if err == nil {
		maps.Copy(t.next, ends)
	}
	return records, err
}

// partition names a partition of a topic.
type partition struct {
	topic  string
	number int32
}

// awaitStableOffsets is like lastStableOffsets, but waits for leader elections. An overloaded broker
// can miss its heartbeats, and then briefly leads no partition.
func (c *Cluster) awaitStableOffsets(ctx context.Context, topics []string) (ends map[partition]int64, err error) {
	wait.Within(30*time.Second, func() bool {
		ends, err = c.lastStableOffsets(ctx, topics)
		return !isElection(err)
	})
	return ends, err
}

func isElection(err error) bool {
	if shards, ok := errors.AsType[*kadm.ShardErrors](err); ok {
		return slices.ContainsFunc(shards.Errs, func(s kadm.ShardError) bool { return isElection(s.Err) })
	}
	return errors.Is(err, kerr.LeaderNotAvailable) || errors.Is(err, kerr.NotLeaderForPartition) || errors.Is(err, kerr.OffsetNotAvailable)
}

// lastStableOffsets returns the last stable offset of each non-empty partition.
func (c *Cluster) lastStableOffsets(ctx context.Context, topics []string) (map[partition]int64, error) {
	a, err := c.sharedAdmin()
	if err != nil {
		return nil, err
	}
	last, err := a.ListCommittedOffsets(ctx, topics...)
	if err != nil {
		return nil, fmt.Errorf("list the end offsets of %v: %w", topics, err)
	}
	first, err := a.ListStartOffsets(ctx, topics...)
	if err != nil {
		return nil, fmt.Errorf("list the start offsets of %v: %w", topics, err)
	}
	ends := map[partition]int64{}
	last.Each(func(o kadm.ListedOffset) {
		if start, ok := first.Lookup(o.Topic, o.Partition); ok && start.Offset < o.Offset {
			ends[partition{o.Topic, o.Partition}] = o.Offset
		}
	})
	return ends, errors.Join(last.Error(), first.Error())
}

// readTo reads each partition up to its offset in ends.
func readTo(ctx context.Context, cl *kgo.Client, ends map[partition]int64) ([]Record, error) {
	var records []Record
	for len(ends) > 0 {
		fetches := cl.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("fetch from Kafka (partitions left: %d): %w", len(ends), err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			p := partition{r.Topic, r.Partition}
			end, reading := ends[p]
			if reading && r.Offset < end && !r.Attrs.IsControl() {
				records = append(records, convertRecord(r))
			}
			if r.Offset >= end-1 {
				delete(ends, p)
			}
		})
	}
	slices.SortFunc(records, func(a, b Record) int {
		return cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition), cmp.Compare(a.Offset, b.Offset))
	})
	return records, nil
}

func convertRecord(r *kgo.Record) Record {
	out := Record{
		Topic: r.Topic, Partition: r.Partition, Offset: r.Offset, Time: r.Timestamp,
		Key: r.Key, Value: r.Value,
	}
	for _, h := range r.Headers {
		out.Headers = append(out.Headers, Header{h.Key, h.Value})
	}
	return out
}
