package binlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
)

// TestReader_Small: a transaction is one item where it is small and has nothing but rows.
func TestReader_Small(t *testing.T) {
	f := func(what string, h *history, want int) {
		t.Helper()
		r, items := of(h.xid()).open(t), 0
		for ; ; items++ {
			if _, err := r.nextSmall(t.Context()); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatal(err)
			}
		}
		if items != want {
			t.Errorf("%s: %d items, want %d", what, items, want)
		}
	}
	inserts := func(n int) *history {
		h := mysqlHistory().gtid(1).begin()
		for id := range n {
			h = h.insert("t", id)
		}
		return h
	}
	f("no rows", inserts(0), 1)
	f("few events", inserts(smallRows-1), 1)
	f("many events", inserts(smallRows), smallRows+2)
	f("a large event", inserts(0).tableMap(1, "t").rows(typeWriteRows, 1, slices.Repeat([]testRow{{1, strings.Repeat("x", 20)}}, smallBytes/20)...), 3)
	f("a statement", inserts(1).query("CREATE TABLE n (id INT)"), 4)
}

// TestReader_SmallStopsAtDDL: when a Begin is yielded, the tables have seen one statement of
// its group at most, and none of a later one.
func TestReader_SmallStopsAtDDL(t *testing.T) {
	p := of(mysqlHistory().gtid(1).begin().insert("t", 1).xid().
		gtid(2).begin().query("CREATE TABLE a (id INT)").query("CREATE TABLE b (id INT)").xid())
	r := p.open(t)
	var got []string
	for range 2 {
		item, err := r.nextSmall(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		has := func(name string) bool { return p.tables.Table(schema.ID{Database: "d", Name: name}) != nil }
		got = append(got, fmt.Sprintf("%T %t %t", item, has("a"), has("b")))
	}
	same(t, "items", got, "*event.Transaction false false", "event.Begin true false")
}

// TestReader_TableGone: a table map that was seen before does not outlive its table.
func TestReader_TableGone(t *testing.T) {
	h := mysqlHistory().gtid(1).begin().insert("t", 1).insert("t", 2).xid().
		gtid(2).query("RENAME TABLE nobody TO t").gtid(3).begin().insert("t", 3)
	stops(t, "renamed over", h, schema.ErrUnknownTable)
}

// lateStream is a stream that is late before each of its events.
type lateStream struct {
	Stream
	due bool
}

func (s *lateStream) Next(ctx context.Context) ([][]byte, error) {
	if s.due = !s.due; s.due {
		return nil, nil
	}
	return s.Stream.Next(ctx)
}

// TestReader_SmallGoesOn: what was read of a transaction before an event was late is not lost.
func TestReader_SmallGoesOn(t *testing.T) {
	p := of(mysqlHistory().gtid(1).begin().insert("t", 1).insert("t", 2).xid())
	r := p.open(t)
	r.stream = &lateStream{Stream: r.stream}
	item, err := r.nextSmall(t.Context())
	for errors.Is(err, errNoEventYet) {
		item, err = r.nextSmall(t.Context())
	}
	if _, whole := item.(*event.Transaction); !whole {
		t.Fatalf("%T, %v", item, err)
	}
	var got []string
	for _, item := range apart(item) {
		got = append(got, p.line(t, item))
	}
	same(t, "items", got, "begin @1 U:1", "c d.t @4 1", "c d.t @6 2", "commit @8 U:1")
}
