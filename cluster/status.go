package cluster

import (
	"errors"

	"github.com/hashicorp/raft"

	"cdcd/internal/problem"
)

// errNoLeader is returned by Ready while no leader is known.
var errNoLeader = problem.New("cluster.no-leader", "the cluster has no leader")

// Ready returns nil if this node is either the leader and ready for requests, or a follower
// that knows the leader. Otherwise it returns the reason why the node is not ready.
func (n *Node) Ready() error {
	if err := n.fatalError(); err != nil {
		return err
	}
	if reason := n.waitReason.Load(); reason != nil {
		return errors.New(*reason)
	}
	switch n.raft.State() {
	case raft.Leader:
		if !n.lead.isEstablished() {
			return problem.New("node.starting", "the new leader is not ready yet")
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

// CheckVoter is like [Node.Ready], but also requires that the node counts toward the majority:
// it votes, has caught up with the raft log, and can open connections. It fails before [Node.Run].
func (n *Node) CheckVoter() error {
	if err := errors.Join(n.CheckCertificate(), n.Ready()); err != nil {
		return err
	}
	// Read this first. While a node replays the log, an old membership may list it as a voter.
	catchingUp := n.votes.closed.Load()
	self, err := n.findMember(n.cfg.NodeID)
	switch {
	case err != nil:
		return err
	case catchingUp || self.Suffrage != raft.Voter:
		return errors.New("this node is not a voter yet; it becomes one when it has caught up with the leader")
	case n.raft.AppliedIndex()+maxPromotionLag < n.heartbeater.leaderApplied.Load():
		return errors.New("this node is catching up with the raft log")
	case n.heartbeater.grant.timeLeft() <= 0:
		return errors.New("the leader has not acknowledged a recent heartbeat of this node; if this persists, check the network between the nodes")
	}
	return nil
}

// Status is the local status of a node.
type Status struct {
	Node    string  `json:"node"`
	State   string  `json:"state"` // the raft state: Leader, Follower, Candidate or Shutdown
	Leader  string  `json:"leader,omitempty"`
	Term    uint64  `json:"term"`
	Index   uint64  `json:"index"`          // the index of the last applied command
	Granted float64 `json:"grantedSeconds"` // seconds until the permission to run connectors expires
	Failure string  `json:"failure,omitempty"`
}

// Status returns the node's current status.
func (n *Node) Status() Status {
	st := Status{
		Node: n.cfg.NodeID, State: n.raft.State().String(), Leader: n.leaderID(), Term: n.raft.CurrentTerm(),
		Index: n.fsm.appliedIndex(), Granted: max(0, n.heartbeater.grant.timeLeft().Seconds()),
	}
	if err := n.fatalError(); err != nil {
		st.Failure = err.Error()
	}
	return st
}

// CheckCertificate returns an error if the certificate of the node or of its CA has expired.
func (n *Node) CheckCertificate() error { return n.wire.CheckCertificate() }
