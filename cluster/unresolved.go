package cluster

import (
	"maps"

	"cdcd/offsets"
)

// unresolvedNodes maps each connector to the nodes that lack a file or variable that its
// configuration refers to. A node stays listed even while the connector runs well elsewhere,
// because load balancing would otherwise move the connector back, and it would fail again.
type unresolvedNodes map[string]map[string]failedAttempt

// failedAttempt records the node process and configuration with which a connector failed to
// start. The node is tried again once it or the connector has been restarted.
type failedAttempt struct {
	boot     string // identifies the process of the node
	revision uint64 // changes when the connector is reconfigured or restarted
}

// observe records whether a connector failed because its node lacks a file or variable that the
// configuration refers to. It returns all such nodes, together with those in the avoid
// argument. The boots argument maps each node to the id of its current process.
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
