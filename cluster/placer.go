package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"

	"cdcd/offsets"
)

// placer assigns connectors to nodes while this node is the leader.
type placer struct {
	node   *Node
	moved  time.Time   // the time of the last placement
	stalls stalls      // reset with each term
	skew   versionSkew // reset with each term

	unresolved unresolvedNodes // reset with each term
}

func newPlacer(n *Node) *placer {
	return &placer{node: n, stalls: stalls{}, unresolved: unresolvedNodes{}}
}

// run reconciles placements after every change and every half heartbeat interval, until ctx is
// done.
func (p *placer) run(ctx context.Context) {
	n := p.node
	tick := time.NewTicker(n.cfg.Timing.Beat / 2)
	defer tick.Stop()
	for {
		applied, livenessChanged := n.fsm.changed.wait(), n.liveness.changed.wait()
		if n.isActiveLeader() {
			p.reconcile(ctx)
		} else {
			p.stalls, p.skew, p.unresolved = stalls{}, versionSkew{}, unresolvedNodes{}
		}
		select {
		case <-tick.C:
		case <-applied:
		case <-livenessChanged:
		case <-ctx.Done():
			return
		}
	}
}

// reconcile commits liveness changes and any necessary placements.
func (p *placer) reconcile(ctx context.Context) {
	now := time.Now()
	p.node.membershipMu.Lock() // prevents storing a node again that is being removed
	defer p.node.membershipMu.Unlock()
	members, err := p.node.raftMembers()
	if err != nil {
		return
	}
	v, changes := p.buildView(members, now)
	if len(changes.Nodes) > 0 {
		p.commit(ctx, changes)
	}
	if moves := p.planMoves(v); len(moves) > 0 {
		p.moved = now
		p.commit(ctx, offsets.Place{Moves: moves})
	}
	p.skew.warnIfMixed(p.node.logger, p.node.liveness.liveReleases(now), now)
	p.node.promoteCaughtUp(ctx, members, now)
}

// buildView returns the planner's input and the liveness changes to commit.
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

// stalledNodes records a connector's report and returns the nodes on which the connector has
// stalled.
func (p *placer) stalledNodes(name string, at offsets.Placement, r Report, now time.Time) map[string]bool {
	if r.Generation != at.Generation {
		return p.stalls.nodesToAvoid(name)
	}
	return p.stalls.observe(name, at.Node, r.isHealthy(), now, p.node.cfg.Timing.Stable)
}

// planMoves runs the planner and assigns a new generation to each move.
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

// commit waits until a decision is applied. A failure needs no handling, because the next pass
// decides again from the current state.
func (p *placer) commit(ctx context.Context, c offsets.Command) {
	ctx, cancel := context.WithTimeout(ctx, establishTimeout)
	defer cancel()
	if err := p.node.commitCommand(ctx, c); err != nil && !errors.Is(err, ErrNotLeader) {
		p.node.logger.Warn("the leader could not commit a placement or liveness change", zap.Error(err))
	}
}
