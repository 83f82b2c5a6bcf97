package daemon

import (
	"cmp"
	"context"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/api"
	"cdcd/cluster"
	"cdcd/internal/health/overview"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/offsets"
)

// stateMetric reports the state and the marks of every connector of the cluster, wherever it runs.
type stateMetric struct {
	view                                   func() cluster.View
	desc, fromArchive, repairs, unverified *prometheus.Desc

	overdue, interval, verifying, failing, waiting, autoRepair, markAge *prometheus.Desc
}

func newStateMetric(ctx context.Context, node *cluster.Node) stateMetric {
	ctx = context.WithoutCancel(ctx) // metrics are served until the node has stopped
	return stateMetric{
		view:        func() cluster.View { return node.View(ctx) },
		desc:        prometheus.NewDesc("cdcd_connector_state", "1 for the current state of each connector in the cluster, and 0 for the others: running, starting (or retrying), failed, paused, stopped, unassigned (no node can run it) or unknown (the leader is unreachable).", []string{"connector", "state"}, nil),
		fromArchive: prometheus.NewDesc("cdcd_connector_from_archive", "1 while the connector reads the binlog archive.", []string{"connector"}, nil),
		repairs:     prometheus.NewDesc("cdcd_repairs_needed", "Topics with a mark, which may differ from their tables, even if the connector is paused. Absent until an upgrade from 0.3 is finalized.", []string{"connector", "reason"}, nil),
		unverified:  prometheus.NewDesc("cdcd_unverified_topics", "Topics without a mark that need a verification, because cdcd cannot prove a change harmless. Absent until an upgrade from 0.4 is finalized.", []string{"connector"}, nil),

		overdue:    prometheus.NewDesc("cdcd_verification_overdue_seconds", "Longest time for which a scheduled verification has been due. Absent without a schedule.", []string{"connector"}, nil),
		interval:   prometheus.NewDesc("cdcd_verification_interval_seconds", "Interval of scheduled verifications. Absent without a schedule.", []string{"connector"}, nil),
		verifying:  prometheus.NewDesc("cdcd_verification_running", "1 while the connector verifies or repairs a topic.", []string{"connector"}, nil),
		failing:    prometheus.NewDesc("cdcd_verifications_failing", "Topics whose last verification attempt failed.", []string{"connector"}, nil),
		waiting:    prometheus.NewDesc("cdcd_repairs_waiting", "Topics whose repair waits for approval.", []string{"connector"}, nil),
		autoRepair: prometheus.NewDesc("cdcd_auto_repair_active", "1 while automatic repair is expected to clear every mark: none waits, fails, was kept by its last run, or has been due for five minutes. It suppresses the alert CdcdRepairNeeded, unless most runs leave differences or a mark is three hours old.", []string{"connector"}, nil),
		markAge:    prometheus.NewDesc("cdcd_mark_age_seconds", "Longest time for which a topic has been marked without interruption. 0 without a mark or automatic repair.", []string{"connector"}, nil),
	}
}

// Describe implements [prometheus.Collector].
func (m stateMetric) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{m.desc, m.fromArchive, m.repairs, m.unverified, m.overdue, m.interval, m.verifying, m.failing, m.waiting, m.autoRepair, m.markAge} {
		to <- d
	}
}

// Collect implements [prometheus.Collector].
func (m stateMetric) Collect(to chan<- prometheus.Metric) {
	view := m.view()
	for name, c := range view.Connectors {
		if c.Source != nil && c.Source.Archive != nil {
			to <- prometheus.MustNewConstMetric(m.fromArchive, prometheus.GaugeValue, map[bool]float64{true: 1}[c.FromArchive], name)
		}
		if view.Level >= offsets.Level4 { // until then, the number is unknown
			for _, reason := range mark.Reasons() {
				if reason.IsDamage() {
					to <- prometheus.MustNewConstMetric(m.repairs, prometheus.GaugeValue, float64(c.Marks.Group(reason).Count), name, string(reason))
				}
			}
			m.collectVerifications(to, name, c)
		}
		if view.Level >= offsets.Level5 {
			to <- prometheus.MustNewConstMetric(m.unverified, prometheus.GaugeValue, float64(cmp.Or(c.Unverified, &status.UnverifiedSummary{}).Count), name)
		}
		current := overview.BasicState(c, view.Stale)
		for _, state := range []string{"running", "starting", "failed", "paused", "stopped", "unassigned", "unknown"} {
			value := 0.0
			if state == current {
				value = 1
			}
			to <- prometheus.MustNewConstMetric(m.desc, prometheus.GaugeValue, value, name, state)
		}
	}
}

// collectVerifications reports nothing unless the connector's node reports it.
func (m stateMetric) collectVerifications(to chan<- prometheus.Metric, name string, c cluster.ConnectorView) {
	if c.Run == nil {
		return
	}
	s := cmp.Or(c.Run.Verification, &status.VerificationSummary{})
	gauge := func(d *prometheus.Desc, value float64) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, name)
	}
	if s.IntervalSeconds > 0 {
		gauge(m.overdue, s.OverdueSeconds)
		gauge(m.interval, s.IntervalSeconds)
	}
	gauge(m.markAge, s.MarkedSeconds)
	gauge(m.verifying, map[bool]float64{true: 1}[s.Running != nil])
	gauge(m.failing, float64(s.Failing))
	gauge(m.waiting, float64(s.Waiting))
	gauge(m.autoRepair, map[bool]float64{true: 1}[s.Repairing])
}

// readyMetric exports the checks of /readyz, except those of replication, which has its own
// metrics.
type readyMetric struct {
	components      func() map[string]api.Component
	node, connector *prometheus.Desc
}

func newReadyMetric(components func() map[string]api.Component) readyMetric {
	return readyMetric{
		components: components,
		node:       prometheus.NewDesc("cdcd_node_ready", "1 if the node passes /readyz, apart from its connectors and their replicas.", nil, nil),
		connector:  prometheus.NewDesc("cdcd_connector_ready", "1 if the connector passes /readyz on this node; 0 if it is starting, has failed, cannot reach its database or target, or its file was rejected.", []string{"connector"}, nil),
	}
}

// Describe implements [prometheus.Collector].
func (m readyMetric) Describe(to chan<- *prometheus.Desc) {
	to <- m.node
	to <- m.connector
}

// Collect implements [prometheus.Collector].
func (m readyMetric) Collect(to chan<- prometheus.Metric) {
	node, connectors := 1.0, map[string]float64{}
	for key, c := range m.components() {
		ready := 0.0
		if c.Ready() == nil {
			ready = 1
		}
		if name, ok := strings.CutPrefix(key, ConnectorPrefix); ok {
			connectors[strings.ToValidUTF8(name, "\uFFFD")] = ready // a rejected file can have any name
		} else if !strings.HasPrefix(key, status.ReplicationPrefix) {
			node = min(node, ready)
		}
	}
	to <- prometheus.MustNewConstMetric(m.node, prometheus.GaugeValue, node)
	for name, ready := range connectors {
		to <- prometheus.MustNewConstMetric(m.connector, prometheus.GaugeValue, ready, name)
	}
}
