package pulsarsuite

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/sink/registry"
)

// A feature starts a connector and checks its messages. The table t initially has the row
// (1, 'old'). The result maps topics to the number of messages that each later insert adds.
type feature func(c *connector) (perInsert map[string]int)

// oversized exceeds the broker's default maxMessageSize.
const oversized = 6 << 20

// testFeatures runs a connector for each feature on one node, and then makes all of them replay.
func (s *suite) testFeatures(t *testing.T, version mysqltest.Version) {
	t.Helper()
	n := s.startNode(t, mysqltest.Start(t, version, mysqltest.Flags("--loose-binlog-rows-query-log-events=ON")))
	r := &replayRig{node: n, t: t}
	features := map[string]feature{
		"snapshots": checkSnapshots, "metadata": checkMetadata, "transforms": checkTransforms,
		"avro": checkAvro, "protobuf": checkProtobuf, "contracts": checkContracts, "compression": checkCompression,
	}
	if daemontest.Everything() { // their oversized rows slow down all connectors
		features["letters"], features["store"], features["chunks"] = checkDeadLetters, checkStore, checkChunks
	}
	for _, name := range slices.Sorted(maps.Keys(features)) {
		c := n.newDatabase(t, name)
		c.exec("CREATE TABLE t (id INT PRIMARY KEY, v LONGTEXT NOT NULL)", "INSERT INTO t VALUES (1, 'old')")
		c.enableArchive()
	}
	for _, c := range n.connectors {
		for topic, count := range features[c.name](c) {
			r.outputs = append(r.outputs, &output{connector: c, topic: topic, perInsert: count})
		}
	}
	r.run()
}

// createDirectory returns a new directory that is removed after the node has stopped.
func (c *connector) createDirectory(purpose string) string {
	dir := filepath.Join(c.Dir, c.name+"-"+purpose)
	must(c.t, os.Mkdir(dir, 0o700))
	return dir
}

func (c *connector) expectProperty(m message, name, want string) {
	c.t.Helper()
	if got := m.Properties[name]; got != want {
		c.t.Errorf("%s: property %s is %q, want %q", c.name, name, got, want)
	}
}

// insertOversized inserts row 2, and returns the JSON of its value.
func (c *connector) insertOversized() string {
	c.exec(fmt.Sprintf("INSERT INTO t VALUES (2, REPEAT('abc', %d))", oversized/3))
	return `"` + strings.Repeat("abc", oversized/3) + `"`
}

func checkSnapshots(c *connector) map[string]int {
	c.exec("CREATE TABLE signals (id VARCHAR(64) PRIMARY KEY, type VARCHAR(32), data TEXT)")
	c.start(map[string]string{
		"snapshot.mode": "initial", "signal.enabled.channels": "source,file", "signal.data.collection": "snapshots.signals",
		"signal.file": filepath.Join(c.Dir, "signals"), "signal.poll.interval.ms": "50",
		"notification.enabled.channels": "sink", "notification.sink.topic.name": "notifications",
	})
	c.awaitMessage("notifications", "Initial Snapshot", `"type":"COMPLETED"`)
	const signal = `{"id":%q,"type":"execute-snapshot","data":{"data-collections":["snapshots.t"]}}` + "\n"
	c.Write("signals", fmt.Sprintf(signal, "file"))
	c.awaitMessage("notifications", `"id":"file"`, `"type":"COMPLETED"`)
	// HTTP comes second, because it refuses signals until the connector streams.
	c.request(http.MethodPost, "/signals", fmt.Sprintf(signal, "http"))
	c.awaitMessage("notifications", `"id":"http"`, `"type":"COMPLETED"`)
	c.exec(`INSERT INTO signals VALUES ('table', 'execute-snapshot', '{"data-collections":["snapshots.t"],"type":"blocking"}')`)
	markers := []string{"last", "incremental", "incremental", "last"}
	c.await("all snapshot rows arrived", func() bool { return len(c.read(c.tableTopic())) == len(markers) })
	for i, m := range c.messages[c.tableTopic()] {
		c.expectProperty(m, messageID, "")
		if value := string(m.Value); !strings.Contains(value, `"snapshot":"`+markers[i]+`"`) || !strings.Contains(value, `{"id":1,"v":"old"}`) {
			c.t.Errorf("snapshot %d: got %s, want row 1 with the marker %s", i, value, markers[i])
		}
	}
	return map[string]int{c.tableTopic(): 1}
}

func checkMetadata(c *connector) map[string]int {
	c.start(map[string]string{
		"provide.transaction.metadata": "true", "heartbeat.interval.ms": "200",
		"cdcd.revision.headers": "true", "cdcd.context.headers": "requestId",
	})
	c.exec("BEGIN", "/*requestId='%C3%BC'*/ UPDATE t SET v = 'new'", "/*requestId='%C3%BC'*/ DELETE FROM t", "COMMIT")
	c.await("the tombstone arrived", func() bool { return len(c.read(c.tableTopic())) == 3 })
	var revisions []int64
	for _, m := range c.messages[c.tableTopic()] {
		c.expectProperty(m, "requestId", "ü")
		c.expectProperty(m, "cdcd.stream", "test/metadata")
		revision, err := strconv.ParseInt(m.Properties["cdcd.revision"], 10, 64)
		must(c.t, err)
		revisions = append(revisions, revision)
	}
	if revisions[0] >= revisions[1] || revisions[1] != revisions[2] {
		c.t.Errorf("wrong revisions for an update, a delete and its tombstone: %d", revisions)
	}
	c.awaitMessage("metadata.transaction", `"END"`, `"event_count":2`)
	c.expectProperty(c.awaitMessage("__debezium-heartbeat.metadata", "ts_ms"), messageID, "")
	// Transactions in the other databases also have a BEGIN and an END.
	return map[string]int{c.tableTopic(): 1, "metadata.transaction": 2 * len(c.connectors)}
}

func checkTransforms(c *connector) map[string]int {
	c.broker.CreateTopic(c.t, c.qualify("routed"), 3)
	delete(c.props, "header.converter") // the default is JSON with schemas
	c.start(map[string]string{
		"transforms":             "unwrap,route",
		"transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState", "transforms.unwrap.add.headers": "op",
		"transforms.route.type":  "org.apache.kafka.connect.transforms.RegexRouter",
		"transforms.route.regex": ".*", "transforms.route.replacement": "routed",
	})
	c.exec("UPDATE t SET v = 'new'")
	c.expectProperty(c.awaitMessage("routed", `{"id":1,"v":"new"}`), "__op", `{"schema":{"type":"string","optional":true},"payload":"u"}`)
	c.await("one latency observation", func() bool {
		_, body := c.Get("/metrics")
		return strings.Contains(body, `cdcd_end_to_end_latency_seconds_count{connector="transforms"} 1`+"\n")
	})
	return map[string]int{"routed": 1}
}

func checkAvro(c *connector) map[string]int {
	return checkConverter(c, "io.confluent.connect.avro.AvroConverter", "\x90\x03", "\x00\x02\x90\x03\x06new")
}

func checkProtobuf(c *connector) map[string]int {
	return checkConverter(c, "io.confluent.connect.protobuf.ProtobufConverter", "\x00\x08\xc8\x01", "\x00\x12\x08\x08\xc8\x01\x12\x03new")
}

// checkConverter compares the bytes after the schema ID for the row (200, 'new'). They are not UTF-8.
func checkConverter(c *connector, class, key, valuePrefix string) map[string]int {
	schemas := httptest.NewServer(registry.NewMemory())
	c.t.Cleanup(schemas.Close)
	c.start(map[string]string{
		"key.converter": class, "key.converter.schema.registry.url": schemas.URL,
		"value.converter": class, "value.converter.schema.registry.url": schemas.URL,
	})
	c.exec("INSERT INTO t VALUES (200, 'new')")
	if m := c.awaitMessage(c.tableTopic()); c.decodeKey(m)[5:] != key || !strings.HasPrefix(string(m.Value[5:]), valuePrefix) {
		c.t.Errorf("%s: got %q and %q, want %q and the prefix %q", c.name, c.decodeKey(m), m.Value, key, valuePrefix)
	}
	return map[string]int{c.tableTopic(): 1}
}

func checkContracts(c *connector) map[string]int {
	c.start(map[string]string{"snapshot.mode": "initial"})
	c.exec("UPDATE t SET v = 'new'")
	c.awaitMessage(c.tableTopic(), `"new"`)
	c.configure(map[string]string{
		"cdcd.contracts": "{topic: t.v1, table: contracts.t, key: [id], fields: [{name: id, type: int32}, {name: label, type: string, from: v}]}",
	})
	c.awaitMessage("t.v1", `"Snapshot"`, `{"id":1,"label":"new"}`)
	c.exec("INSERT INTO t VALUES (2, 'streamed')")
	c.awaitMessage("t.v1", `{"id":2,"label":"streamed"}`)
	return map[string]int{c.tableTopic(): 1, "t.v1": 1}
}

func checkDeadLetters(c *connector) map[string]int {
	c.exec("CREATE TABLE big LIKE t", "ALTER TABLE big CHANGE v data LONGTEXT")
	c.start(map[string]string{
		"snapshot.mode": "initial", "cdcd.dead.letter.topic": "dead", "transforms": "unwrap,cast",
		"transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
		"transforms.cast.type":   "org.apache.kafka.connect.transforms.Cast$Value", "transforms.cast.spec": "v:int32",
	})
	c.exec(fmt.Sprintf("INSERT INTO big VALUES (2, REPEAT('x', %d))", oversized), "INSERT INTO t VALUES (3, '7')")
	c.awaitMessage("dead", `"op":"r"`, `"key":{"id":1}`, `"cause":"transform"`)
	c.awaitMessage("dead", `"op":"c"`, `"key":{"id":2}`, `"cause":"size"`)
	c.awaitMessage(c.tableTopic(), `{"id":3,"v":7}`)
	return map[string]int{"dead": 1}
}

func checkStore(c *connector) map[string]int {
	c.start(map[string]string{"cdcd.large.values": "store", "cdcd.large.store.url": "file://" + c.createDirectory("values")})
	want := c.insertOversized()
	m := c.awaitMessage(c.tableTopic())
	value, err := os.ReadFile(strings.TrimPrefix(string(m.Value), "file://"))
	must(c.t, err)
	if !strings.Contains(string(value), want) {
		c.t.Errorf("%s does not contain the row", m.Value)
	}
	c.expectProperty(m, "cdcd.reference", fmt.Sprintf("size=%d,sha256=%x", len(value), sha256.Sum256(value)))
	return map[string]int{c.tableTopic(): 1}
}

func checkChunks(c *connector) map[string]int {
	c.start(map[string]string{pulsarPrefix + "producer.chunkingEnabled": "true"})
	if m := c.awaitMessage(c.tableTopic(), c.insertOversized()); m.Chunks < 2 {
		c.t.Errorf("the oversized message has %d chunks", m.Chunks)
	}
	return map[string]int{c.tableTopic(): 1}
}

func checkCompression(c *connector) map[string]int {
	c.start(nil)
	for i, codec := range []string{"NONE", "LZ4", "ZLIB", "ZSTD", "SNAPPY"} {
		c.stop()
		c.configure(map[string]string{pulsarPrefix + "producer.compressionType": codec})
		c.request(http.MethodPut, "/resume", "")
		value := strings.Repeat(codec, 2000)
		c.exec(fmt.Sprintf("INSERT INTO t VALUES (%d, '%s')", 2+i, value))
		if m := c.awaitMessage(c.tableTopic(), `"`+value+`"`); m.Compression != codec {
			c.t.Errorf("got compression %s, want %s", m.Compression, codec)
		}
	}
	return map[string]int{c.tableTopic(): 1}
}
