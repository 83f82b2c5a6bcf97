package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"cdcd/offsets"
)

// memberTimeout limits the duration of a membership change.
const memberTimeout = 10 * time.Second

// maxPromotionLag is how many log entries a node may be behind and still be promoted to voter.
const maxPromotionLag = 64

// member holds the arguments of a membership operation.
type member struct {
	Node    string `json:"node"`
	Address string `json:"address,omitempty"`
	Boot    string `json:"boot,omitempty"` // identifies the process of a node that asks to rejoin
	From    string `json:"from,omitempty"` // the leader at the time a leadership transfer was requested
	On      bool   `json:"on,omitempty"`
}

// raftMembers returns this node's copy of the raft membership.
func (n *Node) raftMembers() ([]raft.Server, error) {
	f := n.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return nil, translateRaftError(err)
	}
	return f.Configuration().Servers, nil
}

// findMember returns the member with the given id, or ErrUnknownNode.
func (n *Node) findMember(id string) (raft.Server, error) {
	all, err := n.raftMembers()
	if err != nil {
		return raft.Server{}, err
	}
	i := slices.IndexFunc(all, func(s raft.Server) bool { return string(s.ID) == id })
	if i < 0 {
		return raft.Server{}, fmt.Errorf("%w: %s", ErrUnknownNode, id)
	}
	return all[i], nil
}

// serveJoin adds a node as a non-voter. For an existing member, it changes only the address.
func (n *Node) serveJoin(ctx context.Context, m member) (nothing, error) {
	add := n.raft.AddNonvoter
	switch s, err := n.findMember(m.Node); {
	case err == nil && string(s.Address) == m.Address:
		return nothing{}, nil // already a member at this address
	case err == nil && s.Suffrage == raft.Voter:
		add = n.raft.AddVoter
	case err != nil && !errors.Is(err, ErrUnknownNode):
		return nothing{}, err
	}
	n.logger.Info("adding a node to the cluster", zap.String("node", m.Node), zap.String("address", m.Address))
	return nothing{}, n.awaitFuture(ctx, func() raft.Future {
		return add(raft.ServerID(m.Node), raft.ServerAddress(m.Address), 0, memberTimeout)
	})
}

func (n *Node) serveRemove(ctx context.Context, m member) (nothing, error) {
	if !n.isActiveLeader() {
		// A new leader may not have applied the whole raft log yet, so its list of nodes may be
		// outdated. After a pause, it does not know which nodes are live.
		return nothing{}, ErrNotLeader
	}
	n.membershipMu.Lock()
	defer n.membershipMu.Unlock()
	s, err := n.findMember(m.Node)
	if errors.Is(err, ErrUnknownNode) && n.hasStoredNode(m.Node) { // complete an interrupted removal
		return nothing{}, n.commitCommand(ctx, offsets.RemoveNode{Node: m.Node})
	}
	if err != nil {
		return nothing{}, err
	}
	if m.Node == n.cfg.NodeID {
		return nothing{}, fmt.Errorf("%w: node %s is the leader; run cdcd cluster transfer first", ErrQuorum, m.Node)
	}
	if err := n.checkQuorumWithout(s); err != nil {
		return nothing{}, err
	}
	n.logger.Info("removing a node from the cluster", zap.String("node", m.Node))
	err = n.awaitFuture(ctx, func() raft.Future { return n.raft.RemoveServer(s.ID, 0, memberTimeout) })
	if err != nil {
		return nothing{}, err
	}
	return nothing{}, n.commitCommand(ctx, offsets.RemoveNode{Node: m.Node})
}

// hasStoredNode reports whether the replicated state has an entry for a node.
func (n *Node) hasStoredNode(node string) (known bool) {
	n.Read(func(s *offsets.State) { _, known = s.Node(node) })
	return known
}

// checkQuorumWithout returns an error unless a majority of the voters other than s is live. If
// this leader was elected too recently to know, the error is ErrNotLeader, so that the caller
// retries.
func (n *Node) checkQuorumWithout(s raft.Server) error {
	if s.Suffrage != raft.Voter {
		return nil
	}
	all, err := n.raftMembers()
	if err != nil {
		return err
	}
	voters, live := 0, 0
	var unknown error
	for _, other := range all {
		if other.ID == s.ID || other.Suffrage != raft.Voter {
			continue
		}
		voters++
		switch isLive, err := n.isLive(string(other.ID)); {
		case err != nil:
			unknown = err
		case isLive:
			live++
		}
	}
	switch {
	case live > voters/2:
		return nil
	case unknown != nil:
		return unknown
	}
	return fmt.Errorf("%w: without node %s there are too few live voters (voters: %d, live: %d); start another node first", ErrQuorum, s.ID, voters, live)
}

// isLive reports whether a node is live. This node must be the leader.
func (n *Node) isLive(id string) (bool, error) {
	if id == n.cfg.NodeID {
		return true, nil
	}
	boot, err := n.liveness.liveBootID(id, time.Now())
	return boot != "", err
}

// serveTransfer transfers leadership to m.Node or, if m.Node is empty, to any other voter.
//
// A caller that lost the response retries on the new leader, which must not transfer leadership
// again. So serveTransfer does nothing if m.Node is already the leader, or if m.Node is empty
// and m.From is no longer the leader.
func (n *Node) serveTransfer(ctx context.Context, m member) (nothing, error) {
	if err := n.awaitFuture(ctx, func() raft.Future { return n.raft.VerifyLeader() }); err != nil {
		return nothing{}, err
	}
	switch {
	case m.Node == n.cfg.NodeID, m.Node == "" && m.From != n.cfg.NodeID:
		return nothing{}, nil
	case m.Node == "":
		return nothing{}, n.awaitFuture(ctx, func() raft.Future { return n.raft.LeadershipTransfer() })
	}
	s, err := n.findMember(m.Node)
	if err != nil {
		return nothing{}, err
	}
	if s.Suffrage != raft.Voter {
		return nothing{}, fmt.Errorf("%w: node %s is not a voter yet; wait until it has caught up", ErrQuorum, m.Node)
	}
	return nothing{}, n.awaitFuture(ctx, func() raft.Future { return n.raft.LeadershipTransferToServer(s.ID, s.Address) })
}

func (n *Node) serveDrain(ctx context.Context, m member) (nothing, error) {
	if _, err := n.findMember(m.Node); err != nil {
		return nothing{}, err
	}
	return nothing{}, n.commitCommand(ctx, offsets.Drain{Node: m.Node, Drained: m.On})
}

// rejoinReply is the leader's response to a node that starts with an empty data directory. If
// the node was a voter, the leader demotes it before responding.
type rejoinReply struct {
	Member bool `json:"member"`
	// From is the raft log index that the rejoining node must apply before it may vote. The
	// entry at From was committed while the node was a non-voter. The log up to From therefore
	// includes every entry that the node acknowledged before losing its data.
	From uint64 `json:"from"`
}

// serveBack forwards the rejoin request of a node with an empty data directory to the leader.
func (n *Node) serveBack(ctx context.Context, m member) (rejoinReply, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*n.cfg.Timing.Silence) // long enough for a new leader to learn which nodes are live
	defer cancel()
	return callLeader(ctx, n, "return", (*Node).serveReturn, m)
}

// serveReturn readmits a member that lost its data directory. The member must not vote with an
// incomplete raft log, so the leader commits its demotion to non-voter before responding.
func (n *Node) serveReturn(ctx context.Context, m member) (rejoinReply, error) {
	if !n.isActiveLeader() { // after a pause, a live node's last heartbeat looks old
		return rejoinReply{}, ErrNotLeader
	}
	boot, err := n.liveness.liveBootID(m.Node, time.Now())
	if err != nil {
		return rejoinReply{}, err
	}
	if boot != "" && boot != m.Boot {
		return rejoinReply{}, fmt.Errorf("%w: node %s is live, and another process with an empty data directory is using its id; give that process another node.id", ErrTwin, m.Node)
	}
	s, err := n.committedMember(ctx, m.Node)
	switch {
	case errors.Is(err, ErrUnknownNode):
		return rejoinReply{From: n.raft.CommitIndex()}, nil
	case err != nil:
		return rejoinReply{}, err
	case s.Suffrage == raft.Voter:
		n.logger.Warn("a node lost its data directory; resending the raft log", zap.String("node", m.Node))
		err = n.awaitFuture(ctx, func() raft.Future { return n.raft.DemoteVoter(s.ID, 0, memberTimeout) })
	}
	return rejoinReply{Member: true, From: n.raft.CommitIndex()}, err
}

// committedMember looks up a member in the committed raft membership. Raft reports only its
// latest membership, which may never commit. So committedMember commits a barrier entry after
// the lookup, and fails if the term has changed.
func (n *Node) committedMember(ctx context.Context, id string) (raft.Server, error) {
	term := n.raft.CurrentTerm()
	s, findErr := n.findMember(id)
	if err := n.barrier(ctx); err != nil {
		return s, err
	}
	if n.raft.CurrentTerm() != term {
		return s, fmt.Errorf("%w: a leader election took place during the request; retry it", ErrNotLeader)
	}
	return s, findErr
}

// promoteCaughtUp promotes at most one non-voter that has caught up and has been live for
// Timing.Silence.
func (n *Node) promoteCaughtUp(ctx context.Context, members []raft.Server, now time.Time) {
	for _, s := range members {
		index, liveFor := n.liveness.logProgress(string(s.ID), now)
		if s.Suffrage == raft.Voter || liveFor < n.cfg.Timing.Silence || index+maxPromotionLag < n.raft.LastIndex() {
			continue
		}
		n.logger.Info("a node has caught up; promoting it to voter", zap.String("node", string(s.ID)))
		if err := n.addVoter(ctx, s); err != nil {
			n.logger.Warn("cannot promote a node to voter; retrying", zap.String("node", string(s.ID)), zap.Error(err))
		}
		return
	}
}

func (n *Node) addVoter(ctx context.Context, s raft.Server) error {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	return n.awaitFuture(ctx, func() raft.Future { return n.raft.AddVoter(s.ID, s.Address, 0, memberTimeout) })
}

// nodeAddress returns a node's address from the local configuration or, failing that, from the
// membership.
func (n *Node) nodeAddress(node string) (string, error) {
	if addr, ok := n.cfg.Peers[node]; ok {
		return addr, nil
	}
	if n.raft != nil {
		if s, err := n.findMember(node); err == nil {
			return string(s.Address), nil
		}
	}
	return "", fmt.Errorf("%w: %s", ErrUnknownNode, node)
}

// idAddressProvider makes raft dial nodes by id. Package wire resolves the id to an address.
type idAddressProvider struct{}

var _ raft.ServerAddressProvider = idAddressProvider{}

// ServerAddr returns the node id in place of a network address.
func (idAddressProvider) ServerAddr(id raft.ServerID) (raft.ServerAddress, error) {
	return raft.ServerAddress(id), nil
}
