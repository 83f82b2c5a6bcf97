package cluster

import (
	"maps"

	"cdcd/offsets"
)

// unresolvedNodes lists, for each connector, the nodes that cannot resolve its ${...}
// references because a file or variable is missing. A node stays listed after the connector has
// moved away. Otherwise load balancing would move the connector back to that node.
type unresolvedNodes map[string]map[string]failedAttempt

// failedAttempt describes a connector's failed start on a node. The connector may be assigned
// to that node again once either field changes.
type failedAttempt struct {
	boot     string // identifies the process of the node
	revision uint64 // changes when the connector is reconfigured or restarted
}

// observe updates u from a connector's status report, and returns the nodes on which the
// connector should not run. These are the nodes that cannot resolve its ${...} references, plus
// the nodes in the "avoid" argument. The "boots" argument maps each node to the ID of its
// current process.
func (u unresolvedNodes) observe(s *offsets.State, connector string, r Report, boots map[string]string, avoid map[string]bool) map[string]bool {
	at, revision := s.Placement(connector), s.Revision(connector)
	if r.Unresolved && r.Generation == at.Generation && r.Revision == revision {
		if u[connector] == nil {
			u[connector] = map[string]failedAttempt{}
		}
		u[connector][at.Node] = failedAttempt{boots[at.Node], revision}
	}
	maps.DeleteFunc(u[connector], func(node string, a failedAttempt) bool { return a != failedAttempt{boots[node], revision} })
	if len(u[connector]) == 0 {
		delete(u, connector)
		return avoid
	}
	all := map[string]bool{}
	maps.Copy(all, avoid)
	for node := range u[connector] {
		all[node] = true
	}
	return all
}

// bootIDs maps each node to the random id that its process chose at startup, as of its last
// heartbeat.
func (l *liveness) bootIDs() map[string]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := make(map[string]string, len(l.nodes))
	for id, n := range l.nodes {
		all[id] = n.boot
	}
	return all
}
