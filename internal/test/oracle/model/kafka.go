package model

// serveRequest applies a request to Kafka or raft and returns the reply.
func (m *Model) serveRequest(s *state, q request) reply {
	switch q.kind {
	case openSession:
		return m.applySession(s, q)
	case initProducer:
		return s.initProducer()
	case addPartitions:
		return s.addPartitions(q)
	case produce, produceState:
		return m.produce(s, q)
	case commit, abort:
		return m.endTxn(s, q)
	case none:
	}
	return refused
}

func (t *txn) awaitsMarkers() bool { return t.status == prepareCommit || t.status == prepareAbort }

// bumpEpoch increments the producer epoch and resets the sequence numbers.
func (t *txn) bumpEpoch() {
	t.epoch++
	t.dataNext, t.stateNext = 0, 0
}

// initProducer models InitProducerID(-1, -1). It fences all other producers immediately, but
// succeeds only once no transaction is open.
func (s *state) initProducer() reply {
	switch s.txn.status {
	case ongoing:
		s.abortAndFence()
		return concurrent
	case prepareCommit, prepareAbort:
		return concurrent
	case empty, completeCommit:
	}
	s.txn.bumpEpoch()
	s.txn.status = empty
	return ok
}

// abortAndFence aborts the open transaction and fences its producer.
func (s *state) abortAndFence() {
	s.txn.bumpEpoch()
	s.txn.status = prepareAbort
}

// addPartitions models AddPartitionsToTxn, which opens a Kafka transaction.
func (s *state) addPartitions(q request) reply {
	switch {
	case q.epoch != s.txn.epoch:
		return refused
	case s.txn.awaitsMarkers():
		return concurrent
	}
	s.txn.status = ongoing
	return ok
}

// produce appends a batch of one record, unless it is a duplicate.
func (m *Model) produce(s *state, q request) reply {
	t := &s.txn
	next := &t.dataNext
	if q.kind == produceState {
		next = &t.stateNext
	}
	switch {
	case q.epoch != t.epoch, m.Level == TV1 && t.status != ongoing:
		return refused
	case t.awaitsMarkers():
		return concurrent
	case q.seq < *next:
		return ok
	// A sequence gap is rejected, except in the first batch of a producer epoch.
	case q.seq > *next && *next > 0:
		return refused
	}
	*next = q.seq + 1
	t.status = ongoing
	m.appendRecord(s, q)
	return ok
}

func (m *Model) appendRecord(s *state, q request) {
	t := &s.txn
	switch {
	case q.kind == produceState && m.has(StateOutside):
		m.publishState(s, 0, q.state)
	case q.kind == produceState:
		t.states++
		t.state = q.state
	case q.state.pos == s.done.count+t.count && t.stray == 0:
		t.count++
	case t.stray == 0:
		t.stray = q.state.pos + 1
	}
}

// endTxn commits or aborts the open transaction.
func (m *Model) endTxn(s *state, q request) reply {
	t := &s.txn
	if m.Level == TV2 && q.kind == commit && q.epoch+1 == t.epoch {
		return t.endedBefore()
	}
	switch {
	case q.epoch != t.epoch:
		return refused
	case t.awaitsMarkers():
		return concurrent
	case t.status == completeCommit && q.kind == commit && m.Level == TV1:
		return ok // the broker treats it as a retry of the last commit
	case t.status != ongoing && (q.kind == commit || m.Level == TV1):
		return refused
	}
	return m.decideTxn(t, q.kind == commit)
}

// endedBefore returns the reply to an EndTxn that carries the previous producer epoch
// (transaction.version 2). If that epoch's transaction was committed, the broker treats the
// request as a retry.
func (t *txn) endedBefore() reply {
	switch t.status {
	case prepareCommit:
		return concurrent
	case completeCommit:
		return ok
	case empty, ongoing, prepareAbort:
	}
	return refused
}

func (m *Model) decideTxn(t *txn, commits bool) reply {
	t.status = prepareAbort
	if commits {
		t.status = prepareCommit
	}
	if m.Level == TV2 {
		t.bumpEpoch()
	}
	return ok
}

// writeMarkers writes a Kafka transaction's commit or abort markers. A commit makes the
// transaction's records readable, and an abort drops them.
func (m *Model) writeMarkers(s *state) {
	t := &s.txn
	if t.status == prepareCommit {
		m.applyCommit(s)
		t.status = completeCommit
	} else {
		t.status = empty
	}
	t.count, t.stray, t.states, t.state = 0, 0, 0, record{}
}

// applyCommit commits the transaction and checks its contents.
func (m *Model) applyCommit(s *state) {
	t := &s.txn
	switch {
	case t.count == 0 && t.stray == 0 && t.states == 0:
		return // an empty transaction changes nothing
	case t.stray > 0:
		m.recordViolation(s, ExactlyOnce)
	case !m.whole[s.done.count+t.count]:
		m.recordViolation(s, Whole)
	case t.states != 1 && !m.has(StateOutside):
		m.recordViolation(s, OneState)
	}
	if t.states > 0 {
		m.publishState(s, t.count, t.state)
	}
}

// publishState models a Kafka commit of the state record r and the given number of data
// records. It reports a violation if r is inconsistent with the earlier commits.
func (m *Model) publishState(s *state, count uint8, r record) {
	last := s.done.last
	s.done.count += count
	s.done.last = r
	switch {
	case r.pos != s.done.count:
		m.recordViolation(s, Position)
	case r.n != last.n+1:
		m.recordViolation(s, Chain)
	case r.id < last.id:
		m.recordViolation(s, SessionOrder)
	case r.gen < last.gen:
		m.recordViolation(s, RaftOrder)
	}
}

func (m *Model) recordViolation(s *state, r Rule) {
	if s.broken == None && r != m.Waive {
		s.broken = r
	}
}
