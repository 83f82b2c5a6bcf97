package jobs

import (
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/event"
	"cdcd/schema"
)

func table(name string) schema.ID { return schema.ID{Database: "d", Name: name} }

// fixture is a queue whose configuration allows every backfill except that of table c.
type fixture struct {
	Queue
	signals *event.Signals
	logs    *observer.ObservedLogs
}

func newFixture() *fixture {
	core, logs := observer.New(zap.InfoLevel)
	f := &fixture{logs: logs}
	f.Queue = Queue{Log: zap.New(core), Allows: func(b event.Backfill) bool { return b.Table.Name != "c" }, CanSuspend: true}.In(&f.signals)
	return f
}

// describe lists the jobs as TABLE:METHOD:PHASE.
func (f *fixture) describe() string {
	var all []string
	for _, j := range List(f.signals) {
		all = append(all, j.Table.Name+":"+[]string{"", "chunks", "view"}[j.Method]+":"+[]string{"queued", "running", "done", "waiting", "suspended"}[j.Phase])
	}
	return strings.Join(all, " ")
}

func TestQueue_Transitions(t *testing.T) {
	a, b := event.Backfill{Table: table("a")}, event.Backfill{Table: table("b"), Contract: "topic"}
	f := newFixture()
	for i, step := range []struct {
		do   func()
		want string
	}{
		{func() { f.AddBackfills(a, b, a) }, "a::waiting b::waiting"},
		{func() { f.Schedule(Chunks, a) }, "a:chunks:queued b::waiting"},
		{func() {
			f.AdvanceChunks(f.signals.Tables[0], &event.Incremental{ID: a.Table, Signal: a.Signal(), After: []string{"1"}})
		}, "a:chunks:running b::waiting"},
		{func() { f.RestartChunks(Job.IsPendingBackfill) }, "a:chunks:queued b::waiting"},
		{func() { f.EndChunks(f.signals.Tables[0], "SQL_EXCEPTION", 0) }, "b::waiting a::waiting"},
		{func() { f.Schedule(View, b) }, "b:view:queued a::waiting"},
		{func() { f.AbortView(io.EOF) }, "a::waiting b::waiting"},
		{func() { f.Suspend(OfBackfill(b), true); f.Cancel(NoSuchTable, Job.IsPendingBackfill) }, "b::suspended"},
		{func() { f.Resume(b.Table); f.Schedule(Chunks, b) }, "b:chunks:queued"},
		{func() { f.EndChunks(f.signals.Tables[0], "EMPTY", 0) }, ""},
		{func() {
			f.Suspend(Job{Table: a.Table, Condition: "id > 1"}, true)
			f.Suspend(OfInitial(a.Table), false)
		}, ""},
		{func() { f.Suspend(OfInitial(a.Table), true); f.FollowRename(a.Table, b.Table, false) }, "a:view:suspended"},
		{func() { f.FollowRename(a.Table, b.Table, true); f.AddOnce(OfInitial(b.Table)) }, "b:view:queued a:view:suspended"},
		{func() { f.UpdateView(*f.signals.NextBlocking(), &event.Progress{}) }, "b:view:done a:view:suspended"},
		{func() { f.AdvanceView(*f.signals.NextBlocking(), nil) }, "a:view:suspended"},
	} {
		step.do()
		if f.describe() != step.want {
			t.Fatalf("step %d: got %q, want %q", i, f.describe(), step.want)
		}
	}
}

func TestQueue_ReportsEviction(t *testing.T) {
	f := newFixture()
	for i := range maxSuspended + 1 {
		f.Suspend(OfInitial(table(strconv.Itoa(i))), true)
	}
	got := f.logs.FilterMessage(string(evicted)).All()
	if len(f.signals.Suspended) != maxSuspended || len(got) != 1 || fmt.Sprint(got[0].ContextMap()["tables"]) != "[d.0]" {
		t.Errorf("%d jobs are suspended; logged %v", len(f.signals.Suspended), got)
	}
}

// No operation here completes a job, so the log must name each job that disappears. Earlier states
// must not change, because the sink may still be storing them.
func TestQueue_LosesNoJobSilently(t *testing.T) {
	r, ended := rand.New(rand.NewPCG(1, 2)), 0
	for range 100 {
		f := newFixture()
		f.signals = &event.Signals{}
		for range 50 {
			before, listed := f.signals, List(f.signals)
			f.randomOperation(r)
			if !slices.Equal(List(before), listed) {
				t.Fatalf("an earlier state changed from %v to %v", listed, List(before))
			}
			var logged strings.Builder
			for _, entry := range f.logs.TakeAll() {
				fmt.Fprint(&logged, entry.Message, entry.ContextMap())
			}
			if strings.Contains(logged.String(), "secret") {
				t.Fatalf("the log has a condition: %s", &logged)
			}
			for _, j := range listed {
				if f.Contains(func(other Job) bool { return other.Signal == j.Signal && other.Output() == j.Output() }) {
					continue
				}
				aborted := j.Method == View && strings.Contains(logged.String(), "abortedmap[error:EOF signal:"+j.Signal)
				ended++
				if !aborted && !strings.Contains(logged.String(), j.String()) {
					t.Fatalf("%#v ended silently; logged %q", j, &logged)
				}
			}
		}
	}
	if ended < 250 {
		t.Errorf("only %d jobs ended", ended)
	}
}

func (f *fixture) randomOperation(r *rand.Rand) {
	pick := func(values ...string) string { return values[r.IntN(len(values))] }
	id, method := table(pick("a", "b", "c")), Chunks+Method(r.IntN(2))
	backfill := event.Backfill{Table: id, Contract: pick("", "topic")}
	request := Job{Table: id, Signal: pick("s1", "s2"), Method: method, Condition: pick("", "secret")}
	second := request
	second.Table = table(pick("a", "b", "c"))
	named := func(j Job) bool { return j.Table == id }
	operations := []func(){
		func() { f.Add(request, second) },
		func() { f.AddBackfills(backfill) },
		func() { f.Schedule(method, backfill) },
		func() { f.RestartBackfills(backfill) },
		func() { f.RestartChunks(named) },
		func() { f.Suspend([]Job{request, OfBackfill(backfill), OfInitial(id)}[r.IntN(3)], true) },
		func() { f.Resume(id) },
		func() { f.FollowRename(id, second.Table, true) },
		func() { f.Cancel(Stopped, named) },
	}
	if n := len(f.signals.Tables); n > 0 {
		operations = append(operations, func() { f.EndChunks(f.signals.Tables[r.IntN(n)], "SQL_EXCEPTION", 0) })
	}
	if len(f.signals.Blocking) > 0 {
		operations = append(operations, func() { f.AbortView(io.EOF) })
	}
	operations[r.IntN(len(operations))]()
}

// The stream searches the queue for each table that DDL creates or renames.
func TestQueue_SearchDoesNotCopy(t *testing.T) {
	f := newFixture()
	for i := range 100 {
		f.Add(OfInitial(table(strconv.Itoa(i))))
		f.Add(Job{Table: table(strconv.Itoa(i)), Method: Chunks})
	}
	allocations := testing.AllocsPerRun(1, func() {
		f.Resume(table("x"))
		f.FollowRename(table("x"), table("y"), true)
		f.AddOnce(OfInitial(table("99")))
	})
	if allocations > 0 {
		t.Errorf("got %v allocations", allocations)
	}
}
