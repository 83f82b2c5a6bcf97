package pulsarsuite

import (
	"cmp"
	"encoding/base64"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/oracle/golden"
)

// testGolden compares the messages with the records that Debezium wrote to Kafka. A case needs a
// server for itself, so the cases run in sequence within each group.
func (s *suite) testGolden(t *testing.T) { //nolint:thelper // the body of a subtest
	groups := map[string][]string{}
	for _, name := range golden.LiveNames(t, daemontest.Everything()) {
		c, err := golden.Load(name)
		must(t, err)
		script, err := c.SQL("run.sql")
		must(t, err)
		group := "mysql"
		if c.IsMariaDB() {
			group = "mariadb"
		} else if strings.Contains(script, "SLEEP(") {
			group = "slow"
		}
		groups[group] = append(groups[group], name)
	}
	var running sync.WaitGroup
	for group, names := range groups {
		running.Go(func() {
			t.Run(group, func(t *testing.T) {
				golden.Each(t, names, s.startNode(t, golden.StartServer(t, group == "mariadb")).testGoldenCase)
			})
		})
	}
	running.Wait()
}

func (n *node) testGoldenCase(t *testing.T, recorded *golden.Case) {
	t.Helper()
	conn, err := n.server.DB(t).Conn(t.Context())
	must(t, err)
	defer conn.Close()
	c, want := n.newConnector(t, recorded.Name, recorded.SetUp(t, n.server, conn)), recorded.LiveRecords()
	topics := golden.Topics(want)
	if partitions, err := strconv.Atoi(recorded.Config["topic.creation.default.partitions"]); err == nil {
		for _, topic := range topics {
			n.broker.CreateTopic(t, c.qualify(topic), partitions)
		}
	}
	if len(recorded.Signals()) > 0 {
		delete(c.props, "signal.enabled.channels") // HTTP replaces the Kafka topic
	}
	c.start(nil)
	defer c.request(http.MethodDelete, "", "")
	ran := make(chan error, 1)
	go func() { ran <- recorded.Run(t.Context(), conn, "run.sql") }()
	for _, signal := range recorded.Signals() {
		c.awaitMessage(recorded.Data()[0].Topic)
		c.request(http.MethodPost, "/signals", *signal.Value)
	}
	must(t, <-ran)

	c.await("all records arrived", func() bool { return len(c.readRecords(recorded, topics)) >= len(want) })
	c.stop()
	for i := range want {
		want[i].Headers = normalizeHeaders(want[i].Headers)
	}
	mask := recorded.LiveMask()
	mask.ByKey = true
	if diff := mask.Diff(want, c.readRecords(recorded, topics)); diff != "" {
		t.Error(diff)
	}
}

// readRecords converts the messages of the topics to Kafka records.
func (c *connector) readRecords(recorded *golden.Case, topics []string) (records []golden.Record) {
	for _, topic := range topics {
		for _, m := range c.read(topic) {
			r := golden.Record{Topic: topic}
			if m.Key != "default" {
				r.Key = new(c.decodeKey(m))
			}
			if m.Value != nil {
				r.Value = new(string(m.Value))
			}
			for _, name := range slices.Sorted(maps.Keys(m.Properties)) {
				if name != messageID && name != keyEncoding {
					r.Headers = append(r.Headers, golden.Header{Name: name, Value: new(m.Properties[name])})
				}
			}
			r, err := recorded.Readable(r)
			must(c.t, err)
			records = append(records, r)
		}
	}
	return slices.DeleteFunc(records, golden.IsWindow)
}

const keyEncoding = "cdcd.key.encoding"

func (c *connector) decodeKey(m message) string {
	if m.Properties[keyEncoding] != "base64" {
		return m.Key
	}
	key, err := base64.StdEncoding.DecodeString(m.Key)
	must(c.t, err)
	return string(key)
}

// normalizeHeaders sorts the headers and omits null ones, because properties are a map of strings.
func normalizeHeaders(headers []golden.Header) []golden.Header {
	headers = slices.SortedFunc(slices.Values(headers), func(a, b golden.Header) int { return cmp.Compare(a.Name, b.Name) })
	return slices.DeleteFunc(headers, func(h golden.Header) bool { return h.Value == nil })
}
