package pipeline

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// sizedEvents writes as many records as an event's size. An event of size 0 is unreadable.
type sizedEvents struct{}

func (e sizedEvents) Plan(*schema.Table) (format.Plan, error) { return e, nil }

func (sizedEvents) Append(b *format.Batch, r *event.Rows) (int, error) {
	if r.Size == 0 {
		return 0, event.ErrDamaged
	}
	for row := range int32(r.Size) {
		b.Records = append(b.Records, format.Record{Topic: &format.Topic{}, Row: row})
	}
	return r.Size, nil
}

// idCase is one transaction on a table without a key.
type idCase struct {
	events          []int
	op              event.Op
	server, decided string
	micros          int64
}

func (c idCase) ids(t *testing.T) []string {
	t.Helper()
	txn, table := &event.Txn{GTID: "g:1"}, &schema.Table{}
	items := []event.Item{event.Begin{Txn: txn, Decided: c.decided}}
	for _, size := range c.events {
		items = append(items, &event.Rows{Table: table, Op: c.op, Size: size, Meta: event.Meta{Txn: txn, Micros: c.micros}})
	}
	sink := &pipelinetest.Transcript{}
	p := testConfig(&pipelinetest.Scripted{Items: append(items, event.Commit{})}, sink, sizedEvents{}, 1<<20)
	p.State, p.Server = event.State{MessageEpoch: "e", Position: event.Position{Flavor: event.MySQL}}, c.server
	p.SkipRows = func(*event.Rows, error) bool { return true }
	if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	return unsplit(sink.Records)
}

func TestMessageIDs_AcrossSessions(t *testing.T) {
	f := func(name string, a, b idCase, want int) {
		t.Helper()
		first, second := a.ids(t), b.ids(t)
		if shared := slices.DeleteFunc(slices.Clone(first), func(id string) bool { return !slices.Contains(second, id) }); len(shared) != want {
			t.Errorf("%s: want %d shared ids in %q and %q", name, want, first, second)
		}
	}
	three := []int{3}
	f("other event boundaries", idCase{events: three, op: event.Create}, idCase{events: []int{1, 2}, op: event.Create, server: "replica"}, 3)
	f("other row order", idCase{events: three, op: event.Delete}, idCase{events: three, op: event.Delete, server: "replica"}, 0)
	f("reused GTID", idCase{events: three}, idCase{events: three, micros: 1}, 0)
	f("unreadable event", idCase{events: []int{1, 0, 1}}, idCase{events: []int{1, 1, 1}}, 1)
}

// The position passes XA PREPARE before the rows are published, so its GTID would expire too early.
func TestMessageIDs_NameXACommit(t *testing.T) {
	if id := (idCase{events: []int{1}, decided: "g:9"}).ids(t)[0]; !strings.Contains(id, "=e/g:9/") {
		t.Errorf("got %s", id)
	}
}

// The id is added after the size check, so only Append may find that a record is too large.
func TestMessageIDs_LateRejectionBecomesDeadLetter(t *testing.T) {
	var o Oversized
	from := event.State{MessageEpoch: "e"}
	_, err := runRows(t, "a? a+", from, &o)
	if e, ok := errors.AsType[*target.TooLargeError](err); ok {
		e.Setting = "maxMessageSize"
	}
	if !isRetryable(o.EndSession(err, false)) {
		t.Fatalf("got %v, want a retry", err)
	}
	sink, err := runRows(t, "a? a+", from, &o)
	if err != nil {
		t.Fatal(err)
	}
	if letter := sink.records[1]; !strings.Contains(letter, ".0.vx") || !strings.Contains(letter, "maxMessageSize") {
		t.Errorf("got %s", letter)
	}
}
