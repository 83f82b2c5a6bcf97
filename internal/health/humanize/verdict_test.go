package humanize

import (
	"testing"

	"cdcd/internal/health/status"
)

func TestVerdict(t *testing.T) {
	var o status.Overview
	f := func(want string, connectors ...status.Health) {
		t.Helper()
		o.Connectors = nil
		for _, h := range connectors {
			o.Connectors = append(o.Connectors, status.Summary{Health: h})
		}
		if health, text := Verdict(o); string(health)+": "+text != want {
			t.Errorf("%s: %s, want %s", health, text, want)
		}
	}
	f("inactive: No connectors are configured")
	f("healthy: All 2 connectors are healthy", status.Healthy, status.Healthy)
	f("healthy: 1 connector is healthy, 1 connector is paused or stopped", status.Inactive, status.Healthy)
	f("inactive: 1 connector is paused or stopped", status.Inactive)
	f("unknown: 1 connector is in an unknown state", status.Unknown, status.Healthy)
	f("failing: 2 connectors are failing, 1 connector needs attention", status.Failing, status.Failing, status.Warning)
	o.Stale = "the node is not responding"
	f("unknown: The current state is unknown", status.Healthy)
	o.Nodes = []status.Node{{State: "down", Health: status.Failing}, {State: "leader", Health: status.Warning}}
	f("failing: 1 node is down, 1 node needs attention", status.Healthy)
}
