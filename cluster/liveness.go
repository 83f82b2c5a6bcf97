package cluster

import (
	"context"
	"fmt"
	"sync"
	"time"

	"cdcd/internal/health/status"
	"cdcd/offsets"
)

// liveness is the leader's record of node heartbeats. It is reset for each leadership term and
// uses the monotonic clock.
type liveness struct {
	timing  Timing
	changed broadcast // notified when a heartbeat may require moving connectors

	mu          sync.Mutex // guards the fields below
	leaderSince time.Time
	nodes       map[string]*nodeLiveness
	outages     outages
}

// nodeLiveness is the state of one node, as of its last heartbeat.
type nodeLiveness struct {
	boot          string
	lastHeartbeat time.Time
	liveSince     time.Time // the start of the current unbroken series of heartbeats
	leaving       bool
	cannotVote    bool
	applied       uint64
	release       Release

	reports  map[string]Report
	sources  map[string]*SourceReport
	self     *status.NodeReport
	reported time.Time
}

func newLiveness(t Timing) *liveness {
	return &liveness{timing: t, nodes: map[string]*nodeLiveness{}, outages: outages{}}
}

// startTerm discards all recorded heartbeats when this node becomes the leader.
func (l *liveness) startTerm(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.leaderSince = now
	clear(l.nodes)
	clear(l.outages)
}

// recordHeartbeat records a heartbeat. It returns ErrTwin if another process with the same node
// id is still live and has not announced that it is leaving.
func (l *liveness) recordHeartbeat(h heartbeat, now time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	n, known := l.nodes[h.Node]
	switch {
	case known && n.boot != h.Boot && !n.leaving && now.Sub(n.lastHeartbeat) < l.timing.Silence:
		return fmt.Errorf("%w: another process sent a heartbeat as node %s (%s ago); set a different node.id on each node", ErrTwin, h.Node, now.Sub(n.lastHeartbeat).Round(time.Millisecond))
	case !known, n.boot != h.Boot:
		n = &nodeLiveness{boot: h.Boot, liveSince: now}
		l.nodes[h.Node] = n
		defer l.changed.notify()
	case now.Sub(n.lastHeartbeat) >= l.timing.Silence:
		n.liveSince = now
		defer l.changed.notify()
	case n.leaving != h.Leaving, h.Reports != nil:
		defer l.changed.notify()
	}
	n.lastHeartbeat, n.leaving, n.cannotVote, n.applied, n.release = now, h.Leaving, h.Mute, h.Applied, h.Release
	if h.Reports != nil {
		n.reports, n.sources, n.self, n.reported = h.Reports, h.Sources, h.Self, now
		l.outages.record(h.Reports, now)
	}
	return nil
}

// viewOf reports whether a node is live, is leaving, and has been live long enough to receive
// connectors.
//
// The "stored" argument is the node's entry in raft, and "known" reports whether that entry
// exists. If raft already lists the node as live, a leader change does not restart the node's
// waiting period.
func (l *liveness) viewOf(id string, stored offsets.Node, known bool, now time.Time) nodeView {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.nodes[id]
	if n == nil {
		return nodeView{live: now.Sub(l.leaderSince) < l.timing.Grant, leaving: stored.Drained}
	}
	return nodeView{
		live:    now.Sub(n.lastHeartbeat) < l.timing.Silence,
		stable:  !known || stored.Live || now.Sub(n.liveSince) >= l.timing.Stable,
		leaving: n.leaving || stored.Drained,
	}
}

// nextExpiry returns the earliest time after now at which a node's last heartbeat can become
// older than Timing.Silence.
func (l *liveness) nextExpiry(now time.Time) time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	oldest := now
	for _, n := range l.nodes {
		if now.Sub(n.lastHeartbeat) < l.timing.Silence && n.lastHeartbeat.Before(oldest) {
			oldest = n.lastHeartbeat
		}
	}
	return oldest.Add(l.timing.Silence)
}

// logProgress returns a node's applied index and how long it has been live. Both are 0 if the
// node is not live or cannot vote yet.
func (l *liveness) logProgress(id string, now time.Time) (index uint64, liveFor time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.nodes[id]
	if n == nil || n.cannotVote || now.Sub(n.lastHeartbeat) >= l.timing.Silence {
		return 0, 0
	}
	return n.applied, now.Sub(n.liveSince)
}

// liveBootID returns the random id that a node's process chose at startup, or "" if the node is
// not live. It returns ErrNotLeader if this leader was elected too recently to know.
func (l *liveness) liveBootID(id string, now time.Time) (boot string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.nodes[id]
	switch {
	case n != nil && now.Sub(n.lastHeartbeat) < l.timing.Silence:
		return n.boot, nil
	case now.Sub(l.leaderSince) < l.timing.Silence:
		return "", fmt.Errorf("%w: the new leader does not know yet whether node %s is live; retry in a few seconds", ErrNotLeader, id)
	}
	return "", nil
}

// connectorReports returns the status of each connector, as reported by live nodes. If two
// nodes report the same connector, it uses the report for the newer assignment.
func (l *liveness) connectorReports(now time.Time) map[string]Report {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := map[string]Report{}
	for _, n := range l.nodes {
		if now.Sub(n.lastHeartbeat) >= l.timing.Silence {
			continue
		}
		for name, r := range n.reports {
			if r.Generation >= all[name].Generation {
				r.age = now.Sub(n.reported)
				all[name] = r
			}
		}
	}
	return all
}

// sourceReport returns a node's report on a connector's database server, or nil if the node is
// not live.
func (l *liveness) sourceReport(id, connector string, now time.Time) *SourceReport {
	l.mu.Lock()
	defer l.mu.Unlock()
	if n := l.nodes[id]; n != nil && now.Sub(n.lastHeartbeat) < l.timing.Silence {
		return n.sources[connector]
	}
	return nil
}

func (l *liveness) findOutage(connector string) outage {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.outages[connector]
}

// nodeReports includes the nodes that are down, because their last problem may be the cause.
func (l *liveness) nodeReports() map[string]*status.NodeReport {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := map[string]*status.NodeReport{}
	for id, n := range l.nodes {
		if n.self != nil {
			all[id] = n.self
		}
	}
	return all
}

// oldestReportAge returns the age of the stalest connector status report among live nodes. A
// connector that started within that time may not appear in any report yet.
func (l *liveness) oldestReportAge(now time.Time) (age time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range l.nodes {
		if now.Sub(n.lastHeartbeat) < l.timing.Silence {
			age = max(age, now.Sub(n.reported))
		}
	}
	return age
}

// serveBeat handles a member's heartbeat on the leader.
//
// The response renews the node's grant: its permission to run connectors for Timing.Grant. The
// grant must expire before another leader moves those connectors. Two rules ensure this:
//
//   - A new leader waits Timing.Grant after its election.
//   - The old leader renews no grant after that election. Raft followers vote only after the
//     heartbeat timeout. By then the old leader has lost its lease and stepped down.
//
// A leader whose process was paused may not have stepped down in time. It must verify its
// leadership before it renews another grant.
func (n *Node) serveBeat(_ context.Context, h heartbeat) (heartbeatReply, error) {
	if !n.isActiveLeader() {
		return heartbeatReply{}, ErrNotLeader
	}
	if _, err := n.findMember(h.Node); err != nil {
		return heartbeatReply{}, err
	}
	if err := n.liveness.recordHeartbeat(h, time.Now()); err != nil {
		return heartbeatReply{}, err
	}
	p := heartbeatReply{Applied: n.raft.AppliedIndex()}
	n.Read(func(s *offsets.State) { p.Placed = s.Placed() })
	return p, nil
}
