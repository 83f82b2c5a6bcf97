package cluster

import (
	"fmt"
	"testing"
	"time"

	"cdcd/internal/health/status"
	"cdcd/internal/problem"
)

func TestOutages_LastUntilTheConnectorRuns(t *testing.T) {
	all, now := outages{}, time.Now()
	for i, step := range []struct {
		report Report
		want   string
	}{
		{Report{Generation: 1, Phase: "running", Error: "timeout", CommitLagSeconds: 17, N: 5}, "<nil>"},
		{Report{Generation: 2, Phase: "starting"}, "timeout c.1 Target 18"},
		{Report{Generation: 2, Phase: "starting", Error: "refused", N: 5}, "   19"},
		{Report{Generation: 3, Phase: "starting", N: 6}, "refused c.2 Target 0"},
		{Report{Generation: 3, Phase: "running"}, "<nil>"},
		{Report{Generation: 4, Phase: "starting"}, "<nil>"},
		{Report{Generation: 4, Phase: "starting", Error: "denied"}, "<nil>"},
		{Report{Generation: 4, Phase: "starting", Revision: 2}, "<nil>"},
		{Report{Generation: 4, Phase: "starting", Revision: 2, Error: "denied"}, "<nil>"},
	} {
		r := step.report
		r.Run, now = &status.RunReport{FailedLink: status.TargetLink}, now.Add(time.Second)
		r.Run.Cause.Code = problem.Code(fmt.Sprint("c.", r.Generation))
		all.record(map[string]Report{"shop": r}, now)
		c := ConnectorView{Target: "running", Revision: r.Revision, Error: r.Error, CommitLagSeconds: r.CommitLagSeconds}
		got := "<nil>"
		if o := all["shop"].describe(c, now); o != nil {
			got = fmt.Sprintf("%s %s %s %v", o.Error, o.Cause.Code, o.FailedLink, o.CommitLagSeconds)
		}
		if got != step.want {
			t.Errorf("step %d: got %s, want %s", i, got, step.want)
		}
	}
	all.record(nil, now.Add(time.Minute))
	if len(all) > 0 {
		t.Error("the outage of a deleted connector is kept")
	}
}

func TestOutages_IgnoreOldOwnerAfterRecovery(t *testing.T) {
	all, now := outages{}, time.Now()
	all.record(map[string]Report{"shop": {Generation: 1, Phase: "running", Error: "timeout", Run: &status.RunReport{}}}, now)
	if got := all["shop"].describe(ConnectorView{Target: "running", Generation: 2, Phase: "running"}, now); got != nil {
		t.Errorf("a running connector has the outage %v", got)
	}
}
