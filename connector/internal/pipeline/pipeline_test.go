package pipeline

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"runtime"
	"slices"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
	"cdcd/sink/format"
)

// transactions makes n transactions of 0 to 4 rows events each; events are
// numbered from 1 in Meta.Pos, and each commit's offset is the last number.
func transactions(n, size int) (items []event.Item, last uint64) {
	table := &schema.Table{ID: schema.ID{Database: "d", Name: "t"}}
	for range n {
		items = append(items, event.Begin{Txn: &event.Txn{}})
		for range rand.IntN(5) {
			last++
			items = append(items, &event.Rows{Table: table, Size: size, Meta: event.Meta{Pos: last}})
		}
		items = append(items, event.Commit{Position: event.Position{File: "f", Offset: last}})
	}
	return items, last
}

func TestPipeline_OrderAndBoundaries(t *testing.T) {
	f := func(n, size int, queueBytes int64) {
		t.Helper()
		items, last := transactions(n, size)
		sink := &pipelinetest.Recorder{}
		p := newPipeline(testConfig(&pipelinetest.Scripted{Items: items}, sink, pipelinetest.Numbered{}, queueBytes))
		if _, err := p.run(t.Context()); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		sink.CheckOrder(t)
		if uint64(len(sink.Seen)) != last {
			t.Errorf("%d events arrived, want %d", len(sink.Seen), last)
		}
		if got := sink.Commits[len(sink.Commits)-1]; got.Schema != 7 {
			t.Errorf("the last state is %+v, want version 7", got)
		}
		if p.queue.sizeBytes() != 0 {
			t.Errorf("the queue still counts %d bytes", p.queue.sizeBytes())
		}
	}
	f(1, 10, 1<<20)
	f(2000, 10, 1<<20)
	f(500, 10<<10, 1<<20) // several chunks in flight
	f(500, 40<<10, 1<<20) // chunks of one event
	f(100, 10, 1)         // a queue that holds one event at a time
}

func TestPipeline_ErrorEndsItWithReason(t *testing.T) {
	f := func(src *pipelinetest.Scripted, enc pipelinetest.Numbered, sink *pipelinetest.Recorder, want error) {
		t.Helper()
		p := testConfig(src, sink, enc, 1<<20)
		if err := runToEnd(t.Context(), p); !errors.Is(err, want) {
			t.Errorf("got %v, want %v", err, want)
		}
		sink.CheckOrder(t)
	}
	items, _ := transactions(1000, 1000)
	broken := errors.New("source is broken")
	f(&pipelinetest.Scripted{Items: items, Err: broken}, pipelinetest.Numbered{}, &pipelinetest.Recorder{}, broken)
	f(&pipelinetest.Scripted{Items: items, Err: pipelinetest.ErrBlock}, pipelinetest.Numbered{Fail: 500}, &pipelinetest.Recorder{}, pipelinetest.ErrEncode)
	f(&pipelinetest.Scripted{Items: items, Err: pipelinetest.ErrBlock}, pipelinetest.Numbered{}, &pipelinetest.Recorder{FailAt: 500}, pipelinetest.ErrSink)
}

func TestPipeline_CancelWhileEverythingWaits(t *testing.T) {
	items, _ := transactions(1000, 10<<10)
	ctx, cancel := context.WithCancel(t.Context())
	sink := &pipelinetest.Recorder{Full: make(chan struct{})}
	p := newPipeline(testConfig(&pipelinetest.Scripted{Items: items, Err: pipelinetest.ErrBlock}, sink, pipelinetest.Numbered{}, 1<<20))
	done := make(chan error, 1)
	go func() {
		_, err := p.run(ctx)
		done <- err
	}()
	for p.queue.sizeBytes() < 1<<19 {
		runtime.Gosched()
	}
	cancel()
	if err := <-done; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	if p.queue.sizeBytes() > 1<<20 {
		t.Errorf("the queue held %d bytes, more than its bound", p.queue.sizeBytes())
	}
}

// failing is a sink that fails with nothing at hand.
type failing struct{ pipelinetest.Recorder }

func (*failing) Wait(context.Context) error { return pipelinetest.ErrSink }

func TestPipeline_SinkFailsWhileSourceIsIdle(t *testing.T) {
	p := testConfig(&pipelinetest.Scripted{Err: pipelinetest.ErrBlock}, &failing{}, pipelinetest.Numbered{}, 1<<20)
	if err := runToEnd(t.Context(), p); !errors.Is(err, pipelinetest.ErrSink) {
		t.Errorf("got %v", err)
	}
}

func TestPipeline_WatchedSinkLetsItEnd(t *testing.T) {
	p := testConfig(&pipelinetest.Scripted{}, &pipelinetest.Recorder{}, pipelinetest.Numbered{}, 1<<20)
	if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
		t.Errorf("got %v", err)
	}
}

// TestPipeline_IdleServerRotates: a state in a file that an idle server purges
// could not be resumed, though nothing happened.
func TestPipeline_IdleServerRotates(t *testing.T) {
	f := func(what, start string, want ...uint64) {
		t.Helper()
		beat := func(file string, offset uint64) event.Item {
			return event.Heartbeat{Position: event.Position{File: file, Offset: offset}}
		}
		sink := &pipelinetest.Recorder{}
		p := testConfig(&pipelinetest.Scripted{Items: []event.Item{beat("1", 90), beat("2", 4), beat("2", 4)}}, sink, pipelinetest.Numbered{}, 1<<20)
		p.State.Position.File = start
		if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		var got []uint64
		for _, s := range sink.Commits {
			got = append(got, s.Position.Offset)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: states at %v, want %v", what, got, want)
		}
	}
	f("by file", "1", 4)
	f("by GTID", "")
}

// TestPipeline_ForgetsPlans: a statement has only the tables compiled again that it
// changed, under the old name, too.
func TestPipeline_ForgetsPlans(t *testing.T) {
	id := func(name string) schema.ID { return schema.ID{Database: "d", Name: name} }
	p := &pipeline{plans: map[*schema.Table]tablePlan{}}
	for _, name := range []string{"altered", "renamed", "dropped", "other"} {
		p.plans[&schema.Table{ID: id(name)}] = tablePlan{}
	}
	p.evictPlans([]schema.Change{
		{Kind: schema.Altered, ID: id("altered")}, {Kind: schema.Renamed, ID: id("new"), Previous: id("renamed")}, {Kind: schema.Dropped, ID: id("dropped")},
	})
	for table := range p.plans {
		if table.ID != id("other") {
			t.Errorf("%s keeps its plan", table.ID)
		}
	}
	if len(p.plans) != 1 {
		t.Errorf("%d plans are left, want 1", len(p.plans))
	}
}

// torn is an encoder like numbered, whose records of event fail are followed by
// an error.
type torn struct{ pipelinetest.Numbered }

func (e torn) Plan(*schema.Table) (format.Plan, error) { return e, nil }

func (e torn) Append(b *format.Batch, r *event.Rows) (int, error) {
	n, err := pipelinetest.Numbered{}.Append(b, r)
	if err == nil && r.Meta.Pos == e.Fail {
		err = pipelinetest.ErrEncode
	}
	return n, err
}

// Rows of an event before the one that cannot be read are left out with it, and
// all other events are there.
func TestPipeline_LeavesOutWholeEvents(t *testing.T) {
	items, last := transactions(200, 100)
	fail := last / 2
	out := &pipelinetest.Recorder{}
	p := testConfig(&pipelinetest.Scripted{Items: items}, out, torn{pipelinetest.Numbered{Fail: fail}}, 1<<20)
	p.SkipRows = func(r *event.Rows, err error) bool {
		return r.Meta.Pos == fail && errors.Is(err, pipelinetest.ErrEncode)
	}
	if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	if len(out.Seen) != int(last)-1 || slices.Contains(out.Seen, fail) || !slices.IsSorted(out.Seen) {
		t.Errorf("%d of %d records, event %d in them: %v", len(out.Seen), last, fail, slices.Contains(out.Seen, fail))
	}
}

// A version that begins inside of a transaction is stored before its rows are
// handed on, and is what the state after them names.
func TestPipeline_StoresWhatIsAdopted(t *testing.T) {
	tb := &schema.Table{ID: schema.ID{Database: "d", Name: "t"}, Version: 7}
	txn := &event.Txn{GTID: "g:1"}
	out := &pipelinetest.Recorder{}
	p := testConfig(&pipelinetest.Scripted{Items: []event.Item{
		event.Begin{Txn: txn},
		event.DDL{Meta: event.Meta{Txn: txn}, Changes: []schema.Change{{Kind: schema.Created, ID: tb.ID, Table: tb, Version: 7}}},
		&event.Rows{Table: tb, Size: 10, Meta: event.Meta{Pos: 1, Txn: txn}},
		event.Commit{Position: event.Position{File: "f", Offset: 1}},
	}}, out, pipelinetest.Numbered{}, 1<<20)
	var kept []*schema.Table
	p.StoreTables = func(_ context.Context, tables []*schema.Table) error {
		if len(out.Seen) > 0 {
			t.Error("rows were handed on before")
		}
		kept = append(kept, tables...)
		return nil
	}
	if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	out.CheckOrder(t)
	if len(kept) != 1 || kept[0] != tb || len(out.Commits) != 1 || out.Commits[0].Schema != 7 {
		t.Errorf("kept %v, commits %+v", kept, out.Commits)
	}
}

func TestPipeline_ReleasesPlansOfSnapshottedTables(t *testing.T) {
	finished, unfinished := &schema.Table{}, &schema.Table{}
	items := []event.Item{
		&event.Rows{Table: unfinished, Op: event.Read, Meta: event.Meta{Pos: 1, Snapshot: event.FirstRow}},
		&event.Rows{Table: finished, Op: event.Read, Meta: event.Meta{Pos: 2, Snapshot: event.LastOfTable}},
		event.Commit{Position: event.Position{File: "f", Offset: 2}},
	}
	p := newPipeline(testConfig(&pipelinetest.Scripted{Items: items}, &pipelinetest.Recorder{}, pipelinetest.Numbered{}, 1<<20))
	if _, err := p.run(t.Context()); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	if p.plans[finished].Plan != nil || p.plans[unfinished].Plan == nil {
		t.Errorf("got plans %v, want only that of the unfinished table", p.plans)
	}
}
