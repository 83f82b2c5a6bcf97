package activity

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"cdcd/event"
	"cdcd/internal/health/status"
	"cdcd/schema"
)

func TestCountRows_ManyTables(t *testing.T) {
	now := time.Now()
	r := NewRecorder(now)
	var rows []Rows
	for i := range 10_000 {
		rows = append(rows, Rows{&Table{ID: schema.ID{Database: "d", Name: fmt.Sprint(i)}}, event.Read, 2})
	}
	r.CountRows(rows, now)
	if got := r.Tables(); len(got) != 101 || got[100] != (status.TableCounts{Reads: 19_800}) {
		t.Fatalf("got %d tables, ending with %v", len(got), got[len(got)-1])
	}
	r.CountRows([]Rows{rows[0], rows[9999]}, now.Add(maxIdle-time.Minute))
	// Table 9999 evicts all tables but 0, and table 1 then restarts at 0.
	r.CountRows([]Rows{rows[9999], rows[1]}, now.Add(maxIdle))
	want := []status.TableCounts{{Table: "d.0", Reads: 4}, {Table: "d.1", Reads: 2}, {Table: "d.9999", Reads: 2}, {Reads: 19_802}}
	if got := r.Tables(); !slices.Equal(got, want) || r.TotalRows() != 20_008 {
		t.Errorf("got %v with %d rows, want %v", got, r.TotalRows(), want)
	}
	if n := testing.AllocsPerRun(3, func() { r.CountRows(rows, now.Add(maxIdle)) }); n != 0 {
		t.Errorf("counting allocates %v times", n)
	}
}

func TestRecordError_Bounded(t *testing.T) {
	now := time.Now()
	r := NewRecorder(now)
	for i := range 50 {
		r.RecordError(fmt.Errorf("%d %s; fix", i, strings.Repeat("é", 5000)), now)
		r.RecordError(fmt.Errorf("read tcp 127.0.0.1:%d->127.0.0.1:3306: reset", 40000+i), now)
	}
	got := r.Activity(now).Errors
	if len(got) != maxErrors || got[0].Count != 50 {
		t.Fatalf("got %d errors, starting with %v", len(got), got[0])
	}
	if m := got[1].Message; len(m) > maxErrorBytes || !utf8.ValidString(m) || !strings.HasPrefix(m, "49 ") || !strings.HasSuffix(m, "; fix") {
		t.Errorf("got %q", m)
	}
}

func TestSetStall_CountedOnce(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	r, down := NewRecorder(at(0)), errors.New("down")
	r.SetStall(Sink, errors.New("brief"), at(0))
	r.SetStall(Sink, nil, at(1))
	for _, start := range []int64{10, 30} {
		for retry := range int64(10) {
			r.SetStall(Sink, down, at(start+retry))
		}
		r.SetStall(Sink, nil, at(start+10))
	}
	r.SetStall(Source, down, at(50))
	want := []status.RecentError{
		{Time: at(60), Count: 1, Message: "source: down", Code: "source.unreachable"},
		{Time: at(40), Count: 2, Message: "sink: down", Code: "kafka.unreachable"},
	}
	for range 2 {
		if got := r.Activity(at(60)).Errors; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestRecordDDL_ReplayLongerThanList(t *testing.T) {
	r := NewRecorder(time.Now())
	replay := func() []status.SchemaChange {
		w := r.WatchSchema(nil, func(schema.ID) bool { return true })
		for pos := range uint64(30) {
			w.RecordDDL(&event.DDL{Meta: event.Meta{File: "b", Pos: pos}, Changes: []schema.Change{{Kind: schema.Dropped}}})
		}
		return r.Activity(time.Now()).SchemaChanges
	}
	if first, second := replay(), replay(); len(first) != maxSchemaChanges || first[0].Position != "b:29" || !slices.Equal(first, second) {
		t.Errorf("got %v, and after the replay %v", first, second)
	}
}
