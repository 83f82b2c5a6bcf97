package model

// startOwner models an idle owner that is assigned the connector and confirms the assignment.
// These two raft calls are one step here: if the connector moved in between, Confirm would fail
// and the owner would be idle again.
func (m *Model) startOwner(s *state, i uint8) {
	o := &s.owners[i]
	*o = owner{at: confirm, gen: s.place.gen}
	if m.has(NoConfirm) {
		m.enterStep(s, o, 0)
		return
	}
	m.handleConfirmed(s, o)
}

func (m *Model) handleConfirmed(s *state, o *owner) {
	switch m.Compare {
	case ComparedTooEarly:
		o.mirror, o.seenSession = s.mirror, s.session.id
	case ComparedEarly:
		o.mirror = s.mirror
	case NotCompared, ComparedLate, ComparedConfirmed:
	}
	m.completeStep(s, o)
}

// restartTakeover returns an owner to the first step, after an unknown outcome or another
// owner's takeover. An owner that is about to call Confirm is represented as idle, unless it
// keeps state in memory.
func (m *Model) restartTakeover(s *state, o *owner, isRefused bool) {
	keeps := m.has(KeepBatch) && (o.keepBatch == 1 || isRefused && o.at >= join && o.at < end)
	switch {
	case keeps:
		*o = owner{gen: o.gen, n: o.n, id: m.keptSession(o), base: o.base, keepBatch: 1}
	case m.has(NoConfirm):
		*o = owner{gen: o.gen}
	default:
		*o = owner{}
		return
	}
	m.enterStep(s, o, 0)
}

// keptSession returns the session that an owner keeps with its batch, or 0 if it will open a
// new one.
func (m *Model) keptSession(o *owner) uint8 {
	if m.has(NoSession) {
		return o.id
	}
	return 0
}

// enterStep moves an owner to a takeover step, or finishes the takeover after the last step.
func (m *Model) enterStep(s *state, o *owner, step int) {
	if step < len(m.steps) && m.steps[step] == read && o.keepBatch == 1 {
		step++
	}
	if step == len(m.steps) {
		m.finishTakeover(s, o)
		return
	}
	o.at = m.steps[step]
	if o.at == session {
		o.chooseSession(s)
	}
}

// chooseSession chooses a session ID above every known one.
func (o *owner) chooseSession(s *state) { o.id = max(s.session.id, o.id) + 1 }

// completeStep advances an owner after a successful takeover step.
func (m *Model) completeStep(s *state, o *owner) {
	for step, p := range m.steps {
		if p == o.at {
			m.enterStep(s, o, step+1)
			return
		}
	}
}

func (m *Model) finishTakeover(s *state, o *owner) {
	switch {
	case o.keepBatch == 1:
		o.pos, o.keepBatch = o.base, 0
	case m.has(NoSession):
		o.chooseSession(s)
	}
	m.beginTxn(o)
}

// beginTxn begins a Kafka transaction. An owner that has written everything sends no more
// requests, so it becomes idle.
func (m *Model) beginTxn(o *owner) {
	switch {
	case o.pos == m.total:
		*o = owner{}
		return
	case m.Level == TV1:
		o.at = join
	default:
		o.at = data
	}
	if m.has(KeepBatch) {
		o.base = o.pos
	}
}

// readState reads the last committed state. An owner that already has a session ignores the
// state's session.
func (m *Model) readState(s *state, o *owner) {
	last := s.done.last
	o.n, o.pos = last.n, last.pos
	if m.Order != ReadLast || m.has(NoSession) {
		o.id = last.id
	}
	if m.detectsMismatch(s, o) {
		m.recordViolation(s, NoAlarm)
	}
	o.mirror, o.seenSession = 0, 0
	m.completeStep(s, o)
}

// detectsMismatch reports whether the mirror from Confirm is ahead of the state that was read,
// or the state's session is ahead of raft's newest. Querying raft later could only return a
// higher session.
func (m *Model) detectsMismatch(s *state, o *owner) bool {
	if m.Compare == NotCompared || m.has(RaftLost) {
		return false
	}
	newest := s.session.id
	if m.Compare == ComparedTooEarly {
		newest = o.seenSession
	}
	return o.mirror > o.n || newest > 0 && s.done.last.id > newest
}

// checkMirror compares raft's mirror with the state that was read.
func (m *Model) checkMirror(s *state, i uint8) {
	o := &s.owners[i]
	switch {
	case s.mirror <= o.n:
		m.completeStep(s, o)
	case m.Compare == ComparedConfirmed && !s.confirmOwner(i):
		*o = owner{}
	default:
		m.recordViolation(s, NoAlarm)
	}
}

// pendingRequest returns the request that an owner is waiting on, or the zero request.
func (m *Model) pendingRequest(o owner) request {
	switch o.at {
	case initialise:
		return request{kind: initProducer}
	case session:
		return request{kind: openSession, state: record{id: o.id, gen: o.gen}}
	case join:
		return request{kind: addPartitions, epoch: o.epoch}
	case data:
		return request{kind: produce, epoch: o.epoch, seq: o.dataSeq, state: record{pos: o.pos}}
	case stateRecord:
		return request{kind: produceState, epoch: o.epoch, seq: o.stateSeq, state: m.stateOf(o)}
	case end:
		return request{kind: commit, epoch: o.epoch}
	case idle, confirm, read, compare:
	}
	return request{}
}

func (m *Model) stateOf(o owner) record {
	r := record{n: o.n + 1, id: o.id, gen: o.gen, pos: o.pos}
	if m.has(Ahead) {
		for r.pos++; r.pos < m.total && !m.whole[r.pos]; r.pos++ {
		}
	}
	return r
}

func (m *Model) handleReply(s *state, o *owner, r reply) {
	switch {
	case r == refused, r == concurrent && o.at == initialise:
		m.restartTakeover(s, o, true) // each InitProducerID needs its own Confirm
	case r == concurrent: // retry the request
	case o.at == initialise:
		o.epoch, o.dataSeq, o.stateSeq = s.txn.epoch, 0, 0
		m.completeStep(s, o)
	case o.at == session:
		m.completeStep(s, o)
	default:
		m.advanceTxn(s, o)
	}
}

// advanceTxn advances an owner after a successful request within a transaction.
func (m *Model) advanceTxn(s *state, o *owner) {
	switch o.at {
	case join:
		o.at = data
	case data:
		o.pos++
		o.dataSeq++
	case stateRecord:
		o.stateSeq++
		o.at = end
	case end:
		m.finishTxn(s, o)
	case idle, confirm, initialise, read, compare, session:
	}
}

// finishTxn advances an owner after a commit. Under TV2 the reply contains the epoch of the
// next transaction.
func (m *Model) finishTxn(s *state, o *owner) {
	o.n++
	if m.Level == TV2 {
		o.epoch, o.dataSeq, o.stateSeq = s.txn.epoch, 0, 0
	}
	m.beginTxn(o)
}

// mayCut reports whether a transaction may end after the record just written. mayContinue
// reports whether another record may follow in it.
func (m *Model) mayCut(o owner) bool      { return m.whole[o.pos] || m.has(CutAnywhere) }
func (m *Model) mayContinue(o owner) bool { return o.pos < m.total }

// mayRepeat reports whether an unanswered request may be resent. The broker recognises a
// repeated batch by its sequence number and, under TV2 only, a repeated EndTxn by its epoch.
func (m *Model) mayRepeat(p point) bool {
	switch p {
	case join, data, stateRecord:
		return true
	case end:
		return m.Level == TV2 || m.has(RetryEnd)
	case idle, confirm, initialise, read, compare, session:
	}
	return false
}

// mayGiveUp reports whether an owner may abandon an unanswered request and take over again.
func (m *Model) mayGiveUp(p point) bool { return p != end || !m.has(RetryEnd) }
