package model

// moveConnector models the raft leader assigning the connector to the given process.
func (s *state) moveConnector(owner uint8) {
	s.place.owner = owner
	s.place.gen++
}

// confirmOwner reports whether raft still assigns the connector to process i. The real query is
// linearizable, so it is modelled as one step.
func (s *state) confirmOwner(i uint8) bool {
	return s.place == placement{owner: i, gen: s.owners[i].gen}
}

// applySession applies the raft command that registers a process as the connector's writer. As
// in package offsets, the command is rejected if a process with a later assignment has
// registered. Config.Strict rejects the command earlier, as soon as the connector is
// reassigned. For the sender, that rejection is equivalent to a crash.
func (m *Model) applySession(s *state, q request) reply {
	stale := q.state.gen < s.session.gen || (m.Strict && q.state.gen < s.place.gen)
	if stale || q.state.id <= s.session.id {
		return refused
	}
	s.session = raftSession{gen: q.state.gen, id: q.state.id}
	return ok
}

// loseRaft models the loss of all raft disks. The cluster is rebuilt under the same name, and
// requests sent to the old cluster do not reach it.
func (s *state) loseRaft() {
	s.moveConnector(s.place.owner)
	s.session = raftSession{gen: s.place.gen}
	s.mirror = 0
}

// nextMirror returns the commit number that raft may store next. That is the number of the last
// committed Kafka transaction, even if its commit markers are not written yet. If another
// writer has registered in raft since, the stored number stays unchanged.
func (s *state) nextMirror() uint8 {
	last := s.done.last
	if s.txn.status == prepareCommit && s.txn.states > 0 {
		last = s.txn.state
	}
	if last.id != s.session.id {
		return s.mirror
	}
	return max(s.mirror, last.n)
}
