package stdout

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

func TestStdout(t *testing.T) {
	f := func(o Options, key, value, want string) {
		t.Helper()
		var out bytes.Buffer
		s := New(&out, o)
		if err := s.Append(t.Context(), batchOf(&format.Topic{Name: "p.shop.orders"}, key, value)); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, out.String()); diff != "" {
			t.Errorf("printed (-want +got):\n%s", diff)
		}
	}
	lines := Options{}
	f(lines, `{"id":1}`, `{"op":"c"}`, `{"topic":"p.shop.orders","key":{"id":1},"value":{"op":"c"}}`+"\n")
	f(lines, "-", "-", `{"topic":"p.shop.orders","key":null,"value":null}`+"\n")
	f(lines, `text`, "\xff\x00", `{"topic":"p.shop.orders","key":"text","value":"/wA="}`+"\n")

	pretty := Options{Pretty: true}
	f(pretty, `{"id":1}`,
		`{"before":null,"after":{"id":1,"status":"new"},"source":{"db":"shop","table":"orders"},"op":"c"}`,
		"INSERT shop.orders {\"id\":1}\n    id      1\n    status  \"new\"\n")
	f(pretty, `{"schema":{},"payload":{"id":1}}`,
		`{"schema":{},"payload":{"before":{"id":1,"status":"new"},"after":{"id":1,"status":"paid"},"source":{"db":"shop","table":"orders"},"op":"u"}}`,
		"UPDATE shop.orders {\"id\":1}\n    status  \"new\" -> \"paid\"\n")
	f(pretty, `{"id":1}`, `{"before":{"id":1},"after":null,"source":{},"op":"d"}`,
		"DELETE p.shop.orders {\"id\":1}\n    id  1\n")
	f(pretty, `{"id":1}`, "-", "TOMBSTONE p.shop.orders {\"id\":1}\n")
	f(pretty, "{\"i\u009b1md\":1}", "{\"after\":{\"i\\u001b[1md\":\"\u009b31m\"},\"source\":{\"db\":\"shop\",\"table\":\"esc\\u001b[31mred\"},\"op\":\"c\"}",
		"INSERT shop.esc?[31mred {\"i?1md\":1}\n    i?[1md  \"?31m\"\n")
	f(pretty, "-", `{"ts_ms":1}`, "p.shop.orders null {\"ts_ms\":1}\n")
}

func TestStdoutMax(t *testing.T) {
	var out bytes.Buffer
	var told []uint64
	s := New(&out, Options{Max: 2, OnCommit: func(s event.State) { told = append(told, s.Position.Offset) }})
	err := s.Append(t.Context(), batchOf(&format.Topic{Name: "t"}, "a", "1", "b", "2", "c", "3"))
	if !errors.Is(err, target.ErrMax) || bytes.Count(out.Bytes(), []byte("\n")) != 2 {
		t.Fatalf("printed %q, %v", out.String(), err)
	}
	if err := s.Commit(t.Context(), event.State{Position: event.Position{Offset: 9}}); err != nil {
		t.Fatal(err)
	}
	if !slices.Equal(told, []uint64{9}) {
		t.Errorf("committed %v, want 9", told)
	}
}

// batchOf returns a batch of alternating keys and values. "-" stands for null.
func batchOf(topic *format.Topic, kvs ...string) *format.Batch {
	b := &format.Batch{}
	put := func(s string) int32 {
		if s == "-" {
			return -1
		}
		b.Data = append(b.Data, s...)
		return int32(len(s))
	}
	for kv := range slices.Chunk(kvs, 2) {
		start := int32(len(b.Data))
		b.Records = append(b.Records, format.Record{Topic: topic, Start: start, KeyLen: put(kv[0]), ValueLen: put(kv[1])})
	}
	return b
}
