package cluster

import "cdcd/internal/health/status"

// statusObserver is implemented by a [Runner] that provides the data of the status page. Its methods must
// not block.
type statusObserver interface {
	// NodeReport returns a new report, or nil if there is nothing to report.
	NodeReport() *status.NodeReport
	// Forget is called while the deletion of a connector is applied. It must not call [Node.Read].
	Forget(connector string)
}

// findObserver returns nil before [Node.Run], or if the runner is not a statusObserver.
func (n *Node) findObserver() statusObserver {
	r, _ := n.startedRunner()
	o, _ := r.(statusObserver)
	return o
}

func (n *Node) selfReport() (r *status.NodeReport) {
	if o := n.findObserver(); o != nil {
		r = o.NodeReport()
	}
	if r != nil { // a cordoned node always has a problem to report
		r.Cordoned = n.heartbeater.isLeaving()
	}
	return r
}

func (n *Node) observeDeletions() {
	if o := n.findObserver(); o != nil {
		n.fsm.mu.Lock()
		defer n.fsm.mu.Unlock()
		n.fsm.onDelete = o.Forget
	}
}
