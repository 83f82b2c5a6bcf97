package cluster

import (
	"maps"
	"time"

	"cdcd/internal/health/status"
	"cdcd/offsets"
)

// outageLifetime is how long an outage is kept without a report. It covers a move, and expires the
// outages of paused and deleted connectors.
const outageLifetime = 10 * time.Second

// outages holds the connectors that have not run since their last error, by name. The leader moves
// such a connector, and the new node knows neither the error nor the uncommitted changes.
type outages map[string]outage

type outage struct {
	failure      Report // the last report with an error
	reported     time.Time
	pendingSince time.Time // the time of the oldest uncommitted change; zero if unknown
	pendingOn    offsets.Generation
	pendingN     uint64 // Report.N when that change was uncommitted
}

func (all outages) record(reports map[string]Report, now time.Time) {
	maps.DeleteFunc(all, func(_ string, o outage) bool { return now.Sub(o.reported) > outageLifetime })
	for name, r := range reports {
		o, known := all[name]
		switch {
		case r.Generation < o.failure.Generation:
			continue
		case r.Run == nil, r.Phase == phaseFailed, r.Phase == phaseRunning && r.Error == "", known && r.Revision != o.failure.Revision:
			delete(all, name)
			continue
		case r.Error != "" && !r.Run.Planned:
			o.failure = r
		case !known:
			continue
		}
		o.reported = now
		all[name] = o.withPending(r)
	}
}

func (o outage) withPending(r Report) outage {
	switch {
	case r.CommitLagSeconds > 0:
		o.pendingSince = o.reported.Add(-time.Duration(r.CommitLagSeconds * float64(time.Second)))
		o.pendingOn, o.pendingN = r.Generation, r.N
	case r.Generation == o.pendingOn, r.N > o.pendingN:
		o.pendingSince = time.Time{}
	}
	return o
}

// describe returns the facts of an outage that are missing from c, or nil.
func (o outage) describe(c ConnectorView, now time.Time) *status.Outage {
	if o.failure.Run == nil || o.failure.Revision != c.Revision || c.Target != offsets.Running.String() {
		return nil
	}
	if c.Phase == phaseRunning && c.Error == "" { // the old owner reports its error until it has stopped
		return nil
	}
	var out status.Outage
	if c.Error == "" || (c.Run != nil && c.Run.Planned) {
		out.Error, out.Cause, out.FailedLink = o.failure.Error, o.failure.Run.Cause, o.failure.Run.FailedLink
	}
	if !o.pendingSince.IsZero() && c.CommitLagSeconds == 0 {
		out.CommitLagSeconds = now.Sub(o.pendingSince).Seconds()
	}
	if out == (status.Outage{}) {
		return nil
	}
	return &out
}
