package model

// startOwner models an idle process that learns that the connector is assigned to it, and
// confirms the assignment with raft. The two calls are one step here: if the connector moved in
// between, the confirmation would fail and the process would be idle again.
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

// restartTakeover restarts process o's takeover of the connector, after a request was rejected
// or had an unknown outcome. Normally the process just becomes idle. It goes straight to the
// first takeover step if it keeps a batch in memory (KeepBatch) or skips the ownership check
// (NoConfirm).
func (m *Model) restartTakeover(s *state, o *owner, isRefused bool) {
	keeps := m.has(KeepBatch) && (o.keepBatch == 1 || (isRefused && o.at >= join && o.at < end))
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

// keptSession returns the session ID that process o uses to resend a rejected batch. It returns
// 0 if o must first register a new session ID in raft.
func (m *Model) keptSession(o *owner) uint8 {
	if m.has(NoSession) {
		return o.id
	}
	return 0
}

// enterStep moves process o to m.steps[step], or finishes its takeover of the connector if no
// step is left.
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

// completeStep moves process o to the next step of taking the connector over.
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

// beginTxn begins a Kafka transaction. A process that has written all source records sends no
// more requests, so it becomes idle instead.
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

// readState models process o reading the last committed record of the state topic. The process
// adopts the record's session ID, unless it has already registered its own ID in raft.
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

// detectsMismatch reports whether process o finds that raft and Kafka disagree in either of
// these ways:
//   - Raft recorded a later Kafka commit than the state topic contains.
//   - The state topic has a higher session ID than raft.
//
// Raft's session ID only grows, so a delay in querying it need not be modelled.
func (m *Model) detectsMismatch(s *state, o *owner) bool {
	if m.Compare == NotCompared || m.has(RaftLost) {
		return false
	}
	newest := s.session.id
	if m.Compare == ComparedTooEarly {
		newest = o.seenSession
	}
	return o.mirror > o.n || (newest > 0 && s.done.last.id > newest)
}

// checkMirror models process i comparing raft with Kafka. The last Kafka commit recorded in
// raft must not be newer than the commit that the process read from the state topic.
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

// pendingRequest returns the request whose reply process o is waiting for, or the zero request.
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
		m.restartTakeover(s, o, true) // ownership must be reconfirmed before each InitProducerID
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

// advanceTxn moves process o to its next step after a successful request within a Kafka
// transaction.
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

// finishTxn starts the next Kafka transaction of process o after a commit. Under transaction
// protocol 2, the EndTxn reply contains the new epoch.
func (m *Model) finishTxn(s *state, o *owner) {
	o.n++
	if m.Level == TV2 {
		o.epoch, o.dataSeq, o.stateSeq = s.txn.epoch, 0, 0
	}
	m.beginTxn(o)
}

// mayCut reports whether the Kafka transaction may end after the record just written.
// mayContinue reports whether another record may follow in that transaction.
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

// mayGiveUp reports whether a process at step p may abandon an unanswered request and restart
// its takeover of the connector.
func (m *Model) mayGiveUp(p point) bool { return p != end || !m.has(RetryEnd) }
