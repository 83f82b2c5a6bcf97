package model

// moveConnector models the leader placing the connector on an owner.
func (s *state) moveConnector(owner uint8) {
	s.place.owner = owner
	s.place.gen++
}

// confirmOwner models Confirm, which is linearizable and therefore one step.
func (s *state) confirmOwner(i uint8) bool {
	return s.place == placement{owner: i, gen: s.owners[i].gen}
}

// applySession applies a Session command. As in package offsets, a generation is stale once a
// later one has opened a session. A Strict raft also compares it with the placement; for the
// sender, the additional rejections are equivalent to a crash.
func (m *Model) applySession(s *state, q request) reply {
	stale := q.state.gen < s.session.gen || m.Strict && q.state.gen < s.place.gen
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

// nextMirror returns the N that raft's mirror may advance to: that of the last commit, which
// the owner knows before the markers are written. Raft accepts it only from the newest session.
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
