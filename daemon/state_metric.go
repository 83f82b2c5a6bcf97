package daemon

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/offsets"
)

// stateMetric reports the state of every connector of the cluster, wherever it runs.
type stateMetric struct {
	view              func() cluster.View
	desc, fromArchive *prometheus.Desc
}

func newStateMetric(ctx context.Context, node *cluster.Node) stateMetric {
	ctx = context.WithoutCancel(ctx) // metrics are served until the node has stopped
	return stateMetric{
		view:        func() cluster.View { return node.View(ctx) },
		desc:        prometheus.NewDesc("cdcd_connector_state", "1 for the connector's current state, 0 for the others.", []string{"connector", "state"}, nil),
		fromArchive: prometheus.NewDesc("cdcd_connector_from_archive", "1 while the connector reads the binlog archive.", []string{"connector"}, nil),
	}
}

// Describe implements [prometheus.Collector].
func (m stateMetric) Describe(to chan<- *prometheus.Desc) {
	to <- m.desc
	to <- m.fromArchive
}

// Collect implements [prometheus.Collector].
func (m stateMetric) Collect(to chan<- prometheus.Metric) {
	view := m.view()
	for name, c := range view.Connectors {
		if c.Source != nil && c.Source.Archive != nil {
			to <- prometheus.MustNewConstMetric(m.fromArchive, prometheus.GaugeValue, map[bool]float64{true: 1}[c.FromArchive], name)
		}
		current := connectorState(c, view.Stale)
		for _, state := range []string{"running", "starting", "failed", "paused", "stopped", "unassigned", "unknown"} {
			value := 0.0
			if state == current {
				value = 1
			}
			to <- prometheus.MustNewConstMetric(m.desc, prometheus.GaugeValue, value, name, state)
		}
	}
}

// connectorState returns the value of the metric's "state" label. The stale argument is true if
// the raft leader was unreachable. A connector that should run is then reported as "unknown".
func connectorState(c cluster.ConnectorView, stale bool) string {
	switch {
	case c.Target != offsets.Running.String():
		return c.Target
	case stale:
		return "unknown"
	case c.Node == "":
		return "unassigned"
	case c.Phase == string(connector.Running), c.Phase == string(connector.Failed):
		return c.Phase
	}
	return string(connector.Starting)
}
