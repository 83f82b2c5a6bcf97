package audit

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/suite/audit/oracle"
)

// topics reads the change topics of one connector.
type topics struct {
	t      *testing.T
	kafka  *kafkatest.Cluster
	admin  *kadm.Client
	tail   *kafkatest.Tail
	prefix string
	tables map[string]tableID // by topic, whose name may escape the table's
}

func openTopics(t *testing.T, kafka *kafkatest.Cluster, prefix string) *topics {
	t.Helper()
	admin, err := kadm.NewOptClient(kgo.SeedBrokers(kafka.Brokers()...), kgo.MetadataMinAge(10*time.Millisecond))
	must(t, err)
	ts := &topics{t: t, kafka: kafka, admin: admin, tail: kafka.Tail(), prefix: prefix, tables: map[string]tableID{}}
	t.Cleanup(func() {
		defer admin.Close()
		must(t, kafka.Delete(context.WithoutCancel(t.Context()), slices.Collect(maps.Keys(ts.tables))...))
	})
	return ts
}

// awaitMarkers lists the topics once their transactions have ended. A commit returns before its markers are written.
func (ts *topics) awaitMarkers() (names []string) {
	wait.Until(ts.t, "the topics have no open transaction", func() bool {
		all, err := ts.admin.ListTopics(ts.t.Context())
		names = slices.DeleteFunc(all.Names(), func(name string) bool { return !strings.HasPrefix(name, ts.prefix+"."+familyPrefix) })
		if len(names) == 0 {
			return err == nil
		}
		ends, endErr := ts.admin.ListEndOffsets(ts.t.Context(), names...)
		stable, stableErr := ts.admin.ListCommittedOffsets(ts.t.Context(), names...)
		done := endErr == nil && stableErr == nil && ends.Error() == nil
		ends.Each(func(end kadm.ListedOffset) { done = done && stable[end.Topic][end.Partition].Offset >= end.Offset })
		return done
	})
	return names
}

// read returns the records since the previous call, by database.
func (ts *topics) read(format oracle.Format) map[string][]*oracle.Record {
	names := ts.awaitMarkers()
	if len(names) == 0 {
		return nil
	}
	ts.tail.SetTopics(names...)
	ctx, cancel := context.WithTimeout(ts.t.Context(), wait.Timeout)
	defer cancel()
	consumed, err := ts.tail.Next(ctx)
	must(ts.t, err)
	records := map[string][]*oracle.Record{}
	for _, c := range consumed {
		r, err := format.Parse(c.Key, c.Value)
		if err != nil {
			ts.t.Fatalf("%s, offset %d: %v: %s %s", c.Topic, c.Offset, err, c.Key, c.Value)
		}
		if r.Table != "" {
			ts.tables[c.Topic] = tableID{strings.Split(c.Topic, ".")[1], r.Table}
		}
		id := ts.tables[c.Topic]
		r.Table, r.Partition, r.Offset, r.Partial = id.Name, c.Partition, c.Offset, c.Header("cdcd.unavailable") != ""
		records[id.DB] = append(records[id.DB], r)
	}
	return records
}

// remove deletes topics. The next read starts at the beginning of their successors.
func (ts *topics) remove(names ...string) {
	must(ts.t, ts.kafka.Delete(ts.t.Context(), names...))
	for _, name := range names {
		ts.tail.Rewind(name)
	}
}

// expire deletes a record and those before it.
func (ts *topics) expire(id tableID, r *oracle.Record, compacted bool) {
	for topic, table := range ts.tables {
		if table != id {
			continue
		}
		if compacted {
			ts.kafka.Configure(ts.t, topic, map[string]string{"cleanup.policy": "compact,delete", "retention.ms": "604800000"})
		}
		var starts kadm.Offsets
		starts.AddOffset(topic, r.Partition, r.Offset+1, -1)
		wait.Until(ts.t, "the records are deleted", func() bool {
			deleted, err := ts.admin.DeleteRecords(ts.t.Context(), starts)
			return err == nil && deleted.Error() == nil
		})
	}
}
