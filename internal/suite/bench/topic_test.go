package bench

import (
	"context"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// patience is how long one run may take.
const patience = 5 * time.Minute

// topic makes the topic of a run. Its records have the time at which the broker got them.
func (r *rig) topic(t *testing.T, name string) {
	t.Helper()
	r.kafka.CreateTopic(t, name, partitions, map[string]string{"message.timestamp.type": "LogAppendTime"})
}

// written is how many records a topic has. Those that are not committed yet count, and so
// do the ends of transactions.
func (r *rig) written(ctx context.Context, topic string) (n int64, err error) {
	offsets, err := r.admin.ListEndOffsets(ctx, topic)
	if err == nil {
		err = offsets.Error()
	}
	offsets.Each(func(o kadm.ListedOffset) { n += max(0, o.Offset) })
	return n, err
}

// arrived reads all that is committed in a topic, and returns when the last record came. It
// fails the test where there are not as many records as there must be. Those of a Kafka
// transaction come when it is committed.
func (r *rig) arrived(t *testing.T, topic string, want int) (last time.Time) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	client, err := kgo.NewClient(kgo.SeedBrokers(r.kafka.Brokers()...), kgo.ConsumeTopics(topic),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()),
		kgo.KeepControlRecords(), kgo.FetchMaxPartitionBytes(8<<20))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	var records []*kgo.Record
	for read, end := int64(0), int64(0); len(records) < want || read < end; {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("%s has %d records of %d: %v", topic, len(records), want, err)
		}
		fetches.EachRecord(func(r *kgo.Record) {
			read++
			if !r.Attrs.IsControl() {
				records = append(records, r)
			}
			if r.Timestamp.After(last) {
				last = r.Timestamp
			}
		})
		if end, err = r.written(ctx, topic); err != nil {
			t.Fatal(err)
		}
	}
	if r.records = records; len(records) != want {
		t.Fatalf("%s has %d records, want %d", topic, len(records), want)
	}
	return last
}
