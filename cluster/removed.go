package cluster

import (
	"context"
	"slices"

	"cdcd/internal/problem"
	"cdcd/retry"
)

// errRemoved is returned by Ready after this node was removed from the cluster.
var errRemoved = problem.New("node.removed", "this node was removed from the cluster: stop it and delete its data directory")

// watchRemoval detects that this node was removed from the cluster. To raft, a removal looks
// like a network partition. So while no leader is known, watchRemoval asks the peers whether
// this node is still a member.
func (n *Node) watchRemoval(ctx context.Context) {
	for retry.Sleep(ctx, n.cfg.Timing.Silence) == nil {
		n.removed.Store(n.leaderID() == "" && n.isRemoved(ctx))
	}
}

// isRemoved asks the peers for the member list and reports whether this node is missing from
// it. It trusts only a list that a peer obtained from the leader.
func (n *Node) isRemoved(ctx context.Context) bool {
	for _, peer := range n.peerIDs() {
		if peer == n.cfg.NodeID {
			continue
		}
		v, err := callWithTimeout(ctx, 2*n.cfg.Timing.Call, peer, func(ctx context.Context, peer string) (View, error) {
			return call[nothing, View](ctx, n.calls, peer, "look", nothing{})
		})
		if err == nil && !v.Stale {
			return !slices.ContainsFunc(v.Members, func(m Member) bool { return m.ID == n.cfg.NodeID })
		}
	}
	return false
}
