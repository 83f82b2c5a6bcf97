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

func (n *Node) selfReport() (r *status.NodeReport) {
	if o, ok := runnerAs[statusObserver](n); ok {
		r = o.NodeReport()
	}
	if r != nil { // a cordoned node always has a problem to report
		r.Cordoned = n.heartbeater.isLeaving()
	}
	return r
}

func (n *Node) observeDeletions() {
	if o, ok := runnerAs[statusObserver](n); ok {
		n.fsm.mu.Lock()
		defer n.fsm.mu.Unlock()
		n.fsm.onDelete = o.Forget
	}
}
