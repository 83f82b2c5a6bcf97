package clienttest

import (
	"cmp"
	"maps"
	"slices"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// shards is a database whose two tables are routed to one topic.
type shards struct {
	*shop
	kafka *kafkatest.Cluster
}

const shardsTopic = "shards"

func newShards(t *testing.T, server *mysqltest.Server, kafka *kafkatest.Cluster) *shards {
	t.Helper()
	s := &shards{connectShop(t, server), kafka}
	s.query(t,
		"CREATE TABLE shard1 (id INT PRIMARY KEY, status VARCHAR(9), note TEXT)", "CREATE TABLE shard2 LIKE shard1",
		"CREATE TABLE signals (id VARCHAR(42) PRIMARY KEY, type VARCHAR(32), data TEXT)",
		"INSERT INTO shard1 VALUES (1, 'new', 'secret'), (2, 'new', 'b')", "INSERT INTO shard2 VALUES (11, 'new', 'c')")
	kafka.CreateTopic(t, shardsTopic, 3, nil)
	return s
}

func (s *shards) properties(t *testing.T, index int) map[string]string {
	t.Helper()
	p := connectorProperties(t, s.server, s.name, index)
	maps.Copy(p, map[string]string{
		"signal.data.collection": s.name + ".signals",
		"transforms":             "merge", "transforms.merge.type": "org.apache.kafka.connect.transforms.RegexRouter",
		"transforms.merge.regex": ".*shard[12]", "transforms.merge.replacement": shardsTopic,
	})
	return p
}

// await returns the topic's records by revision, when there are at least count.
func (s *shards) await(t *testing.T, d *daemontest.Daemon, count int) (records []kafkatest.Record) {
	t.Helper()
	d.Until(time.Minute, "the shards' records have arrived", func() bool {
		records = s.kafka.Consume(t, shardsTopic)
		return len(records) >= count
	})
	slices.SortStableFunc(records, func(a, b kafkatest.Record) int { return cmp.Compare(revision(a), revision(b)) })
	return records
}

// recovery expects a partial row image and the TRUNCATE of one shard to be refused. It then follows
// "Delete stale rows" in docs/guides/libraries.md, after which the read model must equal the source.
func (s *shards) recovery(t *testing.T, d *daemontest.Daemon) scenario {
	t.Helper()
	s.await(t, d, 3)
	s.query(t, "SET binlog_row_image = MINIMAL", "UPDATE shard1 SET status = 'paid' WHERE id = 1", "SET binlog_row_image = FULL",
		"TRUNCATE shard1", "INSERT INTO shard1 VALUES (3, 'new', 'd')",
		`INSERT INTO signals VALUES ('1', 'execute-snapshot', '{"type": "blocking", "data-collections": [".*shard[12]"]}')`)
	records := s.await(t, d, 8)
	partial, truncate, insert := records[3], records[4], records[5]
	var accepted []object
	for _, r := range slices.Concat(records[:3], records[5:]) {
		accepted = append(accepted, encode(r))
	}
	return scenario{
		Name: "recovery by a snapshot", Tables: object{shardsTopic: object{"name": "items", "key": []string{"id"}, "columns": []string{"status", "note"}}},
		Steps: []object{
			{"do": "install", "sql": []string{"CREATE TABLE items (id INT PRIMARY KEY, status TEXT, note TEXT, cdcd_revision BIGINT)"}},
			{"do": "batch", "topic": shardsTopic, "records": accepted},
			{"do": "apply", "record": encode(partial), "kind": "record", "error": "column note is unavailable"},
			{"do": "apply", "record": encode(truncate), "kind": "record", "error": "several source tables"},
			{"do": "stale", "topic": shardsTopic, "revision": revision(insert), "want": 2},
			{"do": "apply", "record": encode(partial), "want": false},
			{"do": "apply", "record": encode(truncate), "want": false},
			{"do": "query", "query": "SELECT id, status, note FROM items", "want": s.query(t, "SELECT * FROM shard1 UNION ALL SELECT * FROM shard2")},
		},
	}
}
