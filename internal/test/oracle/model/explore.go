package model

import (
	"hash/maphash"
	"slices"
)

// Result is the outcome of an exploration.
type Result struct {
	States   int   // states found; all reachable ones if no rule is broken
	Steps    int   // transitions explored
	Depth    int   // distance of the farthest state from the start
	Broken   Rule  // the violated rule, or None
	Trace    Trace // the shortest run that violates the rule
	Finished bool  // some run commits all source transactions
}

// Explore visits every reachable state breadth-first, and stops at the first that breaks a
// rule.
func (m *Model) Explore() Result {
	x := &exploration{m: m, seen: newStateSet()}
	return x.run()
}

type exploration struct {
	m    *Model
	seen *stateSet
	r    Result
	edge func(from, to int) // optional callback for each transition
}

func (x *exploration) run() Result {
	x.addState(0, initialState())
	level := 1 // index of the first state of the next depth
	for i := 0; i < x.seen.len(); i++ {
		if i == level {
			x.r.Depth++
			level = x.seen.len()
		}
		s := x.seen.states[i]
		if s.broken != None {
			x.r.Broken = s.broken
			x.r.Trace = x.m.buildTrace(x.seen.pathTo(i))
			break
		}
		x.r.Finished = x.r.Finished || x.m.isFinished(&s)
		x.m.visitSuccessors(&s, func(_ step, t *state) {
			x.r.Steps++
			x.addState(i, *t)
		})
	}
	x.r.States = x.seen.len()
	return x.r
}

func (x *exploration) addState(from int, s state) {
	to := x.seen.add(x.m.canonicalize(s), uint32(from))
	if x.edge != nil {
		x.edge(from, to)
	}
}

func (m *Model) isFinished(s *state) bool { return s.done.count == m.total }

// stateSet holds states in discovery order. It compares whole states, so a hash collision never
// merges two.
type stateSet struct {
	states []state
	from   []uint32 // index of each state's first predecessor
	slots  []uint32 // hash table: 1 + index, 0 is free; its length is a power of two
	seed   maphash.Seed
}

func newStateSet() *stateSet {
	return &stateSet{slots: make([]uint32, 1<<12), seed: maphash.MakeSeed()}
}

func (s *stateSet) len() int { return len(s.states) }

// add inserts a state if it is new, and returns its index.
func (s *stateSet) add(x state, from uint32) int {
	if 2*s.len() > len(s.slots) {
		s.grow()
	}
	slot := s.findSlot(x)
	if *slot != 0 {
		return int(*slot) - 1
	}
	s.states = append(s.states, x)
	s.from = append(s.from, from)
	*slot = uint32(s.len())
	return s.len() - 1
}

// findSlot returns the slot that holds x, or the free slot for it.
func (s *stateSet) findSlot(x state) *uint32 {
	mask := len(s.slots) - 1
	for i := int(maphash.Comparable(s.seed, x)) & mask; ; i = (i + 1) & mask {
		if at := s.slots[i]; at == 0 || s.states[at-1] == x {
			return &s.slots[i]
		}
	}
}

func (s *stateSet) grow() {
	s.slots = make([]uint32, 2*len(s.slots))
	for i := range s.states {
		*s.findSlot(s.states[i]) = uint32(i) + 1
	}
}

// pathTo returns the states on the path to state i, excluding the initial state.
func (s *stateSet) pathTo(i int) []state {
	var back []state
	for ; i != 0; i = int(s.from[i]) {
		back = append(back, s.states[i])
	}
	slices.Reverse(back)
	return back
}
