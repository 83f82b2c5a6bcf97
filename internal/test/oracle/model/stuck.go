package model

// Stuck counts the model states from which it is impossible to commit all source records. It
// needs more memory than Explore, because it stores every transition.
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

// addEdge adds a transition between two states. Transitions must be added in ascending order of
// their source state.
func (g *graph) addEdge(from, to int) {
	for len(g.ends) <= from {
		g.ends = append(g.ends, len(g.to))
	}
	g.to = append(g.to, uint32(to))
	g.ends[from] = len(g.to)
}

// propagateBackwards sets canFinish for every state that has a successor with canFinish set,
// and reports whether anything changed. It iterates in reverse to need fewer passes, because
// most transitions lead to a higher index.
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
