package cluster

import (
	"context"
	"slices"
	"time"

	"cdcd/offsets"
)

// Assignment is a connector that this node should run.
type Assignment struct {
	Connector  string
	Generation offsets.Generation
	Config     []byte // the connector's stored configuration
	Revision   uint64 // changes whenever Config changes
	// HandingOver means that the connector was moved to another node, which has not taken it
	// over yet. If the connector is running on this node, it keeps running; otherwise it is not
	// started.
	HandingOver bool
}

func (a Assignment) equal(b Assignment) bool {
	return a.Connector == b.Connector && a.Generation == b.Generation && a.Revision == b.Revision && a.HandingOver == b.HandingOver
}

// Runner runs connectors on this node. Assign and Reports must not block, and each is called
// from a single goroutine.
type Runner interface {
	// Assign replaces the set of connectors to run. granted is false if this node's grant, the
	// time-limited permission from the leader to run connectors, has expired. Running
	// connectors must then stop without a final write.
	Assign(all []Assignment, granted bool)
	// Reports returns the status of this node's connectors, keyed by name.
	Reports() map[string]Report
	// Deliver passes a message to a connector on this node and waits until the connector has
	// processed it. See [Node.Deliver] for the errors. It may be called concurrently.
	Deliver(ctx context.Context, connector string, message []byte) error
}

// handOverTimeout limits how long a moved connector keeps running on its old node if the new
// node never takes it over.
const handOverTimeout = 3 * time.Second

// assigner notifies the [Runner] when the set of connectors that this node should run changes.
type assigner struct {
	node            *Node
	lastAssignments []Assignment
	lastGranted     bool
	handovers       map[string]handoverStart
}

// handoverStart records when this node first saw that one of its connectors was moved to
// another node. The generation identifies the move.
type handoverStart struct {
	generation offsets.Generation
	at         time.Time
}

// run updates the Runner whenever the cluster state or this node's permission to run connectors
// changes, until ctx is done.
func (a *assigner) run(ctx context.Context) {
	n := a.node
	for {
		applied, granted := n.fsm.changed.wait(), n.heartbeater.grant.changed.wait()
		start, left := time.Now(), n.heartbeater.grant.timeLeft()
		a.updateRunner(left > 0)
		if left <= 0 {
			// This node has no permission to run connectors, so there is no expiry to wait for.
			left = time.Hour
		}
		if slices.ContainsFunc(a.lastAssignments, func(c Assignment) bool { return c.HandingOver }) {
			left = min(left, n.cfg.Timing.Beat) // poll for handOverTimeout
		}
		select {
		case <-time.After(left - time.Since(start)):
		case <-applied:
		case <-granted:
		case <-ctx.Done():
			return
		}
	}
}

// updateRunner calls Runner.Assign if this node's connectors, or its permission to run them,
// have changed.
func (a *assigner) updateRunner(granted bool) {
	var current []Assignment
	if granted {
		current = a.currentAssignments(time.Now())
	}
	if granted == a.lastGranted && slices.EqualFunc(current, a.lastAssignments, Assignment.equal) {
		return
	}
	a.lastAssignments, a.lastGranted = current, granted
	(*a.node.runner.Load()).Assign(current, granted)
}

// currentAssignments returns the connectors that the cluster state assigns to this node, sorted
// by name.
func (a *assigner) currentAssignments(now time.Time) []Assignment {
	var out []Assignment
	a.node.Read(func(s *offsets.State) {
		for _, name := range s.Connectors() {
			if assignment, ok := a.assignmentFor(s, name, now); ok {
				out = append(out, assignment)
			}
		}
	})
	return out
}

func (a *assigner) assignmentFor(s *offsets.State, name string, now time.Time) (Assignment, bool) {
	p, self := s.Placement(name), a.node.cfg.NodeID
	assignment := Assignment{Connector: name, Generation: p.Generation, Config: s.Config(name), Revision: s.Revision(name)}
	switch {
	case !s.Wanted(name):
		return assignment, false
	case p.Node == self:
		return assignment, true
	case !s.HandsOver(self, name):
		return assignment, false
	}
	if a.handovers[name].generation != p.Generation {
		a.handovers[name] = handoverStart{p.Generation, now}
	}
	assignment.Generation, assignment.HandingOver = p.Generation-1, true
	return assignment, now.Sub(a.handovers[name].at) < handOverTimeout
}

// Awaited returns the connectors that should be running and are assigned either to this node or
// to no node yet, according to this node's copy of the cluster state.
func (n *Node) Awaited() (names []string) {
	n.Read(func(s *offsets.State) {
		for _, name := range s.Connectors() {
			if p := s.Placement(name); s.Wanted(name) && (p.Node == n.cfg.NodeID || p.Node == "") {
				names = append(names, name)
			}
		}
	})
	return names
}

// Leave hands over this node's connectors before the process exits. It returns when other nodes
// run them, or when no other node can.
func (n *Node) Leave(ctx context.Context) error {
	if n.runner.Load() == nil {
		return nil
	}
	n.heartbeater.announceLeaving()
	for {
		applied := n.fsm.changed.wait()
		if !n.mayHandOver() {
			return nil
		}
		select {
		case <-applied:
		case <-time.After(n.cfg.Timing.Beat):
		case <-n.failing:
			return n.fatalError()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// mayHandOver reports whether this node still has a connector that another node could take
// over.
func (n *Node) mayHandOver() (possible bool) {
	self := n.cfg.NodeID
	n.Read(func(s *offsets.State) {
		others := slices.ContainsFunc(s.Nodes(), func(id string) bool {
			other, _ := s.Node(id)
			return id != self && other.Live && !other.Drained
		})
		for _, name := range s.Connectors() {
			ours := s.Placement(name).Node == self || s.HandsOver(self, name)
			possible = possible || (others && ours && s.Wanted(name))
		}
	})
	return possible
}
