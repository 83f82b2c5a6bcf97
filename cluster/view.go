package cluster

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"cdcd/internal/health/status"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
)

// View is the status of the cluster's members and connectors, as the leader sees it.
type View struct {
	Name   string `json:"name"`
	Node   string `json:"node"` // the node that served the request
	Leader string `json:"leader,omitempty"`
	Term   uint64 `json:"term"`
	// Stale means that the leader was unreachable and the view comes from the node's local
	// state. Reason holds the error.
	Stale  bool   `json:"stale"`
	Reason string `json:"reason,omitempty"`
	// Level is the version of the cluster's storage format. "cdcd cluster finalize" raises it
	// after an upgrade. Release is the oldest cdcd release that supports this format; nodes
	// cannot be downgraded further.
	Level      offsets.Level            `json:"level"`
	Release    string                   `json:"release"`
	Members    []Member                 `json:"members"`
	Connectors map[string]ConnectorView `json:"connectors"`
	// NodeReports holds the last report of each node that has anything to report, even if it is down.
	NodeReports map[string]*status.NodeReport `json:"nodeReports,omitempty"`
}

// Next returns the storage format level that the cluster would have after "cdcd cluster
// finalize". This is the newest level if every member supports it, and otherwise the current
// level.
func (v View) Next() offsets.Level {
	for _, m := range v.Members {
		if m.Level < offsets.Newest {
			return v.Level
		}
	}
	return max(offsets.Newest, v.Level)
}

// Member is a node of the cluster.
type Member struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Voter   bool   `json:"voter"`
	Live    bool   `json:"live"`
	Drained bool   `json:"drained"`
	// Release is the node's cdcd version, or "" if the leader has no recent heartbeat from it.
	Release string `json:"release,omitempty"`
	// Level is the newest version of the cluster's storage format that the node supports.
	Level offsets.Level `json:"level,omitempty"`
}

// ConnectorView holds a connector's desired state, the node that it is assigned to, and the
// status that the node reports.
type ConnectorView struct {
	Target     string             `json:"target"`
	Node       string             `json:"node,omitempty"`
	Generation offsets.Generation `json:"generation"`
	Session    offsets.SessionID  `json:"session"`
	// Revision changes with every configuration change and every requested restart.
	Revision uint64 `json:"revision,omitempty"`
	// Rested means that the connector has not run since it was stopped, or since it was created
	// paused or stopped. See [offsets.State.Rested].
	Rested bool `json:"rested,omitempty"`
	// N is the sequence number of the connector's last commit, and Position is its binlog
	// position. They come from the node's last status report or from the raft log, whichever is
	// newer.
	N        uint64 `json:"n"`
	Position string `json:"position,omitempty"`
	// Phase is the connector's lifecycle phase, or "" if no node reports the connector. After a
	// move or a configuration change, Phase is "ending" until the old instance has stopped.
	Phase string `json:"phase"`
	Error string `json:"error,omitempty"`
	// ReportAge is the number of seconds since the leader last received the connector's status.
	// If no node reports on the connector, ReportAge is the age of the stalest status report
	// among live nodes.
	ReportAge float64 `json:"reportAge,omitempty"`
	// LagSeconds is the lag behind the source database, or -1 if unknown. CommitLagSeconds is
	// the age of the oldest change that has been read but not committed to Kafka. Load is the
	// number of bytes read per second.
	LagSeconds       float64 `json:"lagSeconds"`
	CommitLagSeconds float64 `json:"commitLagSeconds"`
	Load             float64 `json:"load"`
	// Source is the replication and binlog retention status of the connector's database server.
	// It is nil until the server has been checked.
	Source *SourceReport `json:"source,omitempty"`
	// FromArchive means that the connector reads the binlog archive instead of the server.
	FromArchive bool `json:"fromArchive,omitempty"`
	// Run is nil if the node or the leader runs an earlier release.
	Run *status.RunReport `json:"run,omitempty"`
	// Outage is set while a connector that was moved because of an error has not run again.
	Outage *status.Outage `json:"outage,omitempty"`
	// Marks summarizes the outputs that may differ from their tables, and DeadLetters counts the committed
	// dead letters. Both come from raft, and are empty below [offsets.Level4].
	Marks       *status.MarkSummary `json:"marks,omitempty"`
	DeadLetters int64               `json:"deadLetters,omitempty"`
	// Unverified summarizes the outputs without a mark that need a verification.
	Unverified *status.UnverifiedSummary `json:"unverified,omitempty"`
}

// PhaseEnding is the phase of a connector that was moved, changed or stopped, but whose
// previous instance is still running.
const PhaseEnding = "ending"

// LeaderView returns the leader's view of the cluster. It retries during elections until ctx is
// done.
func (n *Node) LeaderView(ctx context.Context) (View, error) {
	v, err := callLeader(ctx, n, "view", (*Node).serveView, nothing{})
	v.Node = n.cfg.NodeID
	return v, err
}

// View returns the leader's view of the cluster, or this node's stale view if the leader does
// not respond.
func (n *Node) View(ctx context.Context) View {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timing.Call)
	defer cancel()
	v, err := callLeaderOnce(ctx, n, "view", (*Node).serveView, nothing{})
	if err != nil {
		v = n.localView(nil, time.Now())
		v.Stale, v.Reason = true, err.Error()
	}
	addReleases(ctx, &v, n.calls, n.cfg.Timing.Call)
	v.Node = n.cfg.NodeID
	// This node's problem, such as an expired certificate, may keep its report from the leader.
	if self := n.selfReport(); self != nil {
		if v.NodeReports == nil {
			v.NodeReports = map[string]*status.NodeReport{}
		}
		v.NodeReports[v.Node] = self
	}
	return v
}

// serveView verifies that this node is the leader and returns the cluster status.
func (n *Node) serveView(ctx context.Context, _ nothing) (View, error) {
	if err := n.awaitFuture(ctx, func() raft.Future { return n.raft.VerifyLeader() }); err != nil {
		return View{}, err
	}
	if !n.isActiveLeader() { // after a pause, live nodes look down
		return View{}, fmt.Errorf("%w yet", ErrNotLeader)
	}
	return n.localView(n.liveness, time.Now()), nil
}

// localView builds the cluster status from this node's copy of the replicated state. l holds
// the heartbeats that the leader has received; it is nil on other nodes.
func (n *Node) localView(l *liveness, now time.Time) View {
	v := View{Name: n.cfg.Name, Leader: n.leaderID(), Term: n.raft.CurrentTerm(), Members: []Member{}, Connectors: map[string]ConnectorView{}}
	members, _ := n.raftMembers() // fails only during shutdown; no members are listed then
	var reports map[string]Report
	var releases map[string]Release
	var oldest time.Duration
	if l != nil {
		reports, releases, oldest = l.connectorReports(now), l.liveReleases(now), l.oldestReportAge(now)
		v.NodeReports = l.nodeReports()
	}
	n.Read(func(s *offsets.State) {
		v.Level, v.Release = s.Level(), s.Level().Release()
		for _, m := range members {
			info := memberView(m, s, l, now)
			if r, ok := releases[info.ID]; ok {
				info.Release, info.Level = r.String(), max(r.Level, offsets.Level1)
			}
			v.Members = append(v.Members, info)
		}
		writers := repair.ListWriters(s)
		for _, name := range s.Connectors() {
			if s.Config(name) != nil {
				r, ok := reports[name]
				if !ok {
					r.age = oldest
				}
				c := buildConnectorView(s, name, r, writers)
				if l != nil {
					c.Source = l.sourceReport(cmp.Or(c.Node, n.cfg.NodeID), name, now)
					c.Outage = l.findOutage(name).describe(c, now)
				}
				v.Connectors[name] = c
			}
		}
	})
	return v
}

func memberView(m raft.Server, s *offsets.State, l *liveness, now time.Time) Member {
	stored, known := s.Node(string(m.ID))
	info := Member{ID: string(m.ID), Address: string(m.Address), Voter: m.Suffrage == raft.Voter, Live: stored.Live, Drained: stored.Drained}
	if l != nil {
		info.Live = l.viewOf(string(m.ID), stored, known, now).live
	}
	return info
}

func buildConnectorView(s *offsets.State, name string, r Report, writers repair.Writers) ConnectorView {
	p, offset := s.Placement(name), s.Offset(name)
	c := ConnectorView{
		Target: s.Target(name).String(), Node: p.Node, Generation: p.Generation, Session: s.Session(name).ID, Revision: s.Revision(name), Rested: s.Rested(name),
		N: offset.N, LagSeconds: -1, ReportAge: r.age.Seconds(), Marks: status.SummarizeMarks(name, s.Marks(name), writers), DeadLetters: offset.DeadLetterTotal,
		Unverified: status.SummarizeUnverified(name, s.Marks(name), writers),
	}
	if !offset.Position.IsZero() {
		c.Position = offset.Position.String()
	}
	switch {
	case r.Generation != p.Generation && r.Phase != "" && r.Phase != phaseFailed:
		c.Phase = PhaseEnding
		return c
	case r.Generation != p.Generation || r.Phase == "":
		return c
	case r.Revision > 0 && r.Revision < s.Revision(name):
		c.Phase = PhaseEnding
		return c
	}
	c.Phase, c.Error, c.Load, c.FromArchive = r.Phase, r.Error, r.Load, r.FromArchive
	c.LagSeconds, c.CommitLagSeconds, c.Run = r.LagSeconds, r.CommitLagSeconds, r.Run
	if r.N > c.N {
		c.N, c.Position = r.N, r.Position
	}
	return c
}
