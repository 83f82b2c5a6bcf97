package bench

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/proxy"
)

// runTimeout limits one run of a contestant.
const runTimeout = 10 * time.Minute

// cluster is a Kafka cluster. Its methods bypass the proxy, which delays only the contestants.
type cluster struct {
	*kafkatest.Cluster

	proxy *proxy.Kafka
	admin *kadm.Client
}

// startCluster starts one or three brokers. Only a single broker uses Java's optimizing compiler:
// three compilers occupy two cores for minutes, so the results would depend on the order of the runs.
func startCluster(t *testing.T, brokers int) *cluster {
	t.Helper()
	jvm, inSync := []string{"-server"}, "1"
	if brokers > 1 {
		jvm, inSync = nil, "2"
	}
	k := kafkatest.Start(t, kafkatest.Config{Brokers: brokers, Metered: true, Heap: "2g", JVM: jvm, Properties: map[string]string{
		"file.delete.delay.ms": "0", // so that a run's data is not flushed to disk during the next run
		// Restore Kafka's defaults, so that a busy broker is not fenced and an idle one uses little CPU.
		"broker.heartbeat.interval.ms": "2000", "broker.session.timeout.ms": "9000", "log.cleaner.backoff.ms": "15000",
		"transaction.abort.timed.out.transaction.cleanup.interval.ms": "10000", "metadata.max.idle.interval.ms": "500",
		"transaction.state.log.num.partitions": strconv.Itoa(brokers), // so that connectors have different coordinators
		"log.segment.delete.delay.ms":          "60000", "min.insync.replicas": inSync, "default.replication.factor": strconv.Itoa(brokers),
	}})
	client, err := kgo.NewClient(kgo.SeedBrokers(k.Brokers()...), kgo.MetadataMinAge(10*time.Millisecond))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return &cluster{Cluster: k, proxy: proxy.StartKafka(t, k.Brokers()...), admin: kadm.NewClient(client)}
}

// createTopics creates topics with broker timestamps and a replica on each broker. It waits
// until every partition is available.
func (c *cluster) createTopics(t *testing.T, partitions int, topics ...string) {
	t.Helper()
	configs := map[string]*string{"message.timestamp.type": new("LogAppendTime")}
	created, err := c.admin.CreateTopics(t.Context(), int32(partitions), int16(len(c.Brokers())), configs, topics...)
	if err == nil {
		err = created.Error()
	}
	if err != nil {
		t.Fatal(err)
	}
	daemontest.Until(t, runTimeout, "the new topics are available", nil, func() bool {
		offsets, err := c.admin.ListEndOffsets(t.Context(), topics...)
		return err == nil && offsets.Error() == nil && len(offsets) == len(topics)
	})
}

func (c *cluster) endOffsets(t *testing.T, topics ...string) kadm.ListedOffsets {
	t.Helper()
	offsets, err := c.admin.ListEndOffsets(t.Context(), topics...)
	if err == nil {
		err = offsets.Error()
	}
	if err != nil {
		t.Fatal(err)
	}
	return offsets
}

// sumOffsets counts the records before the offsets, including uncommitted ones and transaction
// markers.
func sumOffsets(offsets kadm.ListedOffsets) (n int) {
	offsets.Each(func(o kadm.ListedOffset) { n += int(o.Offset) })
	return n
}

// consume reads the committed records after the given offsets, and fails the test unless there
// are exactly want. It returns the time at which a broker appended the last record or commit
// marker. If visit is not nil, it is called for each record.
func (c *cluster) consume(t *testing.T, from kadm.ListedOffsets, want int, visit func(*kgo.Record)) (last time.Time) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
	defer cancel()
	client, err := c.newConsumer(from, kgo.KeepControlRecords())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	topics, got := from.Offsets().TopicsSet().Topics(), 0
	for read := sumOffsets(from); got < want || read < sumOffsets(c.endOffsets(t, topics...)); {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			t.Fatalf("%s: read %d of %d records: %v", topics[0], got, want, err)
		}
		for r := range fetches.RecordsAll() {
			read++
			if r.Timestamp.After(last) {
				last = r.Timestamp
			}
			if r.Attrs.IsControl() {
				continue
			}
			got++
			if visit != nil {
				visit(r)
			}
		}
	}
	if got != want {
		t.Fatalf("%s: read %d records, want %d", topics[0], got, want)
	}
	return last
}

// newConsumer returns a read_committed consumer with the Java client's fetch.max.wait.ms.
func (c *cluster) newConsumer(from kadm.ListedOffsets, options ...kgo.Opt) (*kgo.Client, error) {
	start := map[string]map[int32]kgo.Offset{}
	for topic, offsets := range from {
		start[topic] = map[int32]kgo.Offset{}
		for partition, o := range offsets {
			start[topic][partition] = kgo.NewOffset().At(o.Offset)
		}
	}
	return kgo.NewClient(append(options, kgo.SeedBrokers(c.Brokers()...), kgo.ConsumePartitions(start),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(500*time.Millisecond))...)
}
