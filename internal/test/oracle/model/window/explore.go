package window

import (
	"fmt"
	"strings"
)

// node is a reachable state with the last step of a shortest run to it.
type node struct {
	step
	parent    *node
	faultFree *node // the successor if no fault occurs
}

// explore visits the states breadth-first, and returns a shortest trace for each anomaly and
// the number of states. It ends early if it finds the anomaly until.
func (m *model) explore(until anomaly) (traces map[anomaly]string, states int) {
	traces = map[anomaly]string{}
	queue := []*node{{step: step{state: m.initialState()}}}
	seen := map[state]*node{queue[0].state: queue[0]}
	for i := 0; i < len(queue); i++ {
		n := queue[i]
		var first *node
		visit := func(t step) {
			if t.anomaly != "" && traces[t.anomaly] == "" {
				traces[t.anomaly] = (&node{step: t, parent: n}).formatTrace()
			}
			next := seen[t.state]
			if next == nil {
				next = &node{step: t, parent: n}
				seen[t.state], queue = next, append(queue, next)
			}
			if first == nil {
				first = next
			}
		}
		m.visitSender(n.state, visit)
		m.visitReplies(n.state, visit)
		n.faultFree = first
		m.visitLateRequests(n.state, visit)
		m.visitFaults(n.state, visit)
		if traces[until] != "" {
			return traces, len(queue)
		}
	}
	for _, n := range queue {
		if n.isStuck() {
			traces[stuck] = n.formatTrace()
			break
		}
	}
	return traces, len(queue)
}

func (n *node) isStuck() bool {
	const maxSteps = 200 // more than any fault-free run needs
	for i := 0; n != nil && i < maxSteps; i++ {
		if n.isDone() {
			return false
		}
		n = n.faultFree
	}
	return true
}

func (n *node) formatTrace() string {
	if n.parent == nil {
		return "start"
	}
	line := n.action
	if n.subject != (request{}) {
		line = fmt.Sprintf("%s %s %s", line, n.subject.batch, n.subject.reply)
	}
	return n.parent.formatTrace() + "; " + strings.TrimSpace(line)
}
