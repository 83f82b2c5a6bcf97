package humanize

import (
	"strings"

	"cdcd/internal/health/status"
)

// Verdict returns the most urgent condition in a cluster, and a sentence without a period, such as
// "2 connectors are failing, 1 node is down". A stale overview is never healthy.
func Verdict(o status.Overview) (status.Health, string) {
	if strings.HasPrefix(o.Stale, status.LeaderUnreachable) {
		// The node cannot distinguish a lost majority from its own isolation.
		return status.Failing, "No leader is reachable, so all connectors may have stopped"
	}
	connectors, nodes := map[status.Health]int{}, map[status.Health]int{}
	for i := range o.Connectors {
		connectors[o.Connectors[i].Health]++
	}
	down := 0
	for _, n := range o.Nodes {
		if n.State == "down" {
			down++
		} else {
			nodes[n.Health]++
		}
	}
	var v verdict
	v.add(status.Failing, connectors[status.Failing], "connector", "is failing", "are failing")
	v.add(status.Failing, down, "node", "is down", "are down")
	v.add(status.Failing, nodes[status.Failing], "node", "is failing", "are failing")
	v.add(status.Warning, connectors[status.Warning], "connector", "needs attention", "need attention")
	v.add(status.Warning, nodes[status.Warning], "node", "needs attention", "need attention")
	if len(v.clauses) == 0 && o.Stale != "" {
		return status.Unknown, "The current state is unknown"
	}
	v.add(status.Unknown, connectors[status.Unknown], "connector", "is in an unknown state", "are in an unknown state")
	v.add(status.Unknown, nodes[status.Unknown], "node", "is in an unknown state", "are in an unknown state")
	switch total := len(o.Connectors); {
	case len(v.clauses) > 0:
	case total == 0:
		return status.Inactive, "No connectors are configured"
	case total > 1 && connectors[status.Healthy] == total:
		return status.Healthy, "All " + Plural(total, "connector") + " are healthy"
	default:
		v.add(status.Healthy, connectors[status.Healthy], "connector", "is healthy", "are healthy")
		v.add(status.Inactive, connectors[status.Inactive], "connector", "is paused or stopped", "are paused or stopped")
	}
	return v.health, strings.Join(v.clauses, ", ")
}

// verdict collects the clauses of a sentence. The first clause determines the health.
type verdict struct {
	health  status.Health
	clauses []string
}

func (v *verdict) add(health status.Health, n int, noun, singular, plural string) {
	if n == 0 {
		return
	}
	if len(v.clauses) == 0 {
		v.health = health
	}
	predicate := plural
	if n == 1 {
		predicate = singular
	}
	v.clauses = append(v.clauses, Plural(n, noun)+" "+predicate)
}
