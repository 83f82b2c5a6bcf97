package daemon

import (
	"maps"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/internal/health/status"
)

// connectorMetrics holds the metrics of every connector that has run on this node. A
// connector's counters continue if it runs here again, and are reset if its metric tags change.
// The methods may be called concurrently.
type connectorMetrics struct {
	mu     sync.Mutex // guards byName
	byName map[string]*connector.Metrics
}

var _ prometheus.Collector = (*connectorMetrics)(nil)

// forConnector returns the metrics of a connector.
func (t *connectorMetrics) forConnector(cfg config.Config) *connector.Metrics {
	t.mu.Lock()
	defer t.mu.Unlock()
	m := t.byName[cfg.Name]
	if m == nil || !m.Tagged(cfg.MetricTags) {
		if t.byName == nil {
			t.byName = map[string]*connector.Metrics{}
		}
		m = connector.NewMetrics(cfg.Name, cfg.MetricTags)
		t.byName[cfg.Name] = m
	}
	return m
}

func (t *connectorMetrics) remove(name string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.byName, name)
}

// readActivity returns a connector's activity on this node. It is empty if it never ran here.
func (t *connectorMetrics) readActivity(name string) status.Activity {
	t.mu.Lock()
	m := t.byName[name]
	t.mu.Unlock()
	if m == nil {
		return status.Activity{}
	}
	return m.Activity()
}

// Describe sends nothing, which makes this an unchecked collector like [connector.Metrics].
func (t *connectorMetrics) Describe(chan<- *prometheus.Desc) {}

// Collect implements [prometheus.Collector].
func (t *connectorMetrics) Collect(to chan<- prometheus.Metric) {
	t.mu.Lock()
	all := maps.Clone(t.byName) // a slow scrape must not delay the start of a connector
	t.mu.Unlock()
	for _, m := range all {
		m.Collect(to)
	}
}
