package pulsar

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/internal/test/env/fuzztest"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/format"
)

// useLateTimeBookmark replaces the bookmarks with a time bookmark that is an hour ahead.
func (t *sinkTest) useLateTimeBookmark() {
	t.editBookmarks(func(m *bookmarks) { m.partitions, m.since = nil, timeBookmark{t.session, time.Now().Add(time.Hour)} })
}

func TestReadBack_IdleTopicEndsWithTombstone(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t))
	s, tombstone := c.open(), change("0", 7)
	tombstone.value = nullField
	c.must(c.append(s, 1, 7), s.Flush(t.Context()), s.Append(t.Context(), batchOf(change("0", 0), tombstone)))
	c.commit(s, 8)
	c.close(s)
	c.useLateTimeBookmark()
	c.runSession(9, 9)
	c.expectChanges(9)
	c.expectWarnings()
}

func TestReadBack_Encodings(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t))
	var records []testRecord
	for codec := range pulsar.SNAPPY + 1 {
		for _, o := range []pulsar.ProducerOptions{{}, {DisableBatching: true}, {BatcherBuilderType: pulsar.KeyBasedBatchBuilder}} {
			o.CompressionType = codec
			c.to.Config.producer = o
			for _, value := range []string{strings.Repeat("v", 500), nullField, ""} {
				r := change(value[:min(len(value), 1)], len(records))
				r.value = value
				records = append(records, r)
			}
			s := c.open()
			c.skipped = 0
			c.must(s.Append(t.Context(), batchOf(records...)), s.Flush(t.Context()))
			c.close(s)
			if c.skipped != len(records)-3 {
				t.Fatalf("skipped %d of %d messages", c.skipped, len(records)-3)
			}
		}
	}
	c.expectWarnings()
}

// The later sessions appear to run on a node with a slow clock.
func TestReadBack_SearchDespiteClockSkew(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t), "producer.batchingEnabled=false")
	for _, end := range []int{10, 20} {
		c.runSession(end, end)
		c.admin("PUT", "/unload", "") // starts a ledger
	}
	c.runSession(33, 40)
	c.admin("PUT", "/unload", "")
	c.useLateTimeBookmark()
	s := c.open()
	c.must(c.append(s, 33, 45), s.Append(t.Context(), batchOf(testRecord{topic: "t", key: "no id"})), s.Flush(t.Context()))
	c.close(s)
	s = c.open()
	c.must(c.append(s, 33, 44))
	if r := s.topics["t"].partitions[0].replay; c.skipped != 7+11 || r.messages != 13 {
		t.Errorf("skipped %d messages, want 18; read %+v, want the changes 32 to 44", c.skipped, r)
	}
	c.expectWarnings()
}

// By default, a broker deletes a closed ledger unless a subscription needs it.
func TestReadBack_DeletedMessages(t *testing.T) {
	trim := func(c *sinkTest) {
		c.broker.Admin(c, "DELETE", "namespaces/"+c.path("retention"), "")
		c.admin("PUT", "/unload", "")
		wait.Until(c, "the messages are deleted", func() bool {
			c.admin("POST", "/trim", "")
			return strings.Contains(c.admin("GET", "/internalStats", ""), `"numberOfEntries":0,`)
		})
	}
	compact := func(c *sinkTest) {
		c.admin("PUT", "/compaction", "")
		wait.Until(c, "the topic is compacted", func() bool { return strings.Contains(c.admin("GET", "/compaction", ""), "SUCCESS") })
	}
	remove := func(c *sinkTest) { c.admin("DELETE", "?force=true", "") }
	for name, test := range map[string]struct {
		committed, skipped int
		change             func(*sinkTest)
	}{
		"trimmed":                    {10, 0, trim},
		"trimmed without a bookmark": {10, 0, func(c *sinkTest) { trim(c); c.useLateTimeBookmark() }},
		"trimmed after a stop":       {20, 0, trim},
		"inactive after a stop":      {20, 0, remove},
		"compacted but retained":     {10, 10, compact},
		"compacted and trimmed":      {10, 0, func(c *sinkTest) { compact(c); trim(c) }},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSinkTest(t, sharedBroker(t))
			c.runSession(test.committed, 20)
			test.change(c)
			c.close(c.open()) // an idle session changes nothing
			c.runSession(30, 30)
			if c.skipped != test.skipped {
				t.Errorf("skipped %d messages, want %d", c.skipped, test.skipped)
			}
			if test.committed+test.skipped < 20 {
				c.expectWarnings(reasonDeleted)
			}
			remove(c)
			c.runSession(40, 40)
			c.expectWarnings()
		})
	}
}

// Clearing the backlog moves the cursor and keeps the entries, as a TTL does.
func TestReadBack_CursorMovedDuringScan(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t))
	c.runSession(10, 20)
	s := c.open()
	passed, seen := s.recovery.passed, 0
	s.recovery.passed = func(id string) bool {
		if !passed(id) {
			if seen++; seen == 10 { // the last entry has arrived
				c.broker.Admin(c, "POST", "namespaces/"+c.path("clearBacklog"), "")
			}
		}
		return passed(id)
	}
	partitions, err := s.listPartitions("t")
	c.must(err)
	if err := s.readBack(t.Context(), partitions[0]); !errors.Is(err, errScanGap) {
		t.Errorf("got %v, want %v", err, errScanGap)
	}
}

func TestReadBack_Warnings(t *testing.T) {
	c := newSinkTest(t, sharedBroker(t))
	c.runSession(10, 10)
	stopped := c.state
	c.runSession(10, 20)
	c.state = stopped // the second session stored nothing
	s := c.open()
	c.must(c.append(s, 10, 11))
	late := s.topics["t"].partitions[0].producer
	_, err := late.Send(t.Context(), &pulsar.ProducerMessage{})
	c.must(err, s.Append(t.Context(), batchOf(testRecord{topic: "t", key: "4"})), s.Flush(t.Context()), c.append(s, 11, 12))
	c.expectWarnings(reasonLate, reasonOrder)

	c.to.Config.namespace += "2"
	c.open()
	if c.logs.FilterMessageSnippet("namespace has changed").Len() != 1 {
		t.Errorf("warnings for another namespace: %v", c.logs.All())
	}
}

func TestEntryDecoder_InterruptedChunks(t *testing.T) {
	var d entryDecoder
	var complete []int
	for i, chunk := range []uint64{2, 0, 1, 0, 1, 2, 0, 2, 1, 2, 0, 1} {
		e := &entry{metadata: protoMessage{}.withNumber(fieldChunks, 3).withNumber(fieldChunkIndex, chunk)}
		if err := d.decode(e, func(string, string) { complete = append(complete, i) }); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(complete, []int{5}) {
		t.Errorf("messages end at the entries %v, want 5", complete)
	}
}

func FuzzEntry(f *testing.F) {
	sized := func(m protoMessage) string {
		return string(binary.BigEndian.AppendUint32(nil, uint32(len(m)))) + string(m)
	}
	id := protoMessage{}.withString(pairKey, format.MessageIDHeader).withString(pairValue, "1")
	message := sized(protoMessage{}.withString(singleProperties, string(id)).withString(singleKey, "k").withNumber(singlePayloadSize, 1)) + "v"
	var seeds []string
	for codec := range uint64(5) {
		seeds = append(seeds, sized(protoMessage{}.withNumber(fieldBatchSize, 2).withNumber(fieldCompression, codec).withNumber(fieldUncompressedSize, 99))+message+message)
	}
	fuzztest.Run(f, func(_ *testing.T, input string) {
		if e, err := parseEntry(entryID{}, []byte(input)); err == nil {
			_ = (&entryDecoder{maxBatchBytes: 1000}).decode(e, func(string, string) {})
		}
	}, seeds...)
}

// A standalone broker neither redirects nor acts as a proxy, so two mocks do. They use the literal
// field numbers of PulsarApi.proto, because no other test checks these constants.
func TestDialTopic_RedirectAndProxy(t *testing.T) {
	requests := make(chan string, 2*maxRedirects)
	serve := func(name string, lookup protoMessage) string {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				_, body, _, _ := readCommand(conn)
				requests <- name + ">" + string(body.bytes(6))
				_ = writeCommand(conn, commandConnected, nil)
				if _, body, _, err = readCommand(conn); err == nil {
					requests <- fmt.Sprint("authoritative=", body.number(3))
					_ = writeCommand(conn, commandLookupResponse, lookup)
				}
				conn.Close()
			}
		}()
		return "pulsar://" + l.Addr().String()
	}
	owner := serve("owner", nil)
	leader := serve("leader", protoMessage{}.withString(1, owner).withNumber(3, 1).withNumber(8, 1))
	service := serve("service", protoMessage{}.withString(1, leader).withNumber(3, 0).withNumber(5, 1))
	p, err := dialTopic(t.Context(), mustParse(t, map[string]string{serviceURL: service}), &tokenSource{}, "t")
	if err != nil {
		t.Fatal(err)
	}
	defer p.close()
	var got []string
	for len(requests) > 0 {
		got = append(got, <-requests)
	}
	if want := []string{"service>", "authoritative=0", "leader>", "authoritative=1", "service>" + strings.TrimPrefix(owner, "pulsar://")}; !slices.Equal(got, want) {
		t.Errorf("requests %q, want %q", got, want)
	}
}
