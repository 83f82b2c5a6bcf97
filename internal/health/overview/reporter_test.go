package overview

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/connector"
	"cdcd/event"
	"cdcd/internal/health/status"
	"cdcd/internal/test/env/virtual"
	"cdcd/snapshot"
)

func shopRun(rows uint64) []connector.Run {
	return []connector.Run{{Job: connector.Job{Name: "shop", Generation: 1, Revision: 1}, Status: connector.Status{Phase: connector.Running}, Rows: rows}}
}

func TestRates_CountEachRowOnce(t *testing.T) {
	var nodes [2]Reporter
	var totals [2]uint64
	var h History
	bursts := map[int]uint64{13: 1000, 32: 2000, 37: 500, 56: 300, 72: 700, 83: 50}
	owners := map[int]int{35: 1, 54: 0, 85: -1}
	owner := 0
	for second := range 101 {
		now, c := time.Unix(int64(1000+second), 0), healthyEntry()
		if next, moves := owners[second]; moves {
			owner = next
		}
		if second == 71 { // the metric tags change
			totals[owner] = 0
		}
		reports := map[string]*status.NodeReport{}
		for i, id := range []string{"n1", "n2"} {
			if i == owner {
				totals[i] += bursts[second]
				c.Run = nodes[i].Report(shopRun(totals[i]), now)["shop"]
			} else {
				nodes[i].Report(nil, now)
			}
			reports[id] = nodes[i].NodeReport(now)
		}
		if owner < 0 {
			pause(&c)
		}
		v := viewOf(c)
		v.NodeReports = reports
		if second%10 == 0 {
			h.addSample(v, observe(v, "shop"), slotOf(now))
		}
		if want := map[int]string{22: "100", 23: "0", 54: "0"}[second]; want != "" {
			expect(t, want, c.Run.RowsPerSecond)
		}
	}
	var rates []float64
	for _, s := range h.listSamples(time.Unix(1100, 0)) {
		rates = append(rates, s.RowsPerSecond)
	}
	expect(t, "[0 0 100 0 250 0 30 0 70 5 0]", rates)
}

func TestReporter_BlockingSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Reporter
		count, runs := snapshot.Count{Began: time.Now().Add(-time.Minute), Rows: 25, Expected: 100}, shopRun(0)
		runs[0].Copy = &snapshot.Status{Count: count, Of: make([]snapshot.TableStatus, 10_000)}
		runs[0].Copy.Of[9000].Count = count
		expect(t, "&{running 25 100 25 180}", r.Report(runs, time.Now())["shop"].Snapshot)
		all := r.Activity("shop", status.Activity{}).Snapshots
		c := healthyEntry()
		pause(&c)
		expect(t, "{paused 25 100 25 0}", observe(viewOf(c), "shop").completeSnapshots(all, nil)[0].Progress)
		expect(t, "running waiting 9950", all[0].Tables[0].State, all[0].Tables[1].State, all[0].Omitted)

		r.Forget("shop")
		r.Report(runs, time.Now()) // the deleted instance is still stopping
		expect(t, "[]", r.Activity("shop", status.Activity{}).Snapshots)
		r.Report(nil, time.Now())
		expect(t, "0", len(r.meters))
	})
}

func TestReporter_ResumedIncrementalSnapshot(t *testing.T) {
	var r Reporter
	report := func(second, rows int64, more ...*event.Incremental) *status.Progress {
		runs := shopRun(0)
		runs[0].State.Signals = &event.Signals{Tables: append([]*event.Incremental{{Rows: rows, Expected: 1000}}, more...)}
		return r.Report(runs, time.Unix(second, 0))["shop"].Snapshot
	}
	expect(t, "&{running 400 1000 40 0}", report(0, 400))
	expect(t, "&{running 500 1000 50 50}", report(10, 500))
	expect(t, "&{running 600 0 -1 0}", report(20, 600, &event.Incremental{Signal: "next"}))
	expect(t, "40", r.Activity("shop", status.Activity{}).Snapshots[0].Tables[0].SecondsLeft)
}

func TestReporter_BoundsHeartbeats(t *testing.T) {
	var r Reporter
	runs := shopRun(1 << 60)
	runs[0].Unlogged = errors.New(strings.Repeat("€", 100_000))
	run, _ := json.Marshal(r.Report(runs, time.Now()))
	r.setProblems(slices.Repeat([]error{runs[0].Unlogged}, 1000))
	node, _ := json.Marshal(r.NodeReport(time.Now()))
	if len(run) == 0 || len(run) > 1300 || len(node) > 32<<10 {
		t.Errorf("a connector adds %d bytes, and a node %d", len(run), len(node))
	}
}

func TestReporter_DoesNotWaitForProblems(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Reporter
		problems := make(chan []error)
		defer close(problems)
		go r.WatchProblems(t.Context(), func() []error { return <-problems })
		for _, text := range []string{"rejected", "expired"} {
			problems <- []error{errors.New(text)}
			virtual.Sleep(time.Minute)
			expect(t, text, r.NodeReport(time.Now()).Problems[0])
		}
	})
}
