package cluster

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"cdcd/offsets"
)

// placer assigns connectors to nodes while this node is the leader.
type placer struct {
	node  *Node
	moved time.Time // when a connector was last assigned or moved
	// stalls records the connectors that keep failing on a node. Like the fields below, it is
	// reset when this node stops acting as the leader.
	stalls stalls
	skew   versionSkew // how long nodes have run different releases

	unresolved unresolvedNodes // nodes that lack a file or variable that a connector needs
}

func newPlacer(n *Node) *placer {
	return &placer{node: n, stalls: stalls{}, unresolved: unresolvedNodes{}}
}

// run reassigns connectors as needed until ctx is done. It checks whenever the cluster state,
// the leader, or a node's liveness or report changes. Unless the cluster is steady, it also
// checks twice per heartbeat interval.
func (p *placer) run(ctx context.Context) {
	n := p.node
	for {
		applied, livenessChanged, leaderChanged := n.fsm.changed.wait(), n.liveness.changed.wait(), n.leaderChanged.wait()
		wait := untilTick(n.cfg.Timing.Beat / 2)
		if n.isActiveLeader() {
			expiry := n.liveness.nextExpiry(time.Now())
			if p.reconcile(ctx) || time.Until(expiry) < wait {
				wait = time.Until(expiry)
			}
		} else {
			p.stalls, p.skew, p.unresolved = stalls{}, versionSkew{}, unresolvedNodes{}
		}
		select {
		case <-time.After(wait):
		case <-leaderChanged:
		case <-applied:
		case <-livenessChanged:
		case <-ctx.Done():
			return
		}
	}
}

// reconcile records in the raft log which nodes are live, and assigns or moves connectors as
// needed. It reports whether the cluster is steady: no change was needed, and none is scheduled.
func (p *placer) reconcile(ctx context.Context) (steady bool) {
	now := time.Now()
	// The lock keeps a liveness update from re-adding a node that is being removed.
	p.node.membershipMu.Lock()
	defer p.node.membershipMu.Unlock()
	members, err := p.node.raftMembers()
	if err != nil {
		return false
	}
	v, changes := p.buildView(members, now)
	if len(changes.Nodes) > 0 {
		p.commit(ctx, changes)
	}
	moves := p.planMoves(v)
	if len(moves) > 0 {
		p.moved = now
		p.commit(ctx, offsets.Place{Moves: moves})
	}
	p.skew.warnIfMixed(p.node.logger, p.node.liveness.liveReleases(now), now)
	p.node.promoteCaughtUp(ctx, members, now)
	return len(changes.Nodes) == 0 && len(moves) == 0 && !p.awaitsTimeout(members, v)
}

// awaitsTimeout reports whether time alone may cause a change other than the expiry of a
// heartbeat: a rebalance, the move of a stalled connector, a node's return or a promotion.
func (p *placer) awaitsTimeout(members []raft.Server, v view) bool {
	return !v.settled || len(p.stalls) > 0 || slices.ContainsFunc(members, func(m raft.Server) bool {
		seen := v.nodes[string(m.ID)]
		return seen.live && (!seen.stable || m.Suffrage != raft.Voter)
	})
}

// buildView collects the status of all nodes and connectors, as input for planMoves. It also
// returns a raft command that records changes in node liveness.
func (p *placer) buildView(members []raft.Server, now time.Time) (view, offsets.SetLive) {
	v := view{nodes: map[string]nodeView{}, connectors: map[string]connectorView{}, settled: now.Sub(p.moved) >= p.node.cfg.Timing.Stable}
	changes := offsets.SetLive{Nodes: map[string]bool{}}
	reports, boots := p.node.liveness.connectorReports(now), p.node.liveness.bootIDs()
	p.node.Read(func(s *offsets.State) {
		for _, m := range members {
			id := string(m.ID)
			stored, known := s.Node(id)
			seen := p.node.liveness.viewOf(id, stored, known, now)
			v.nodes[id] = seen
			if live := seen.live && seen.stable; live != stored.Live && (live || !seen.live) {
				changes.Nodes[id] = live
			}
		}
		for _, name := range s.Connectors() {
			stalled := p.stalledNodes(name, s.Placement(name), reports[name], now)
			v.connectors[name] = connectorView{
				wanted: s.Wanted(name),
				node:   s.Placement(name).Node,
				load:   reports[name].Load,
				avoid:  p.unresolved.observe(s, name, reports[name], boots, stalled),
				failed: reports[name].Phase == phaseFailed,
			}
		}
	})
	return v, changes
}

// stalledNodes records a connector's reported status and returns the nodes on which the
// connector kept failing.
func (p *placer) stalledNodes(name string, at offsets.Placement, r Report, now time.Time) map[string]bool {
	if r.Generation != at.Generation {
		return p.stalls.nodesToAvoid(name)
	}
	if r.Phase == phaseStarting && r.Error == "" { // a slow start is not a recovery
		p.stalls.restartTimeout(name, now)
	}
	return p.stalls.observe(name, at.Node, r.isHealthy(), now, p.node.cfg.Timing.Stable)
}

// planMoves decides which connectors to move. Each move increments the connector's generation,
// the number that distinguishes the new assignment from earlier ones.
func (p *placer) planMoves(v view) []offsets.Move {
	var moves []offsets.Move
	steps := plan(v)
	if len(steps) == 0 {
		return nil
	}
	p.node.Read(func(s *offsets.State) {
		for _, step := range steps {
			moves = append(moves, offsets.Move{
				Connector: step.connector, Node: step.node, HandOver: step.handOver, Generation: s.Generation(step.connector) + 1,
			})
		}
	})
	for _, m := range moves {
		p.node.logger.Info("placing a connector", zap.String("connector", m.Connector), zap.String("node", m.Node),
			zap.Uint64("generation", uint64(m.Generation)), zap.Bool("handover", m.HandOver))
	}
	return moves
}

// commit writes c to the raft log and waits until it is applied. A failure is not retried here,
// because the next call of reconcile starts again from the current cluster state.
func (p *placer) commit(ctx context.Context, c offsets.Command) {
	ctx, cancel := context.WithTimeout(ctx, establishTimeout)
	defer cancel()
	if err := p.node.commitCommand(ctx, c); err != nil && !errors.Is(err, ErrNotLeader) {
		p.node.logger.Warn("the leader could not commit a placement or liveness change to the raft log; retrying", zap.Error(err))
	}
}
