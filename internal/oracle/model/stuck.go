package model

// Stuck counts the states from which no run can commit the whole source. It keeps every
// transition in memory.
func (m *Model) Stuck() int {
	g := graph{}
	x := &exploration{m: m, seen: newStateSet(), edge: g.addEdge}
	x.run()
	canFinish := make([]bool, x.seen.len())
	for i := range canFinish {
		canFinish[i] = m.isFinished(&x.seen.states[i])
	}
	for g.propagateBackwards(canFinish) {
	}
	stuck := 0
	for _, h := range canFinish {
		if !h {
			stuck++
		}
	}
	return stuck
}

// graph holds adjacency lists: to[ends[i-1]:ends[i]] are the successors of state i.
type graph struct {
	to   []uint32
	ends []int
}

// addEdge adds a transition. Calls must be ordered by from.
func (g *graph) addEdge(from, to int) {
	for len(g.ends) <= from {
		g.ends = append(g.ends, len(g.to))
	}
	g.to = append(g.to, uint32(to))
	g.ends[from] = len(g.to)
}

// propagateBackwards marks every state that has a marked successor, and reports whether it
// marked any. It visits later states first, because most transitions lead to them.
func (g *graph) propagateBackwards(canFinish []bool) (changed bool) {
	for i := len(g.ends) - 1; i >= 0; i-- {
		if canFinish[i] {
			continue
		}
		for _, to := range g.successorsOf(i) {
			if canFinish[to] {
				canFinish[i], changed = true, true
				break
			}
		}
	}
	return changed
}

func (g *graph) successorsOf(i int) []uint32 {
	begin := 0
	if i > 0 {
		begin = g.ends[i-1]
	}
	return g.to[begin:g.ends[i]]
}
