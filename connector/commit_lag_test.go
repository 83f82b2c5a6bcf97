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
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
)

// stuck is a Kafka that takes records and commits none before it is told to.
type stuck struct {
	pipelinetest.Recorder
	metrics *Metrics
}

// catchUp commits the first n states that wait.
func (r *stuck) catchUp(n int) {
	for _, s := range r.Commits[:n] {
		r.metrics.recordCommit(s)
	}
	r.Commits = r.Commits[n:]
}

// changed is a transaction with a change that happened a while ago.
func changed(ago time.Duration) []event.Item {
	table := &schema.Table{ID: schema.ID{Database: "d", Name: "t"}}
	rows := &event.Rows{Table: table, Size: 1, Meta: event.Meta{Pos: 1, Micros: time.Now().Add(-ago).UnixMicro()}}
	return []event.Item{event.Begin{Txn: &event.Txn{}}, rows, rows, event.Commit{}}
}

// TestCommitLag_KafkaRefuses: the age rises while nothing is committed, also between two
// sessions and when what was read is committed in parts, and ends with the last of it.
func TestCommitLag_KafkaRefuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sink := &stuck{metrics: NewMetrics("c", nil)}
		session := func(items ...event.Item) {
			t.Helper()
			sink.metrics.commits.BeginSession()
			p := testConfig(&pipelinetest.Scripted{Items: items}, sink, pipelinetest.Numbered{}, 1) // each transaction is handed on alone
			p.Metrics, sink.Commits = pipelineMetrics{sink.metrics}, nil
			if err := runToEnd(context.WithoutCancel(t.Context()), p); !errors.Is(err, io.EOF) {
				t.Fatal(err)
			}
		}
		f := func(what string, want float64) {
			t.Helper()
			if got := sink.metrics.commits.Seconds(); got != want {
				t.Errorf("%s: %v s, want %v", what, got, want)
			}
		}
		f("nothing read", 0)
		session(event.Commit{})
		f("nothing captured", 0)

		first := append(changed(2*time.Second), changed(time.Second)...)
		session(first...)
		f("just read", 2)
		virtual.Sleep(5 * time.Minute)
		f("refused for five minutes", 302)
		sink.catchUp(1)
		f("the first is committed", 301)

		session(first[4:]...)
		f("read again", 301)
		session()
		f("not read again yet", 301)
		session(append(first[4:], changed(0)...)...)
		sink.catchUp(1)
		f("committed behind another session", 0)
		virtual.Sleep(time.Second)
		f("the last one waits", 1)
		sink.catchUp(1)
		f("all is committed", 0)

		session(changed(time.Second)...)
		session(event.Heartbeat{})
		f("it was committed, and its answer lost", 0)
	})
}

// TestBatch_Counted: the metrics count each transaction and rows event of a batch, and the
// oldest change that is not committed is the first one after its last boundary.
func TestBatch_Counted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := NewMetrics("c", nil)
		sink := &stuck{metrics: m}
		items := slices.Concat(changed(5*time.Second), changed(4*time.Second), changed(3*time.Second), changed(2 * time.Second)[:3])
		p := testConfig(&pipelinetest.Backlog{Scripted: pipelinetest.Scripted{Items: items}}, sink, pipelinetest.Numbered{}, 1<<20)
		p.Metrics = pipelineMetrics{m}
		if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		waiting := m.commits.Seconds()
		sink.catchUp(len(sink.Commits))
		got := []float64{counted(t, m.transactions), counted(t, m.rows), float64(m.sourceBytes.Load()), m.lagSeconds(), waiting, m.commits.Seconds()}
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

func TestCommitLag_LongSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, items := NewMetrics("c", nil), changed(time.Hour)[2:]
		rows := items[0].(*event.Rows)
		rows.Op, rows.Meta.Snapshot = event.Read, event.AnyRow
		p := testConfig(&pipelinetest.Scripted{Items: items}, &stuck{}, pipelinetest.Numbered{}, 1)
		p.Metrics = pipelineMetrics{m}
		if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
			t.Fatal(err)
		}
		virtual.Sleep(5 * time.Second)
		if read, commit := m.lagSeconds(), m.commits.Seconds(); read != 0 || commit != 5 {
			t.Errorf("got a read lag of %v s and a commit lag of %v s, want 0 and 5", read, commit)
		}
	})
}

func TestLag_OnlyOtherTablesChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, recent := NewMetrics("c", nil), event.Commit{Micros: time.Now().Add(-time.Second).UnixMicro()}
		var got []float64
		for _, items := range [][]event.Item{changed(time.Minute), {event.Commit{}}, {recent}} {
			p := testConfig(&pipelinetest.Scripted{Items: items}, &stuck{}, pipelinetest.Numbered{}, 1)
			p.Metrics = pipelineMetrics{m}
			if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
				t.Fatal(err)
			}
			got = append(got, m.lagSeconds())
		}
		if want := []float64{60, 60, 1}; !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
