package model

import (
	"math/bits"
	"slices"
)

// canonicalize normalizes s, so that model states that differ only in names and numbering
// become equal. This keeps the number of states finite, however many crashes, moves and
// takeovers occur.
func (m *Model) canonicalize(s state) state {
	for i := range s.owners {
		m.collapseStaleOwner(&s, &s.owners[i])
	}
	slices.SortFunc(s.abandoned[:], request.compare)
	s.renumberEpochs()
	s.rankGenerations()
	s.renumberSessions()
	s.sortOwners()
	return s
}

// dropDeadRequests removes the abandoned requests that can no longer have any effect.
func (s *state) dropDeadRequests() {
	for i, q := range s.abandoned {
		if s.isDead(q) {
			s.abandoned[i] = request{}
		}
	}
}

// isDead reports whether a request is too old to have an effect. A dead request stays dead,
// because the counters compared here never decrease (sequence numbers restart only in a new
// epoch). An EndTxn of the previous epoch is dead too: it may get a reply, but changes nothing.
func (s *state) isDead(q request) bool {
	switch q.kind {
	case openSession:
		return q.state.gen < s.session.gen || q.state.id <= s.session.id
	case produce:
		return q.epoch != s.txn.epoch || q.seq < s.txn.dataNext
	case produceState:
		return q.epoch != s.txn.epoch || q.seq < s.txn.stateNext
	case addPartitions, commit, abort:
		return q.epoch != s.txn.epoch
	case none, initProducer:
	}
	return false
}

// collapseStaleOwner clears the fields of a process whose producer epoch is outdated. Kafka
// rejects that process's requests, so the fields no longer matter. Clearing them reduces the
// number of states to explore.
func (m *Model) collapseStaleOwner(s *state, o *owner) {
	if o.at == session && o.gen < s.session.gen {
		// The process has an outdated assignment (generation), so raft rejects its session. The
		// session ID is irrelevant.
		o.id = 0
	}
	if o.epoch == s.txn.epoch || m.mayLearn(s, o) {
		return
	}
	o.epoch = 0
	if o.at < join {
		return
	}
	stale := owner{at: data, gen: o.gen}
	switch {
	case !m.has(KeepBatch):
	case o.at == end: // the process's last batch may already be committed
		stale.at = end
	default:
		stale.n, stale.base, stale.pos, stale.id = o.n, o.base, o.base, m.keptSession(o)
	}
	*o = stale
}

// mayLearn reports whether process o can still learn that its Kafka transaction committed, by
// resending EndTxn.
func (m *Model) mayLearn(s *state, o *owner) bool {
	committed := s.txn.status == prepareCommit || s.txn.status == completeCommit
	return m.Level == TV2 && o.at == end && committed && o.epoch+1 == s.txn.epoch
}

// renumberEpochs reduces each epoch to one of three values: the newest, the previous, or older.
func (s *state) renumberEpochs() {
	shift := func(e *uint8) { *e = firstEpoch - min(s.txn.epoch-*e, firstEpoch) }
	for i := range s.owners {
		shift(&s.owners[i].epoch)
	}
	for i := range s.abandoned {
		shift(&s.abandoned[i].epoch)
	}
	s.txn.epoch = firstEpoch
}

// rankGenerations renumbers the generations in use as 1, 2, 3 and so on. A generation
// identifies one assignment of the connector to a node.
//
// s.session.gen and s.done.last.gen are only used to test whether another generation is older.
// They are therefore rounded up to the next number instead of getting their own.
func (s *state) rankGenerations() {
	holders := [...]*uint8{
		&s.place.gen, &s.txn.state.gen, &s.owners[0].gen, &s.owners[1].gen,
		&s.abandoned[0].state.gen, &s.abandoned[1].state.gen, &s.abandoned[2].state.gen,
	}
	var held uint64
	for _, p := range holders {
		held |= 1 << *p
	}
	held &^= 1 // 0 means no generation
	rank := func(gen uint8) uint8 { return 1 + uint8(bits.OnesCount64(held&(1<<gen-1))) }
	for _, p := range holders {
		if *p != 0 {
			*p = rank(*p)
		}
	}
	s.session.gen, s.done.last.gen = rank(s.session.gen), rank(s.done.last.gen)
}

// renumberSessions compacts the session IDs: for example, 1, 2, 9 becomes 1, 2, 4. Gaps shrink
// but do not vanish. A new ID is an existing ID plus one, so closing a gap would change how the
// new ID compares with the others.
func (s *state) renumberSessions() {
	holders := [...]*uint8{
		&s.session.id, &s.done.last.id, &s.txn.state.id,
		&s.owners[0].id, &s.owners[1].id, &s.owners[0].seenSession, &s.owners[1].seenSession,
		&s.abandoned[0].state.id, &s.abandoned[1].state.id, &s.abandoned[2].state.id,
	}
	var held uint64
	for _, p := range holders {
		held |= 1 << *p
	}
	var to [64]uint8
	last, next := uint8(0), uint8(0)
	for held &^= 1; held != 0; held &= held - 1 {
		id := uint8(bits.TrailingZeros64(held))
		next += min(id-last, 2)
		to[id], last = next, id
	}
	for _, p := range holders {
		*p = to[*p]
	}
}

// sortOwners puts the two modelled processes in a canonical order, because they are
// interchangeable.
func (s *state) sortOwners() {
	c := s.owners[0].compare(&s.owners[1])
	if c > 0 || (c == 0 && s.place.owner == 1) {
		s.owners[0], s.owners[1] = s.owners[1], s.owners[0]
		s.place.owner = 1 - s.place.owner
	}
}
