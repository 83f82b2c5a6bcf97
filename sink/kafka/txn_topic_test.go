package kafka

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/format"
)

// TestTxnTopicDeleted deletes a topic in the middle of a source transaction, and
// has it made again or not: what is seen in the new topic is whole transactions,
// and those that were not committed before are all there.
func TestTxnTopicDeleted(t *testing.T) {
	tier.Slow(t)
	for _, version := range daemontest.Variants(2, 1) {
		t.Run("tv="+itoa(version), func(t *testing.T) {
			c := kafkatest.Start(t, kafkatest.Config{TransactionVersion: version})
			t.Run("gone", func(t *testing.T) { checkTopicDeleted(t, c, unique(t), false) })
			t.Run("made again", func(t *testing.T) { checkTopicDeleted(t, c, unique(t), true) })
		})
	}
}

// awaitLeaders waits until the leaders of all partitions of a topic serve requests.
func awaitLeaders(t *testing.T, c *kafkatest.Cluster, topic string) {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(c.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer cl.Close()
	wait.Until(t, "the partition leaders are ready", func() bool {
		ends, err := kadm.NewClient(cl).ListEndOffsets(t.Context(), topic)
		return err == nil && len(ends[topic]) > 0 && ends.Error() == nil
	})
}

func checkTopicDeleted(t *testing.T, c *kafkatest.Cluster, topic *format.Topic, again bool) {
	t.Helper()
	c.CreateTopic(t, topic.Name, 4, nil)
	r := &raft{}
	x, _ := owned(t, c.Brokers(), r, func(c *TxnConfig) { c.Size, c.BatchSize = 1000, 1000 })
	mustTransact(t, x, topic, 0, 3)
	half := func(x *Transactional) error {
		for i := range perTxn {
			if err := x.Append(t.Context(), batchOf(topic, "key-"+itoa(i), "3"+strings.Repeat(" ", 900))); err != nil {
				return err
			}
		}
		return nil
	}
	if err := half(x); err != nil {
		t.Fatal(err)
	}
	awaitStreamed(t, x)
	c.DeleteTopics(t, topic.Name)
	if again {
		c.CreateTopic(t, topic.Name, 4, nil)
		awaitLeaders(t, c, topic.Name) // so that no request has to fail
	}
	err := half(x)
	if err == nil {
		err = x.Commit(t.Context(), at(4))
	}
	if err == nil {
		err = x.Flush(t.Context())
	}
	if _, ok := errors.AsType[*ResolveError](err); !ok {
		t.Errorf("the sink ended with %v", err)
	}
	_ = x.Close()
	x, last := owned(t, c.Brokers(), r, nil)
	if last != 3 {
		t.Fatalf("taken over at %d", last)
	}
	for range 2 {
		if err := half(x); err != nil {
			t.Fatal(err)
		}
	}
	if err := x.Commit(t.Context(), at(4)); err != nil {
		t.Fatal(err)
	}
	mustFlush(t, x)
	if got := committedRecords(t, c.Brokers(), topic.Name, 2*perTxn); len(got) != 2*perTxn {
		t.Errorf("%d records in the new topic, want %d", len(got), 2*perTxn)
	}
}

func TestTxnTopic_ContinuedOffsetsReplaceTheCheck(t *testing.T) {
	f := func(name string, end, base int64, after time.Duration, want int) {
		t.Helper()
		g, orders, now := &txnBatcher{active: &interval{}}, &topic{name: "orders"}, time.Now()
		g.recordWrite(partitionWrite{partition: &partition{topic: orders}, batch: &batch{records: 1}}, now)
		g.recordWrite(partitionWrite{partition: &partition{topic: orders, end: end}, batch: &batch{records: 1}, baseOffset: base}, now.Add(after))
		if got := len(g.active.topicsToVerify); got != want {
			t.Errorf("%s: %d topics are checked, want %d", name, got, want)
		}
	}
	f("the same transaction", 7, 7, minRecreateTime, 0)
	f("after a marker", 7, 8, minRecreateTime, 0)
	f("a new topic", 7, 0, 0, 1)
	f("another producer", 7, 9, minRecreateTime, 1)
	f("the first batch", 0, 0, minRecreateTime, 1)
	f("a long transaction", 7, 7, maxContinuedTime, 1)
}
