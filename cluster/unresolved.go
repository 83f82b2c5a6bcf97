package cluster

import (
	"maps"

	"cdcd/offsets"
)

// unresolvedNodes holds, by connector, the nodes that cannot resolve a reference in its
// configuration. Unlike a stall, such a node is not forgotten while the connector runs
// elsewhere: balancing would move the connector back, and it would fail again.
type unresolvedNodes map[string]map[string]failedAttempt

// failedAttempt identifies a start that would fail again. A restart of the node or of the
// connector makes it obsolete.
type failedAttempt struct {
	boot     string // identifies the process of the node
	revision uint64 // identifies the configuration and restart
}

// observe records the report of a connector's node, and returns the nodes to avoid: those
// in avoid and those that lack a reference. boots maps each node to its process.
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

// bootIDs returns the boot id from each node's last heartbeat.
func (l *liveness) bootIDs() map[string]string {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := make(map[string]string, len(l.nodes))
	for id, n := range l.nodes {
		all[id] = n.boot
	}
	return all
}
