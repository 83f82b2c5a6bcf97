package cluster

import (
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
)

// metrics holds a node's Prometheus collectors.
type metrics struct {
	registerer prometheus.Registerer
	collectors []prometheus.Collector

	commit         prometheus.Histogram
	mirrors        prometheus.Counter
	mirrorFailures prometheus.Counter
}

// newMetrics registers the metrics of a node.
func newMetrics(reg prometheus.Registerer, n *Node) (*metrics, error) {
	m := &metrics{registerer: reg}
	opts := func(name, help string) prometheus.Opts {
		return prometheus.Opts{Namespace: "cdcd", Subsystem: "raft", Name: name, Help: help}
	}
	gauge := func(name, help string, f func() float64) {
		m.collectors = append(m.collectors, prometheus.NewGaugeFunc(prometheus.GaugeOpts(opts(name, help)), f))
	}
	gauge("leader", "1 if this node is the cluster leader, otherwise 0.", func() float64 { return boolToFloat(n.raft.State() == raft.Leader) })
	gauge("term", "Current raft term; it increases with every election.", func() float64 { return float64(n.raft.CurrentTerm()) })
	gauge("applied_index", "Raft log index of the last command applied on this node.", func() float64 { return float64(n.fsm.appliedIndex()) })
	if n.cfg.TLS != (TLS{}) {
		m.collectors = append(m.collectors, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Namespace: "cdcd", Name: "certificate_valid_until_seconds", Help: "Expiry time of the node certificate or its CA certificate, whichever is earlier, in Unix seconds.",
		}, func() float64 { return float64(n.wire.ValidUntil().Unix()) }))
	}
	m.commit = prometheus.NewHistogram(prometheus.HistogramOpts{
		Namespace: "cdcd", Subsystem: "raft", Name: "commit_seconds", Help: "Time from proposing a raft command until it is applied on this node. It reveals slow disks and networks.",
		Buckets: prometheus.ExponentialBuckets(0.0005, 2, 14),
	})
	m.mirrors = prometheus.NewCounter(prometheus.CounterOpts(opts("mirrors_total", "Raft commands sent to store connector offsets.")))
	m.mirrorFailures = prometheus.NewCounter(prometheus.CounterOpts(opts("mirror_failures_total", "Raft commands that failed to store connector offsets; they are retried unless rejected.")))
	m.collectors = append(m.collectors, m.commit, m.mirrors, m.mirrorFailures)
	return m, m.register()
}

func (m *metrics) register() error {
	for i, c := range m.collectors {
		if err := m.registerer.Register(c); err != nil {
			m.collectors = m.collectors[:i]
			m.unregister()
			return err
		}
	}
	return nil
}

// observeCommit records the latency of a command.
func (m *metrics) observeCommit(began time.Time) { m.commit.Observe(time.Since(began).Seconds()) }

// unregister removes the collectors, so that another node can use the registry.
func (m *metrics) unregister() {
	for _, c := range m.collectors {
		m.registerer.Unregister(c)
	}
}

func boolToFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
