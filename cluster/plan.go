package cluster

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// Parameters of load balancing.
const (
	// idleLoad is the load, in bytes per second, that has the same weight as an idle connector
	// with its connections, buffers and goroutines.
	//
	// The rate is fixed, not relative to the mean load, so that a connector's weight does not
	// depend on the others. A busy connector does not make a node with idle connectors look
	// lighter, and if all loads are far below idleLoad, only the counts matter.
	idleLoad = 1 << 20
	// loadError is the relative error that a measured load may have without causing a connector
	// to move back and forth.
	loadError = 0.2
	// minGain is the margin by which the source node, without the moved connector, must still
	// outweigh the target node. It must be less than 1, or the counts of idle connectors could
	// differ by two.
	minGain = 0.5
)

// view is the input of the planner.
type view struct {
	nodes      map[string]nodeView      // keyed by node id
	connectors map[string]connectorView // keyed by connector name
	// settled means that enough time has passed since the last move to allow rebalancing.
	settled bool
}

// nodeView is the planner's view of a member.
type nodeView struct {
	live    bool // the node sent a heartbeat recently
	stable  bool // the node has been live long enough to receive connectors
	leaving bool // the node is stopping or drained
}

// keepsConnectors reports whether the node's connectors may stay on it.
func (n nodeView) keepsConnectors() bool { return n.live && !n.leaving }

// connectorView is the planner's view of a connector.
type connectorView struct {
	wanted bool    // the connector is configured and its target state is running
	node   string  // the current node, or "" if not placed
	load   float64 // the EWMA of bytes per second; 0 if idle or unknown
	// avoid holds the nodes on which the connector made no progress. They are avoided while
	// another node is available.
	avoid map[string]bool
	// failed excludes the connector from rebalancing, because a move would restart it.
	failed bool
}

func (c connectorView) asWorkload() workload { return workload{count: 1, load: c.load} }

// relocation is a planned move of one connector.
type relocation struct {
	connector string
	node      string // the target node, or "" to remove the placement
	// handOver means that the previous node is live and may keep running the connector until
	// the new node has opened a session.
	handOver bool
}

// plan returns the necessary moves, sorted by connector. It is a pure function of v.
//
// A connector that should not run loses its placement. A connector that should run moves to the
// least loaded eligible node if it is unplaced, or if its node is dead or not a member. It is
// handed over if its node is leaving or should be avoided. All other connectors stay. A
// connector also stays if no node is eligible, because its node may return and a new generation
// would gain nothing, or if it has stalled on every node.
//
// If no such move is needed and v is settled, one connector may be handed over to balance the
// load. Provided that every measured load is within loadError of the true load, each such move
// improves the true balance, so rebalancing terminates however the measurements vary.
func plan(v view) []relocation {
	p := newPlanner(v)
	moves := p.requiredMoves()
	if len(moves) == 0 && v.settled {
		moves = p.balanceLoad()
	}
	slices.SortFunc(moves, func(a, b relocation) int { return cmp.Compare(a.connector, b.connector) })
	return moves
}

// planner is a view with the connectors grouped by node.
type planner struct {
	view
	names []string // all connector names, sorted because float sums depend on the order
	hosts []*host  // the nodes that keep their connectors, sorted by id
}

func newPlanner(v view) *planner {
	p := &planner{view: v, names: slices.Sorted(maps.Keys(v.connectors))}
	hosts := map[string]*host{}
	for _, id := range slices.Sorted(maps.Keys(v.nodes)) {
		if n := v.nodes[id]; n.keepsConnectors() {
			hosts[id] = &host{id: id, stable: n.stable}
			p.hosts = append(p.hosts, hosts[id])
		}
	}
	for _, name := range p.names {
		c := v.connectors[name]
		if h, ok := hosts[c.node]; ok && c.wanted {
			h.connectors = append(h.connectors, name)
			h.workload = h.plus(c.asWorkload())
		}
	}
	return p
}

// requiredMoves returns the moves that must be made immediately.
func (p *planner) requiredMoves() []relocation {
	var moves []relocation
	var unassigned []string
	for _, name := range p.names {
		switch c := p.connectors[name]; {
		case !c.wanted && c.node != "":
			moves = append(moves, relocation{connector: name})
		case c.wanted && (!p.nodes[c.node].keepsConnectors() || c.avoid[c.node]):
			unassigned = append(unassigned, name)
		}
	}
	return append(moves, p.placeUnassigned(unassigned)...)
}

// placeUnassigned assigns each named connector to the node that is least loaded at that point.
// It places the heaviest connectors first, so that the lighter ones even out the differences.
func (p *planner) placeUnassigned(names []string) []relocation {
	candidates := p.candidateHosts()
	if len(candidates) == 0 {
		return nil
	}
	slices.SortStableFunc(names, func(a, b string) int {
		return cmp.Compare(p.connectors[b].load, p.connectors[a].load)
	})
	moves := make([]relocation, 0, len(names))
	for _, name := range names {
		c := p.connectors[name]
		eligible := c.eligibleHosts(candidates)
		if len(eligible) == 0 && p.nodes[c.node].keepsConnectors() {
			continue
		}
		if len(eligible) == 0 {
			eligible = candidates
		}
		to := slices.MinFunc(eligible, compareHosts)
		to.workload = to.plus(c.asWorkload())
		moves = append(moves, relocation{connector: name, node: to.id, handOver: p.nodes[c.node].live})
	}
	return moves
}

// eligibleHosts returns the hosts that a connector does not avoid.
func (c connectorView) eligibleHosts(hosts []*host) []*host {
	return slices.DeleteFunc(slices.Clone(hosts), func(h *host) bool { return c.avoid[h.id] })
}

// candidateHosts returns the nodes that may receive an unassigned connector. It prefers stable
// nodes, but a cluster that has just started or has lost all other nodes has none.
func (p *planner) candidateHosts() []*host {
	if stable := p.stableHosts(); len(stable) > 0 {
		return stable
	}
	return p.hosts
}

// stableHosts returns the nodes that may receive a connector during rebalancing.
func (p *planner) stableHosts() []*host {
	var stable []*host
	for _, h := range p.hosts {
		if h.stable {
			stable = append(stable, h)
		}
	}
	return stable
}

// balanceLoad returns at most one move, from the most loaded node that can spare a connector to
// the least loaded node. The most loaded node overall may not qualify, for example if it has a
// single connector.
func (p *planner) balanceLoad() []relocation {
	stable := p.stableHosts()
	if len(stable) == 0 {
		return nil
	}
	to := slices.MinFunc(stable, compareHosts)
	heaviest := slices.SortedFunc(slices.Values(p.hosts), func(a, b *host) int { return compareHosts(b, a) })
	for _, from := range heaviest {
		if name := p.chooseConnectorToMove(from, to); name != "" {
			return []relocation{{connector: name, node: to.id, handOver: true}}
		}
	}
	return nil
}

// chooseConnectorToMove returns the connector whose move best evens out two nodes, or "" if no
// move is a clear improvement.
//
// A move qualifies if the source, without the connector, outweighs the target by minGain, even
// if the source's loads were overestimated and the target's underestimated. Moving back would
// require the opposite. The connector's own load does not matter: it must run on one of the two
// nodes, and the target is the better one.
func (p *planner) chooseConnectorToMove(from, to *host) (best string) {
	least := math.Inf(1)
	for _, name := range from.connectors {
		if c := p.connectors[name]; c.avoid[to.id] || c.failed {
			continue
		}
		b := p.connectors[name].asWorkload()
		rest := from.minus(b)
		if rest.minWeight() <= to.maxWeight()+minGain {
			continue
		}
		if gap := math.Abs(rest.weight() - to.plus(b).weight()); gap < least {
			best, least = name, gap
		}
	}
	return best
}

// host is a node that keeps its connectors.
type host struct {
	id     string
	stable bool
	workload
	connectors []string // the names of its connectors, sorted
}

// compareHosts orders hosts by workload, lightest first.
func compareHosts(a, b *host) int {
	return cmp.Or(
		cmp.Compare(a.weight(), b.weight()),
		cmp.Compare(a.count, b.count),
		cmp.Compare(a.id, b.id),
	)
}

// workload is a number of connectors and the sum of their loads.
type workload struct {
	count int
	load  float64
}

func (b workload) plus(o workload) workload  { return workload{b.count + o.count, b.load + o.load} }
func (b workload) minus(o workload) workload { return workload{b.count - o.count, b.load - o.load} }

// weight combines count and load into one number. An idle connector weighs 1.
func (b workload) weight() float64 { return float64(b.count) + b.load/idleLoad }

// minWeight returns the true weight if all loads were overestimated by loadError.
func (b workload) minWeight() float64 { return workload{b.count, b.load / (1 + loadError)}.weight() }

// maxWeight returns the true weight if all loads were underestimated by loadError.
func (b workload) maxWeight() float64 { return workload{b.count, b.load / (1 - loadError)}.weight() }
