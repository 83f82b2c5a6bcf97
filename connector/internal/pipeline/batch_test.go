package pipeline

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
	"cdcd/sink/format"
)

// TestBatch_Backlog: transactions travel together, in order, and only the last boundary asks
// for a commit at once.
func TestBatch_Backlog(t *testing.T) {
	f := func(n, size int, queueBytes int64, most int) {
		t.Helper()
		items, last := transactions(n, size)
		sink := &pipelinetest.Grouping{}
		p := testConfig(&pipelinetest.Backlog{Scripted: pipelinetest.Scripted{Items: items}}, sink, pipelinetest.Numbered{}, queueBytes)
		if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		sink.CheckOrder(t)
		if uint64(len(sink.Seen)) != last || sink.Commits[len(sink.Commits)-1].Position.Offset != last {
			t.Errorf("%d events arrived, want %d and a boundary after them", len(sink.Seen), last)
		}
		if len(sink.More) > most || slices.Index(sink.More, false) != len(sink.More)-1 {
			t.Errorf("%d transactions of events of %d bytes: boundaries %v", n, size, sink.More)
		}
	}
	f(1, 10, 1<<20, 1)
	f(5000, 100, 1<<20, 100)
	f(500, 40<<10, 1<<20, 500)
	f(100, 10, 1, 100)
}

// TestBatch_SourceFails: the transactions before a failure reach the sink, and the one that
// it has cut off does not. A sink that takes nothing delays the error only a little.
func TestBatch_SourceFails(t *testing.T) {
	broken := errors.New("source is broken")
	f := func(want int, after time.Duration) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			sink, table := &pipelinetest.Recorder{}, &schema.Table{}
			if after > 0 {
				sink.Full = make(chan struct{})
			}
			items := []event.Item{event.Begin{}, &event.Rows{Table: table}, event.Commit{}, event.Begin{}, &event.Rows{Table: table}}
			began := time.Now()
			err := runToEnd(t.Context(), testConfig(&pipelinetest.Backlog{Scripted: pipelinetest.Scripted{Items: items, Err: broken}}, sink, pipelinetest.Numbered{Fail: 1}, 1<<20))
			if took := virtual.Since(began); !errors.Is(err, broken) || took != after || len(sink.Seen) != want || len(sink.Commits) != want {
				t.Errorf("%v after %s, with records %v and %d boundaries", err, took, sink.Seen, len(sink.Commits))
			}
		})
	}
	f(1, 0)
	f(0, drainTimeout)
}

// A snapshot would read a keyless table again in every view if its last rows were discarded.
func TestBatch_PlannedRestartWaitsForSlowSink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sink, restart := &pipelinetest.Recorder{Full: make(chan struct{})}, errors.New("the view has expired")
		time.AfterFunc(10*drainTimeout, func() { close(sink.Full) })
		items := []event.Item{&event.Rows{Table: &schema.Table{}}, event.Commit{}}
		c := testConfig(&pipelinetest.Scripted{Items: items, Err: restart}, sink, pipelinetest.Numbered{Fail: 1}, 1<<20)
		c.Restart = restart
		if result, err := Run(t.Context(), c); !errors.Is(err, restart) || result.Ended || len(sink.Commits) != 1 {
			t.Errorf("got %v with Ended %v and %d commits", err, result.Ended, len(sink.Commits))
		}
	})
}

// awaitedPlan is an encoder that does not get a plan for the table "late".
type awaitedPlan struct {
	pipelinetest.Numbered
	ctx context.Context //nolint:containedctx // as the encoder of a session has it
}

func (a awaitedPlan) Plan(t *schema.Table) (format.Plan, error) {
	if t.ID.Name == "late" {
		<-a.ctx.Done()
	}
	return a.Numbered, a.ctx.Err()
}

// TestBatch_HoldsNothingBack: a transaction reaches the sink whatever the reader then waits for.
func TestBatch_HoldsNothingBack(t *testing.T) {
	rows := func(table string) event.Item {
		return &event.Rows{Table: &schema.Table{ID: schema.ID{Name: table}}, Size: 1, Meta: event.Meta{Pos: 1}}
	}
	f := func(name string, stalls bool, after time.Duration, next ...event.Item) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			items := append([]event.Item{event.Begin{}, rows("t"), event.Commit{Position: event.Position{Offset: 1}}}, next...)
			sink, done := &pipelinetest.Grouping{}, make(chan error)
			p := testConfig(&pipelinetest.Backlog{Scripted: pipelinetest.Scripted{Items: items, Err: pipelinetest.ErrBlock}, Stalls: stalls}, sink, awaitedPlan{ctx: ctx}, 1<<20)
			p.StoreTables = func(ctx context.Context, _ []*schema.Table) error { <-ctx.Done(); return ctx.Err() }
			go func() { done <- runToEnd(ctx, p) }()
			virtual.Sleep(after)
			synctest.Wait()
			if want := []bool{stalls || len(next) > 0}; len(sink.Seen) != 1 || !slices.Equal(sink.More, want) {
				t.Errorf("%s: records %v, boundaries %v, want one record and %v", name, sink.Seen, sink.More, want)
			}
			cancel()
			if err := <-done; !errors.Is(err, context.Canceled) {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
	f("an idle server", false, 0)
	f("an item that does not come", true, maxLinger)
	f("a schema registry", false, 0, event.Begin{}, rows("late"))
	f("the store", false, 0, event.DDL{Changes: []schema.Change{{Kind: schema.Created, Table: &schema.Table{}}}})
}
