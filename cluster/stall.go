package cluster

import "time"

// stalls is the leader's record of connectors that keep failing on their node, keyed by
// connector name. Moving them may help, because an otherwise healthy node may be unable to
// reach the database server or Kafka. The map is not safe for concurrent use.
type stalls map[string]*stall

// stallRetryInterval is how long a connector that has stalled on every node stays on the last one.
// The outage may have ended for the other nodes only.
const stallRetryInterval = 15 * time.Minute

// stall tracks the health of one connector.
type stall struct {
	node    string    // the connector's current node
	since   time.Time // when the connector last moved or its health changed
	healthy bool
	tried   map[string]bool // the nodes on which the connector has stalled
}

// observe records a connector's health on its node, and returns the set of nodes to avoid for
// that connector. A node joins the set once the connector has been unhealthy there for the
// given timeout. Each node is therefore tried once per stallRetryInterval. The set is cleared once
// the connector has been healthy for the same timeout.
func (o stalls) observe(connector, node string, healthy bool, now time.Time, timeout time.Duration) map[string]bool {
	s, known := o[connector]
	switch {
	case !known && healthy:
		return nil
	case !known:
		s = &stall{node: node, since: now, tried: map[string]bool{}}
		o[connector] = s
	case s.node != node, s.healthy != healthy:
		s.node, s.healthy, s.since = node, healthy, now
	}
	if now.Sub(s.since) < timeout {
		return s.tried
	}
	if healthy {
		delete(o, connector)
		return nil
	}
	if now.Sub(s.since) >= stallRetryInterval {
		clear(s.tried)
	}
	s.tried[node] = true
	return s.tried
}

// restartTimeout discards the time that a connector has spent in its current health.
func (o stalls) restartTimeout(connector string, now time.Time) {
	if s, known := o[connector]; known {
		s.since = now
	}
}

// nodesToAvoid returns the nodes on which a connector has kept failing. Unlike observe, it
// changes nothing.
func (o stalls) nodesToAvoid(connector string) map[string]bool {
	if s, known := o[connector]; known {
		return s.tried
	}
	return nil
}

// isHealthy reports whether the connector may stay on its node. A permanently failed connector
// counts as healthy here, because it would fail on any other node too.
func (r Report) isHealthy() bool { return r.Error == "" || r.Phase == phaseFailed }

// The phases of a connector that the leader distinguishes.
const (
	phaseStarting = "starting"
	phaseRunning  = "running"
	phaseFailed   = "failed" // stopped with a permanent error
)
