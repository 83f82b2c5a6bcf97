package cluster

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// Parameters of load balancing.
const (
	// idleLoad is the fixed cost of a connector (its connections, buffers and goroutines),
	// expressed as a read rate in bytes per second. For load balancing, a connector that reads
	// at this rate counts as two idle ones.
	//
	// The rate is a constant, not relative to the mean load, so that a connector's weight does
	// not depend on the others. If all connectors read far less than idleLoad, only the number
	// of connectors per node matters.
	idleLoad = 1 << 20
	// loadError is the tolerance for measured loads, as a fraction. Measurement errors within
	// this tolerance cannot make a connector move back and forth.
	loadError = 0.2
	// minGain is the smallest load difference between two nodes that justifies moving a
	// connector. The connector's own load is not counted. The unit is the cost of one idle
	// connector. minGain must be less than 1, or nodes with 3 and 1 idle connectors would never
	// be balanced.
	minGain = 0.5
)

// view is the status of all nodes and connectors, from which the leader decides where each
// connector runs.
type view struct {
	nodes      map[string]nodeView      // keyed by node id
	connectors map[string]connectorView // keyed by connector name
	// settled is true if no connector has moved recently. Rebalancing is allowed only then.
	settled bool
}

// nodeView holds the facts about a node that decide whether it may keep or receive connectors.
type nodeView struct {
	live    bool // the node sent a heartbeat recently
	stable  bool // the node has been live long enough to receive connectors
	leaving bool // the node is stopping or drained
}

// keepsConnectors reports whether the node's connectors may stay on it.
func (n nodeView) keepsConnectors() bool { return n.live && !n.leaving }

// connectorView holds the facts about a connector that decide which node runs it.
type connectorView struct {
	wanted bool    // the connector is configured and its target state is running
	node   string  // the node that the connector is assigned to, or ""
	load   float64 // moving average of bytes read per second; 0 if idle or unknown
	// avoid holds the nodes on which the connector made no progress. They are avoided while
	// another node is available.
	avoid map[string]bool
	// failed means that the connector stopped with a permanent error. It is not moved to
	// balance load, because a move would restart it.
	failed bool
}

func (c connectorView) asWorkload() workload { return workload{count: 1, load: c.load} }

// relocation is a planned move of one connector.
type relocation struct {
	connector string
	node      string // the target node, or "" to run the connector nowhere
	// handOver means that the previous node is live and may keep running the connector until
	// the new node takes it over.
	handOver bool
}

// plan decides which connectors to move to which nodes, and returns the moves sorted by
// connector. It is a pure function of v.
//
// A connector that should not run is unassigned. A connector that should run moves to the least
// loaded eligible node if it has no node, or if its node is dead or not a member. If its node
// is leaving, or the connector keeps failing there, it also moves, but keeps running until the
// new node takes over. A connector stays if it has failed on every node, or if no node is
// eligible, because its own node may return.
//
// If no such move is needed and none was made recently (v.settled), one connector may be moved
// to balance the load. Provided that every measured load is within loadError of the true load,
// each such move improves the true balance, so rebalancing terminates however the measurements
// vary.
func plan(v view) []relocation {
	p := newPlanner(v)
	moves := p.requiredMoves()
	if len(moves) == 0 && v.settled {
		moves = p.balanceLoad()
	}
	slices.SortFunc(moves, func(a, b relocation) int { return cmp.Compare(a.connector, b.connector) })
	return moves
}

// planner chooses connector moves. It holds the cluster status with the connectors grouped by
// node.
type planner struct {
	view
	// names holds all connector names. They are sorted so that floating-point sums of their
	// loads are deterministic.
	names []string
	hosts []*host // the nodes that are live and not leaving, sorted by id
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

// requiredMoves returns the moves that cannot wait: it unassigns connectors that should not
// run, and finds a node for those that have no usable one.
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

// eligibleHosts returns the given nodes, except those on which the connector has failed to make
// progress.
func (c connectorView) eligibleHosts(hosts []*host) []*host {
	return slices.DeleteFunc(slices.Clone(hosts), func(h *host) bool { return c.avoid[h.id] })
}

// candidateHosts returns the nodes that may receive an unassigned connector: those that have
// been live for Timing.Stable. If there are none, as in a cluster that has just started, it
// returns all live nodes that are not leaving.
func (p *planner) candidateHosts() []*host {
	if stable := p.stableHosts(); len(stable) > 0 {
		return stable
	}
	return p.hosts
}

// stableHosts returns the nodes that may receive a connector during rebalancing.
func (p *planner) stableHosts() []*host {
	return slices.DeleteFunc(slices.Clone(p.hosts), func(h *host) bool { return !h.stable })
}

// balanceLoad moves at most one connector to the least loaded node. It tries the source nodes
// in order of decreasing load. It skips a node that cannot spare a connector, such as a node
// that runs only one.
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

// chooseConnectorToMove returns the connector whose move best evens out the load of two nodes,
// or "" if no move is a clear improvement.
//
// A move qualifies if the source node, without the connector, is still more loaded than the
// target node by minGain, even assuming the worst measurement error. The move back then cannot
// qualify, so connectors do not oscillate. The connector's own load is not part of this test,
// because one of the two nodes must carry it anyway.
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

// host is a node that is live and not leaving, with the connectors assigned to it.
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

// weight combines the number of connectors and their read rate into one measure for load
// balancing. An idle connector weighs 1.
func (b workload) weight() float64 { return float64(b.count) + b.load/idleLoad }

// minWeight returns a lower bound for b.weight, assuming that the measured read rates are too
// high by the fraction loadError.
func (b workload) minWeight() float64 { return workload{b.count, b.load / (1 + loadError)}.weight() }

// maxWeight returns an upper bound for b.weight, assuming that the measured read rates are too
// low by the fraction loadError.
func (b workload) maxWeight() float64 { return workload{b.count, b.load / (1 - loadError)}.weight() }
