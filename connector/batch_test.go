package connector

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

// backlog is a script whose items are all on their way. Where it stalls, the one after the
// last is, too.
type backlog struct {
	scripted
	stalls bool
}

func (b *backlog) Poll(ctx context.Context, deadline time.Time) (event.Item, bool, error) {
	if len(b.items) > 0 || b.err != nil && !errors.Is(b.err, errBlock) {
		if whole := b.whole(); whole != nil {
			return whole, false, nil
		}
		item, err := b.Next(ctx)
		return item, false, err
	}
	if b.stalls {
		<-time.After(time.Until(deadline))
	}
	return nil, b.stalls, nil
}

// whole takes a transaction of few rows off the script, nil where none comes next.
func (b *backlog) whole() *event.Transaction {
	var t event.Transaction
	for n, item := range b.items[:min(len(b.items), 4)] {
		begin, begins := item.(event.Begin)
		rows, _ := item.(*event.Rows)
		commit, commits := item.(event.Commit)
		switch {
		case begins != (n == 0), !begins && !commits && rows == nil:
			return nil
		case begins:
			t.Begin = begin
		case commits:
			t.Commit, b.items = commit, b.items[n+1:]
			return &t
		default:
			t.Rows = append(t.Rows, rows)
		}
	}
	return nil
}

// grouping is a recorder that notes of each boundary whether another was said to follow.
type grouping struct {
	recorder
	more []bool
}

func (g *grouping) Commit(ctx context.Context, s event.State) error {
	g.more = append(g.more, false)
	return g.recorder.Commit(ctx, s)
}

func (g *grouping) CommitWithNext(ctx context.Context, s event.State) error {
	g.more = append(g.more, true)
	return g.recorder.Commit(ctx, s)
}

// TestBatch_Backlog: transactions travel together, in order, and only the last boundary asks
// for a commit at once.
func TestBatch_Backlog(t *testing.T) {
	f := func(n, size int, queueBytes int64, most int) {
		t.Helper()
		items, last := transactions(n, size)
		sink := &grouping{}
		p := testConfig(&backlog{scripted: scripted{items: items}}, sink, numbered{}, queueBytes)
		if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		sink.checkOrder(t)
		if uint64(len(sink.seen)) != last || sink.commits[len(sink.commits)-1].Position.Offset != last {
			t.Errorf("%d events arrived, want %d and a boundary after them", len(sink.seen), last)
		}
		if len(sink.more) > most || slices.Index(sink.more, false) != len(sink.more)-1 {
			t.Errorf("%d transactions of events of %d bytes: boundaries %v", n, size, sink.more)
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
			sink, table := &recorder{}, &schema.Table{}
			if after > 0 {
				sink.full = make(chan struct{})
			}
			items := []event.Item{event.Begin{}, &event.Rows{Table: table}, event.Commit{}, event.Begin{}, &event.Rows{Table: table}}
			began := time.Now()
			err := runToEnd(t.Context(), testConfig(&backlog{scripted: scripted{items, broken}}, sink, numbered{fail: 1}, 1<<20))
			if took := time.Since(began); !errors.Is(err, broken) || took != after || len(sink.seen) != want || len(sink.commits) != want {
				t.Errorf("%v after %s, with records %v and %d boundaries", err, took, sink.seen, len(sink.commits))
			}
		})
	}
	f(1, 0)
	f(0, drainTimeout)
}

// awaitedPlan is an encoder that does not get a plan for the table "late".
type awaitedPlan struct {
	numbered
	ctx context.Context //nolint:containedctx // as the encoder of a session has it
}

func (a awaitedPlan) Plan(t *schema.Table) (format.Plan, error) {
	if t.ID.Name == "late" {
		<-a.ctx.Done()
	}
	return a.numbered, a.ctx.Err()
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
			sink, done := &grouping{}, make(chan error)
			p := testConfig(&backlog{scripted{items, errBlock}, stalls}, sink, awaitedPlan{ctx: ctx}, 1<<20)
			p.StoreTables = func(ctx context.Context, _ []*schema.Table) error { <-ctx.Done(); return ctx.Err() }
			go func() { done <- runToEnd(ctx, p) }()
			<-time.After(after)
			synctest.Wait()
			if want := []bool{stalls || len(next) > 0}; len(sink.seen) != 1 || !slices.Equal(sink.more, want) {
				t.Errorf("%s: records %v, boundaries %v, want one record and %v", name, sink.seen, sink.more, want)
			}
			cancel()
			if err := <-done; !errors.Is(err, context.Canceled) {
				t.Errorf("%s: %v", name, err)
			}
		})
	}
	f("an idle server", false, 0)
	f("an item that does not come", true, maxHold)
	f("a schema registry", false, 0, event.Begin{}, rows("late"))
	f("the store", false, 0, event.DDL{Changes: []schema.Change{{Kind: schema.Created, Table: &schema.Table{}}}})
}

// TestBatch_Counted: the metrics count each transaction and rows event of a batch, and the
// oldest change that is not committed is the first one after its last boundary.
func TestBatch_Counted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMetrics("c", nil)
		sink := &stuck{metrics: m}
		items := slices.Concat(changed(5*time.Second), changed(4*time.Second), changed(3*time.Second), changed(2 * time.Second)[:3])
		p := testConfig(&backlog{scripted: scripted{items: items}}, sink, numbered{}, 1<<20)
		p.Metrics = pipelineMetrics{m}
		if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		waiting := m.commits.seconds()
		sink.catchUp(len(sink.commits))
		got := []float64{counted(t, m.transactions), counted(t, m.rows), float64(m.sourceBytes.Load()), m.lagSeconds(), waiting, m.commits.seconds()}
		if want := []float64{3, 8, 8, 2, 5, 2}; !slices.Equal(got, want) {
			t.Errorf("transactions, events, bytes, lag, and the oldest change before and after the commit: %v, want %v", got, want)
		}
	})
}

func counted(t *testing.T, c prometheus.Counter) float64 {
	t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(c)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	return families[0].GetMetric()[0].GetCounter().GetValue()
}
