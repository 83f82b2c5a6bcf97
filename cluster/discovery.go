package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"cdcd/internal/base/message"
	"cdcd/internal/problem"
	"cdcd/offsets"
	"cdcd/retry"
)

// A node with an empty data directory either belongs to a new cluster or has lost its votes and
// acknowledged entries. In the second case it must not vote as if it were new. It therefore
// queries every other node before it allows any raft traffic:
//
//   - If all nodes are new and list the same peers, they bootstrap the cluster.
//   - If any node belongs to an existing cluster, that cluster's leader decides.
//   - Otherwise it waits for the nodes that have not responded.
//
// Only the first start therefore needs every node in cluster.peers.
//
// A follower's membership may be stale, and this node may have become a voter since. So only
// the leader reports the node's role, from the committed membership:
//
//   - A voter has lost its data directory. The leader demotes it, sends it the log, and
//     promotes it when it has caught up.
//   - A non-voter receives the log.
//   - A non-member waits until it is added to the cluster.
//
// Raft traffic is then allowed. The node does not vote until it has applied all entries that
// were committed when the leader responded; see voteGuard.

// hello is a node's description of itself. A node that starts with an empty data directory
// requests it from each peer to find out whether the cluster already exists.
type hello struct {
	Node  string   `json:"node"`
	Peers []string `json:"peers"` // the configured node ids, sorted
	Begun bool     `json:"begun"` // the node's cluster has elected a leader before
	Release
}

// serveHello describes this node, whether or not it is the leader.
func (n *Node) serveHello(context.Context, nothing) (hello, error) {
	return hello{Node: n.cfg.NodeID, Peers: n.peerIDs(), Begun: n.raft.LastIndex() > 1, Release: n.cfg.localRelease()}, nil
}

// peerIDs returns the sorted ids of the configured nodes.
func (n *Node) peerIDs() []string { return slices.Sorted(maps.Keys(n.cfg.Peers)) }

// gate blocks all raft connections until it is opened.
type gate struct {
	raft.StreamLayer

	opened atomic.Bool
}

func newGate(s raft.StreamLayer) *gate { return &gate{StreamLayer: s} }

func (g *gate) allowTraffic() { g.opened.Store(true) }

func (g *gate) isOpen() bool { return g.opened.Load() }

// errClosedGate is returned if raft dials a peer before this node has found or bootstrapped its
// cluster.
var errClosedGate = problem.New("node.no-cluster", "this node has not found its cluster yet")

// Accept returns the next incoming raft connection. Until allowTraffic is called, it closes
// every connection that arrives.
func (g *gate) Accept() (net.Conn, error) {
	c, err := g.StreamLayer.Accept()
	for err == nil && !g.isOpen() {
		_ = c.Close()
		c, err = g.StreamLayer.Accept()
	}
	return c, err
}

// Dial connects to another node. It fails until allowTraffic is called.
func (g *gate) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	if !g.isOpen() {
		return nil, errClosedGate
	}
	return g.StreamLayer.Dial(address, timeout)
}

// discovery finds the cluster of a node with an empty data directory.
type discovery struct {
	node        *Node
	duplicateID gracePeriod
	notMember   bool // the leader reported that this node is not a member
}

// run finds or bootstraps the cluster and enables raft traffic. It enables voting once this
// node has caught up with the raft log. The node is not ready until then.
func (s *discovery) run(ctx context.Context) {
	n, logged := s.node, ""
	for {
		reason, err := s.step(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil && reason == "":
			n.gate.allowTraffic()
			n.waitReason.Store(nil)
			return
		case errors.Is(err, ErrTwin) && s.duplicateID.isWithin(5*n.cfg.Timing.Silence):
			// Keep retrying, because the other process with this node id may have just exited.
			reason = err.Error()
		case err != nil && !isRetryable(err):
			n.fail(err)
			return
		case err != nil:
			reason = err.Error()
		}
		if reason != logged {
			n.logger.Info("looking for the cluster", zap.String("state", reason))
			logged = reason
		}
		n.waitReason.Store(&reason)
		if retry.Sleep(ctx, n.cfg.Timing.Beat) != nil {
			return
		}
	}
}

// step makes one attempt to find the cluster or, once it is found, checks whether this node has
// caught up. It returns the reason to keep waiting, or "" when it is done.
func (s *discovery) step(ctx context.Context) (reason string, err error) {
	if s.node.gate.isOpen() {
		return s.catchUp()
	}
	return s.bootstrapOrRejoin(ctx)
}

// bootstrapOrRejoin queries the other nodes once. It rejoins an existing cluster, or bootstraps
// one if all nodes are new.
func (s *discovery) bootstrapOrRejoin(ctx context.Context) (reason string, err error) {
	n := s.node
	replies, unreachable := n.queryPeers(ctx)
	var bootstrapped []string
	for _, h := range replies {
		if h.Begun {
			bootstrapped = append(bootstrapped, h.Node)
		}
	}
	if len(bootstrapped) > 0 {
		return s.rejoinCluster(ctx, bootstrapped)
	}
	for _, h := range replies {
		if !slices.Equal(h.Peers, n.peerIDs()) {
			return "", fmt.Errorf("%w: %s lists %s, but %s lists %s", ErrPeers, n.cfg.NodeID, strings.Join(n.peerIDs(), ", "), h.Node, strings.Join(h.Peers, ", "))
		}
	}
	if len(unreachable) > 0 {
		return "the first start of a cluster requires all of its nodes; waiting for " + strings.Join(unreachable, ", "), nil
	}
	level := offsets.Newest
	for _, h := range replies {
		level = min(level, max(h.Level, offsets.Level1))
	}
	n.initialLevel.Store(uint64(level))
	if err := n.votes.allowVotes(); err != nil {
		return "", err
	}
	return "", n.awaitFuture(ctx, func() raft.Future {
		return n.raft.BootstrapCluster(n.cfg.initialVoters(raft.ServerAddress(n.cfg.Listen)))
	})
}

// queryPeers concurrently asks all other configured nodes for their peer list, their release,
// and whether their cluster already exists.
func (n *Node) queryPeers(ctx context.Context) (replies []hello, unreachable []string) {
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timing.Call)
	defer cancel()
	var wg sync.WaitGroup
	var mu sync.Mutex
	for _, peer := range n.peerIDs() {
		if peer == n.cfg.NodeID {
			continue
		}
		wg.Go(func() {
			h, err := call[nothing, hello](ctx, n.calls, peer, "hello", nothing{})
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				unreachable = append(unreachable, fmt.Sprintf("%s (%v)", peer, err))
				return
			}
			replies = append(replies, h)
		})
	}
	wg.Wait()
	slices.Sort(unreachable)
	return replies, unreachable
}

// rejoinCluster asks the leader of an existing cluster whether this node is a member, and how
// much of the raft log it needs before it may vote. It tries the given nodes in turn, which
// forward the request to the leader.
func (s *discovery) rejoinCluster(ctx context.Context, bootstrapped []string) (reason string, err error) {
	n := s.node
	var reply rejoinReply
	for _, node := range bootstrapped {
		reply, err = n.requestRejoin(ctx, node)
		if err == nil || !isRetryable(err) {
			break
		}
	}
	if err != nil {
		return "", problem.Errorf("node.empty", "this node's data directory is empty, and the node cannot rejoin the cluster yet: %w", err)
	}
	if err := n.votes.blockUntil(reply.From); err != nil {
		return "", err
	}
	s.notMember = !reply.Member
	n.gate.allowTraffic()
	return s.catchUp()
}

// catchUp lets this node vote once it has applied the raft log up to the index that the leader
// specified. Until then it returns the reason to keep waiting.
func (s *discovery) catchUp() (reason string, err error) {
	n := s.node
	switch {
	case n.raft.AppliedIndex() >= n.votes.from.Load():
		return "", n.votes.allowVotes()
	case s.notMember && n.raft.LastIndex() == 0:
		return fmt.Sprintf("node %s is not a member of the cluster; add it with: cdcd cluster join %s --address <host:port>", n.cfg.NodeID, message.ShellWord(n.cfg.NodeID)), nil
	}
	return "this node's data directory was empty; the node is catching up with the raft log", nil
}

func (n *Node) requestRejoin(ctx context.Context, via string) (rejoinReply, error) {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	return call[member, rejoinReply](ctx, n.calls, via, "back", member{Node: n.cfg.NodeID, Boot: n.heartbeater.boot})
}
