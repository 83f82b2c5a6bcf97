package overview

import (
	"cmp"
	"math"
	"slices"
	"time"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// The states of a connector that should run.
const (
	stateRunning    = string(connector.Running)
	stateStarting   = string(connector.Starting)
	stateFailed     = string(connector.Failed)
	stateSnapshot   = "snapshot"
	stateRetrying   = "retrying"
	stateUnassigned = "unassigned"
	stateUnknown    = "unknown"
)

// maxReportAge is the age at which a report is ignored. Nodes report every one to three seconds.
const maxReportAge = 15 * time.Second

// Build returns the overview of a view that was read at the given time.
func Build(v cluster.View, now time.Time) status.Overview {
	o := status.Overview{Cluster: v.Name, Node: v.Node, Time: now, Connectors: make([]status.Summary, 0, len(v.Connectors))}
	if v.Stale {
		o.Stale = status.LeaderUnreachable + ": " + v.Reason + "; no connector delivers changes while the cluster has no leader"
	}
	assigned := map[string]int{}
	for name, c := range v.Connectors {
		assigned[c.Node]++
		o.Connectors = append(o.Connectors, observe(v, name).summarize())
	}
	sortByUrgency(o.Connectors)
	for _, m := range v.Members {
		o.Nodes = append(o.Nodes, describeNode(v, m, assigned[m.ID]))
	}
	slices.SortFunc(o.Nodes, func(a, b status.Node) int { return cmp.Compare(a.ID, b.ID) })
	return o
}

// rank is lowest for the most urgent condition.
func rank(h status.Health) int {
	return slices.Index(status.ByUrgency(), h)
}

func sortByUrgency(all []status.Summary) {
	slices.SortFunc(all, func(a, b status.Summary) int {
		if a.Health != b.Health {
			return rank(a.Health) - rank(b.Health)
		}
		return cmp.Compare(a.Name, b.Name)
	})
}

func describeNode(v cluster.View, m cluster.Member, connectors int) status.Node {
	n := status.Node{ID: m.ID, Address: m.Address, Release: m.Release, Health: status.Healthy, State: "follower", Connectors: connectors}
	switch {
	case v.Stale, m.Live && m.Release == "": // a new leader assumes at first that every node is live
		n.Health, n.State = status.Unknown, stateUnknown
	case !m.Live:
		n.Health, n.State = status.Failing, "down"
	case m.ID == v.Leader:
		n.State = "leader"
	case m.Drained:
		n.Health, n.State = status.Inactive, "drained"
	}
	report := valueOrZero(v.NodeReports[m.ID])
	n.Problems = report.Problems
	if len(report.Codes) > 0 && len(report.Codes) <= len(n.Problems) {
		n.Codes = map[string]problem.Code{}
		for i, code := range report.Codes {
			n.Codes[n.Problems[i]] = code
		}
	}
	if len(n.Problems) > 0 && n.Health != status.Failing {
		n.Health = status.Warning
	}
	return n
}

// BasicState returns the "state" label of cdcd_connector_state, which [status.Summary] refines. If
// the view is stale, a connector that should run is "unknown".
func BasicState(c cluster.ConnectorView, stale bool) string {
	switch {
	case c.Target != offsets.Running.String():
		return c.Target
	case stale:
		return stateUnknown
	case c.Node == "":
		return stateUnassigned
	case c.Phase == stateRunning, c.Phase == stateFailed:
		return c.Phase
	}
	return stateStarting
}

// observation is a connector's entry in a view, without the reports that are outdated.
type observation struct {
	cluster.ConnectorView

	name, state  string
	silence      string               // why the node's report is unusable, or ""
	isAssignable bool                 // a node is expected to accept the connector
	run          status.RunReport     // zero if Run is nil
	source       cluster.SourceReport // zero if Source is nil
}

func observe(v cluster.View, name string) observation {
	o := observation{ConnectorView: v.Connectors[name], name: name}
	o.state = BasicState(o.ConnectorView, v.Stale)
	if o.Target == stateRunning && !v.Stale {
		o.silence = explainSilence(v, o.ConnectorView)
	}
	if o.silence != "" {
		o.state, o.Source = stateUnknown, nil
	}
	if o.state == stateUnknown || o.Target != stateRunning {
		o.Run, o.Error, o.CommitLagSeconds = nil, "", 0
	}
	o.isAssignable = slices.ContainsFunc(v.Members, func(m cluster.Member) bool {
		return m.Live && !m.Drained && !valueOrZero(v.NodeReports[m.ID]).Cordoned
	})
	o.run, o.source = valueOrZero(o.Run), valueOrZero(o.Source)
	if o.Outage != nil && (o.state == stateStarting || o.Error != "") {
		o = o.withOutage(*o.Outage)
	}
	switch {
	case o.state != stateRunning && o.state != stateStarting:
	case o.Error != "" && !o.run.Planned:
		o.state = stateRetrying
	case o.Error != "":
		o.state = stateStarting
	case o.run.Snapshot != nil:
		o.state = stateSnapshot
	}
	return o
}

// withOutage keeps a connector failing while it starts on another node.
func (o observation) withOutage(outage status.Outage) observation {
	o.CommitLagSeconds = max(o.CommitLagSeconds, outage.CommitLagSeconds)
	if outage.Error != "" {
		o.Error, o.run.Cause, o.run.FailedLink, o.run.Planned = outage.Error, outage.Cause, outage.FailedLink, false
	}
	return o
}

func valueOrZero[T any](p *T) (value T) {
	if p != nil {
		return *p
	}
	return value
}

func explainSilence(v cluster.View, c cluster.ConnectorView) string {
	switch {
	case slices.ContainsFunc(v.Members, func(m cluster.Member) bool { return m.ID == c.Node && !m.Live }):
		return "the connector's node is down: " + c.Node
	case c.Phase != "" && c.ReportAge > maxReportAge.Seconds():
		return "the connector's node has stopped reporting: " + c.Node
	}
	return ""
}

// isWorking reports whether the connector runs without an error of its own.
func (o observation) isWorking() bool { return o.state == stateRunning || o.state == stateSnapshot }

func (o observation) summarize() status.Summary {
	s := status.Summary{Name: o.name, Node: o.Node, State: o.state, Target: o.Target, LagSeconds: o.lag(), SecondsUntilLoss: o.source.SecondsUntilPurge}
	health, worst := o.assessHealth()
	s.Health, s.Problem, s.Cause = health, worst.text, worst.cause
	if o.source.NeverPurged {
		s.SecondsUntilLoss = new(math.Inf(1))
	}
	if o.Run != nil {
		s.RowsPerSecond = &o.Run.RowsPerSecond
	} else if o.Target != stateRunning {
		s.RowsPerSecond = new(0.0)
	}
	if o.state == stateSnapshot && o.run.Snapshot.Percent >= 0 {
		s.SnapshotPercent = &o.run.Snapshot.Percent
	}
	return s
}

// lag returns the largest of the replica's lag, the age of the last event when it was read, and the
// age of the oldest uncommitted change. If no changes arrive, unread ones may have any age, so the
// lag is unknown unless a change is uncommitted.
func (o observation) lag() *float64 {
	isReading := o.isWorking() && o.LagSeconds >= 0 && o.source.Replication != "stopped"
	// A snapshot's rows are committed quickly, although the target still lacks most of the others.
	isIncomplete := o.run.Blocking && o.CommitLagSeconds <= maxLag.Seconds()
	if isIncomplete || (!isReading && o.CommitLagSeconds <= 0) {
		return nil
	}
	return new(max(o.LagSeconds, o.CommitLagSeconds, valueOrZero(o.source.ReplicaLagSeconds)))
}
