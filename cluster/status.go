package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"cdcd/offsets"
)

// errNoLeader is why a node is not ready.
var errNoLeader = errors.New("the cluster has no leader")

// Ready returns nil while the node leads and is ready to, or follows a leader,
// and otherwise why not.
func (n *Node) Ready() error {
	if err := n.failed(); err != nil {
		return err
	}
	if why := n.waitsFor.Load(); why != nil {
		return errors.New(*why)
	}
	switch n.raft.State() {
	case raft.Leader:
		if !n.lead.ready() {
			return errors.New("the new leader is not ready yet")
		}
		return nil
	case raft.Follower:
		if _, leader := n.raft.LeaderWithID(); leader != "" {
			return nil
		}
	case raft.Candidate:
	case raft.Shutdown:
		return ErrClosed
	}
	if n.removed.Load() {
		return errRemoved
	}
	return errNoLeader
}

// Status is what a node says about itself.
type Status struct {
	Node    string  `json:"node"`
	State   string  `json:"state"` // of raft: Leader, Follower, Candidate, Shutdown
	Leader  string  `json:"leader,omitempty"`
	Term    uint64  `json:"term"`
	Index   uint64  `json:"index"`          // of the last command applied here
	Granted float64 `json:"grantedSeconds"` // for which it may still run connectors
	Failure string  `json:"failure,omitempty"`
}

// Status returns the present status.
func (n *Node) Status() Status {
	st := Status{
		Node: n.cfg.NodeID, State: n.raft.State().String(), Leader: n.leader(), Term: n.raft.CurrentTerm(),
		Index: n.fsm.index(), Granted: max(0, n.heartbeater.grant.left().Seconds()),
	}
	if err := n.failed(); err != nil {
		st.Failure = err.Error()
	}
	return st
}

// View is the whole cluster, as its leader sees it.
type View struct {
	Name   string `json:"name"`
	Node   string `json:"node"` // that answered whoever asked
	Leader string `json:"leader,omitempty"`
	Term   uint64 `json:"term"`
	// Stale says that the leader could not be asked: it is what this node knows,
	// and Reason why.
	Stale  bool   `json:"stale"`
	Reason string `json:"reason,omitempty"`
	// Level is that of the cluster, and Release the first release that knows it: every
	// node can go back as far.
	Level      offsets.Level            `json:"level"`
	Release    string                   `json:"release"`
	Members    []Member                 `json:"members"`
	Connectors map[string]ConnectorView `json:"connectors"`
}

// Next returns the level that the cluster can be finalized to: the newest level if every
// member supports it, and otherwise the current one.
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
	// Release is what the node runs, "" where the leader has not heard it.
	Release string `json:"release,omitempty"`
	// Level is the highest that the node knows.
	Level offsets.Level `json:"level,omitempty"`
}

// ConnectorView is a connector: what is wanted of it, where it is, and what the
// node there says.
type ConnectorView struct {
	Target     string             `json:"target"`
	Node       string             `json:"node,omitempty"`
	Generation offsets.Generation `json:"generation"`
	Session    offsets.SessionID  `json:"session"`
	// Revision is another one with each other configuration, and each time the connector
	// was told to begin anew.
	Revision uint64 `json:"revision,omitempty"`
	// Rested is as in [offsets.State.Rested].
	Rested bool `json:"rested,omitempty"`
	// N and Position are the last ones reported, or those in raft.
	N        uint64 `json:"n"`
	Position string `json:"position,omitempty"`
	// Phase is that of the node's report; "ending" while a node still reports an
	// earlier generation or configuration, and "" while none reports any.
	Phase string `json:"phase"`
	Error string `json:"error,omitempty"`
	// ReportAge is for how many seconds the leader has had the node's report. Where none
	// speaks of the connector, it is that of the oldest report of a live node.
	ReportAge float64 `json:"reportAge,omitempty"`
	// LagSeconds, CommitLagSeconds and Load are as in Report.
	LagSeconds       float64 `json:"lagSeconds"`
	CommitLagSeconds float64 `json:"commitLagSeconds"`
	Load             float64 `json:"load"`
	// Source is nil until the connector's database server has been checked.
	Source *SourceReport `json:"source,omitempty"`
}

// PhaseEnding is the phase of a connector that was moved, changed or stopped, and still
// runs as it did.
const PhaseEnding = "ending"

// LeaderView returns the cluster as its leader sees it. It waits through elections,
// for as long as ctx allows.
func (n *Node) LeaderView(ctx context.Context) (View, error) {
	v, err := ask(ctx, n, "view", (*Node).serveView, nothing{})
	v.Node = n.cfg.NodeID
	return v, err
}

// View asks the leader, and where that does not answer looks at what this node
// knows.
func (n *Node) View(ctx context.Context) View {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timing.Call)
	defer cancel()
	v, err := askOnce(ctx, n, "view", (*Node).serveView, nothing{})
	if err != nil {
		v = n.view(nil, time.Now())
		v.Stale, v.Reason = true, err.Error()
	}
	addReleases(ctx, &v, n.calls, n.cfg.Timing.Call)
	v.Node = n.cfg.NodeID
	return v
}

// serveView answers as the leader, which leads at a moment of the call.
func (n *Node) serveView(ctx context.Context, _ nothing) (View, error) {
	if err := n.await(ctx, func() raft.Future { return n.raft.VerifyLeader() }); err != nil {
		return View{}, err
	}
	if !n.lead.ready() {
		return View{}, fmt.Errorf("%w yet", ErrNotLeader)
	}
	return n.view(n.liveness, time.Now()), nil
}

// view is what this node knows; l is nil where it does not lead.
func (n *Node) view(l *liveness, now time.Time) View {
	v := View{Name: n.cfg.Name, Leader: n.leader(), Term: n.raft.CurrentTerm(), Members: []Member{}, Connectors: map[string]ConnectorView{}}
	members, _ := n.members() // none while it shuts down
	var reports map[string]Report
	var releases map[string]Release
	var oldest time.Duration
	if l != nil {
		reports, releases, oldest = l.reports(now), l.releases(now), l.oldest(now)
	}
	n.Read(func(s *offsets.State) {
		v.Level, v.Release = s.Level(), s.Level().Release()
		for _, m := range members {
			is := memberView(m, s, l, now)
			if r, heard := releases[is.ID]; heard {
				is.Release, is.Level = r.String(), max(r.Level, offsets.Level1)
			}
			v.Members = append(v.Members, is)
		}
		for _, name := range s.Connectors() {
			if s.Config(name) != nil {
				r, heard := reports[name]
				if !heard {
					r.age = oldest
				}
				c := connectorOf(s, name, r)
				if l != nil {
					c.Source = l.source(cmp.Or(c.Node, n.cfg.NodeID), name, now)
				}
				v.Connectors[name] = c
			}
		}
	})
	return v
}

func memberView(m raft.Server, s *offsets.State, l *liveness, now time.Time) Member {
	was, known := s.Node(string(m.ID))
	is := Member{ID: string(m.ID), Address: string(m.Address), Voter: m.Suffrage == raft.Voter, Live: was.Live, Drained: was.Drained}
	if l != nil {
		is.Live = l.see(string(m.ID), was, known, now).live
	}
	return is
}

func connectorOf(s *offsets.State, name string, r Report) ConnectorView {
	p, offset := s.Placement(name), s.Offset(name)
	c := ConnectorView{
		Target: s.Target(name).String(), Node: p.Node, Generation: p.Generation, Session: s.Session(name).ID, Revision: s.Revision(name), Rested: s.Rested(name),
		N: offset.N, LagSeconds: -1, ReportAge: r.age.Seconds(),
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
	c.Phase, c.Error, c.Load = r.Phase, r.Error, r.Load
	c.LagSeconds, c.CommitLagSeconds = r.LagSeconds, r.CommitLagSeconds
	if r.N > c.N {
		c.N, c.Position = r.N, r.Position
	}
	return c
}

// CheckCertificate returns an error if the certificate of the node or of its CA has expired.
func (n *Node) CheckCertificate() error { return n.wire.CheckCertificate() }
