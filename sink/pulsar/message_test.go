package pulsar

import (
	"encoding/binary"
	"maps"
	"strconv"
	"testing"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/sink/format"
)

// nullField represents null in a testRecord.
const nullField = "<null>"

type testRecord struct {
	topic, key, value string
	headers           []string // names and values
}

// change returns a record of the topic t with the message id n and a value of 1 to 7 bytes.
func change(key string, n int) testRecord {
	return testRecord{"t", key, "1234567"[:1+n%7], []string{format.MessageIDHeader, strconv.Itoa(n)}}
}

func batchOf(records ...testRecord) *format.Batch {
	b := &format.Batch{}
	length := func(s string) int32 {
		if s == nullField {
			return -1
		}
		return int32(len(s))
	}
	for _, r := range records {
		headers := binary.AppendVarint(nil, int64(len(r.headers)/2))
		for _, s := range r.headers {
			headers = append(binary.AppendVarint(headers, int64(length(s))), s[:max(length(s), 0)]...)
		}
		b.Records = append(b.Records, format.Record{
			Topic: &format.Topic{Name: r.topic}, Start: int32(len(b.Data)), KeyLen: length(r.key), ValueLen: length(r.value), Headers: headers,
		})
		for _, s := range []string{r.key, r.value} {
			b.Data = append(b.Data, s[:max(length(s), 0)]...)
		}
	}
	return b
}

func TestSetMetadata(t *testing.T) {
	var m pulsar.ProducerMessage
	var cache headerCache
	for _, c := range []struct {
		record     testRecord
		binary     bool
		key        string
		properties map[string]string
	}{
		{testRecord{key: "ü"}, false, "ü", nil},
		{testRecord{key: "\x00a"}, true, "AGE=", map[string]string{"cdcd.key.encoding": "base64"}},
		{testRecord{key: "\xff"}, false, "/w==", map[string]string{"cdcd.key.encoding": "base64"}},
		{testRecord{key: nullField}, true, "default", nil},
		{testRecord{headers: []string{"a", "\xff"}}, false, "", map[string]string{"a": "/w==", "cdcd.header.encoding.a": "base64"}},
		{testRecord{headers: []string{"a", "\xff", "a", "", "b", "1", "b", nullField}}, false, "", map[string]string{"a": ""}},
		{testRecord{headers: []string{"a", "1", "b", "2", "c", "3"}}, false, "", map[string]string{"a": "1", "b": "2", "c": "3"}},
		{testRecord{headers: []string{"a", "1", "b", "3", "d", "3"}}, false, "", map[string]string{"a": "1", "b": "3", "d": "3"}},
		{testRecord{headers: []string{"cdcd.message.id", "1", "cdcd.message.id", "2"}}, false, "", map[string]string{"cdcd.message.id": "1"}},
	} {
		to := sink{Target: Target{Config: Config{nullKey: "default"}, BinaryKeys: c.binary}}
		to.setMetadata(&m, batchOf(c.record), 0, &cache)
		if m.Key != c.key || !maps.Equal(m.Properties, c.properties) {
			t.Errorf("%q: got %q %q, want %q %q", c.record, m.Key, m.Properties, c.key, c.properties)
		}
	}
}

func BenchmarkSetMetadata(b *testing.B) {
	record := change(`{"id":1}`, 1000)
	for _, name := range []string{"connectorLogicalName", "taskId", "connectorName", "runId"} {
		record.headers = append(record.headers, "__debezium.context."+name, "inventory")
	}
	to, m, batch, cache := new(sink), new(pulsar.ProducerMessage), batchOf(record), new(headerCache)
	b.ReportAllocs()
	for b.Loop() {
		to.setMetadata(m, batch, 0, cache)
	}
}

func TestChoosePartition(t *testing.T) {
	const count = 1_000_003
	for _, c := range []struct {
		key     string
		murmur3 bool
		hash    int
	}{
		{`{"id":1}`, false, 679660070},
		{`{"id":"ü"}`, false, 317974639},
		{"test", true, 0x3a6bd213},
		{"The quick brown fox jumps over the lazy dog", true, 0x2e4ff723},
	} {
		if got, _ := choosePartition(format.Record{}, []byte(c.key), count, c.murmur3); got != c.hash%count {
			t.Errorf("%s: partition %d, want %d", c.key, got, c.hash%count)
		}
	}
	if got, _ := choosePartition(format.Record{Pinned: true, PinnedTo: 1}, []byte("k"), count, false); got != 1 {
		t.Errorf("pinned partition %d, want 1", got)
	}
}
