package daemon

import (
	"context"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/cluster"
	"cdcd/offsets"
)

// placing is a cluster that takes a connector off its node when it is not to run, after a
// while, and where it has failed until it is placed anew.
type placing struct {
	leaderClient

	failed  bool
	news    int // after how many looks the leader hears of that
	target  offsets.Target
	asked   int // since it is not to run
	applied []offsets.Command
}

func (p *placing) Apply(_ context.Context, c offsets.Command) error {
	p.target, p.asked = c.(offsets.SetTarget).Target, 0
	p.applied = append(p.applied, c)
	return nil
}

func (p *placing) LeaderView(context.Context) (cluster.View, error) {
	p.asked++
	c := cluster.ConnectorView{Target: p.target.String(), Node: "n1", Phase: "running"}
	if p.asked < p.news {
		c.ReportAge = 60
	} else if p.failed {
		c.Phase = "failed"
	}
	if p.target != offsets.Running && p.asked > 2 {
		c.Node, c.Phase, p.failed = "", "", false
	}
	return cluster.View{Connectors: map[string]cluster.ConnectorView{"shop": c}}, nil
}

func TestResume_StartsWhatHasFailed(t *testing.T) {
	f := func(what string, p *placing, want ...offsets.Command) {
		t.Helper()
		if err := (Admin{p}).SetTarget(t.Context(), "shop", offsets.Running); err != nil || !slices.Equal(p.applied, want) || p.failed {
			t.Errorf("%s: %v, %v, failed %t", what, p.applied, err, p.failed)
		}
	}
	run := offsets.SetTarget{Connector: "shop"}
	f("failed", &placing{failed: true}, offsets.SetTarget{Connector: "shop", Target: offsets.Paused}, run)
	f("failed a moment ago", &placing{failed: true, news: 3}, offsets.SetTarget{Connector: "shop", Target: offsets.Paused}, run)
	f("running", &placing{}, run)
	f("running, by an old report", &placing{news: 3}, run)
	f("paused", &placing{target: offsets.Paused}, run)
}

// TestReportedSince_Never: a node that has sent no report yet has the largest age there is.
func TestReportedSince_Never(t *testing.T) {
	if reportedSince(cluster.ConnectorView{ReportAge: time.Duration(math.MaxInt64).Seconds()}, time.Now()) {
		t.Error("no report counts as a new one")
	}
}

// cdcd connectors stop returns before the leader unassigns the connector.
func TestAwaitEnded_WaitsForUnassignment(t *testing.T) {
	p := &placing{target: offsets.Stopped}
	if err := (Admin{p}).awaitEnded(t.Context(), "shop"); err != nil || p.asked <= 2 {
		t.Errorf("stopped connector: got %v after %d requests, want nil after the unassignment", err, p.asked)
	}
	err := Admin{&placing{target: offsets.Running}}.awaitEnded(t.Context(), "shop")
	if err == nil || !strings.Contains(err.Error(), "stop it first") {
		t.Errorf("running connector: got %v, want a request to stop it", err)
	}
}

// scriptedViews is a cluster that returns the given states of connector shop, and then repeats the last.
type scriptedViews struct {
	leaderClient

	states []cluster.ConnectorView
}

func (s *scriptedViews) LeaderView(context.Context) (cluster.View, error) {
	c := s.states[0]
	if len(s.states) > 1 {
		s.states = s.states[1:]
	}
	return cluster.View{Connectors: map[string]cluster.ConnectorView{"shop": c}}, nil
}

// A request for the offsets needs no stopped connector.
func TestAwaitStopped_Resumed(t *testing.T) {
	views := &scriptedViews{states: []cluster.ConnectorView{
		{Target: offsets.Paused.String(), Node: "n1"},
		{Target: offsets.Running.String(), Node: "n1"},
	}}
	if err := (connectWorker{Admin: Admin{views}}).awaitStopped(t.Context(), "shop"); err != nil {
		t.Error(err)
	}
}
