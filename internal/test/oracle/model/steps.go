package model

// step describes one transition of the model, so that it can be printed in a counterexample.
type step struct {
	act     act
	owner   uint8 // index into state.owners
	q       request
	reply   reply
	retries bool // the process resends the unanswered request
}

type act uint8

const (
	starts act = iota // zero value: no action
	moves
	loses
	marks
	expires
	arrives // an abandoned request arrives
	asks    // a process asks raft whether it owns the connector
	reads
	compares
	mirrors
	exchanges  // a request gets its reply
	unanswered // the reply is lost
	drops      // the request is lost
	delays     // the request is abandoned in flight
	crashes
	stops
)

// visit is a callback that receives a transition and the resulting model state. It must not
// retain the *state.
type visit func(step, *state)

// visitSuccessors calls f for every transition of s.
func (m *Model) visitSuccessors(s *state, f visit) {
	yield := func(e step, t *state) {
		t.dropDeadRequests()
		f(e, t)
	}
	m.visitCluster(s, yield)
	m.visitBroker(s, yield)
	for i, q := range s.abandoned {
		if q.kind != none {
			t := *s
			t.abandoned[i] = request{}
			yield(step{act: arrives, q: q, reply: m.serveRequest(&t, q)}, &t)
		}
	}
	for i := range uint8(len(s.owners)) {
		m.visitOwner(s, i, yield)
	}
}

func (m *Model) visitCluster(s *state, yield visit) {
	for i := range uint8(len(s.owners)) {
		t := *s
		t.moveConnector(i)
		yield(step{act: moves, owner: i}, &t)
	}
	if n := s.nextMirror(); n > s.mirror && m.Compare != NotCompared {
		t := *s
		t.mirror = n
		yield(step{act: mirrors}, &t)
	}
	if m.has(RaftLost) {
		t := *s
		t.loseRaft()
		yield(step{act: loses}, &t)
	}
}

func (m *Model) visitBroker(s *state, yield visit) {
	t := *s
	switch {
	case s.txn.awaitsMarkers():
		m.writeMarkers(&t)
		yield(step{act: marks}, &t)
	case s.txn.status == ongoing:
		t.abortAndFence()
		yield(step{act: expires}, &t)
	case m.Level == TV2:
		// An owner need not wait for its AddPartitionsToTxn, so one may arrive at any time.
		q := request{kind: addPartitions, epoch: s.txn.epoch}
		yield(step{act: arrives, q: q, reply: m.serveRequest(&t, q)}, &t)
	}
}

// visitOwner yields every transition that process i can make from s.
func (m *Model) visitOwner(s *state, i uint8, yield visit) {
	t := *s
	switch o := &t.owners[i]; o.at {
	case idle:
		if s.place.owner == i {
			m.startOwner(&t, i)
			yield(step{act: asks, owner: i}, &t)
		}
		return
	case confirm:
		m.visitConfirm(&t, i, yield)
	case read:
		m.readState(&t, o)
		yield(step{act: reads, owner: i, q: request{state: s.done.last}}, &t)
	case compare:
		m.checkMirror(&t, i)
		yield(step{act: compares, owner: i}, &t)
	case initialise, session, join, data, stateRecord, end:
		m.visitAnswered(s, i, yield)
		m.visitUnanswered(s, i, yield)
	}
	m.visitExits(s, i, yield)
}

func (m *Model) visitConfirm(s *state, i uint8, yield visit) {
	r := refused
	if s.confirmOwner(i) {
		r = ok
		m.handleConfirmed(s, &s.owners[i])
	} else {
		s.owners[i] = owner{}
	}
	yield(step{act: asks, owner: i, reply: r}, s)
}

// visitAnswered yields the transitions in which a request gets its reply.
func (m *Model) visitAnswered(s *state, i uint8, yield visit) {
	t := *s
	o := &t.owners[i]
	was := o.at
	e := step{act: exchanges, owner: i, q: m.pendingRequest(*o)}
	e.reply = m.serveRequest(&t, e.q)
	m.handleReply(&t, o, e.reply)
	if was != data || e.reply != ok || m.mayContinue(*o) {
		u := t
		yield(e, &u)
	}
	if was == data && e.reply == ok && m.mayCut(*o) {
		o.at = stateRecord
		yield(e, &t)
	}
}

// visitUnanswered yields the transitions in which the reply is lost, the request is lost, or
// the client abandons the request in flight.
func (m *Model) visitUnanswered(s *state, i uint8, yield visit) {
	q := m.pendingRequest(s.owners[i])
	t := *s
	r := m.serveRequest(&t, q)
	m.visitReactions(&t, step{act: unanswered, owner: i, q: q, reply: r}, yield)
	t = *s
	m.visitReactions(&t, step{act: drops, owner: i, q: q}, yield)
	t = *s
	if m.abandonRequest(&t, q) {
		m.visitReactions(&t, step{act: delays, owner: i, q: q}, yield)
	}
}

// visitReactions yields the ways in which a process can react to an unanswered request:
// resending it, or restarting its takeover of the connector.
func (m *Model) visitReactions(s *state, e step, yield visit) {
	at := s.owners[e.owner].at
	if m.mayRepeat(at) && e.act != drops { // resending a lost request leads to no new state
		t := *s
		e.retries = true
		yield(e, &t)
	}
	if m.mayGiveUp(at) {
		m.restartTakeover(s, &s.owners[e.owner], false)
		e.retries = false
		yield(e, s)
	}
}

// visitExits yields the ways in which process i can exit: a crash, with or without a request in
// flight, or a graceful stop, which aborts the open transaction.
func (m *Model) visitExits(s *state, i uint8, yield visit) {
	o := s.owners[i]
	q := m.pendingRequest(o)
	m.visitExit(s, step{act: crashes, owner: i}, yield)
	m.visitExit(s, step{act: crashes, owner: i, q: q}, yield)
	if o.at >= join && o.at < end {
		m.visitExit(s, step{act: stops, owner: i, q: request{kind: abort, epoch: o.epoch}}, yield)
	}
}

func (m *Model) visitExit(s *state, e step, yield visit) {
	t := *s
	t.owners[e.owner] = owner{}
	if (e.q.kind == none && e.act == crashes) || m.abandonRequest(&t, e.q) {
		yield(e, &t)
	}
}

// abandonRequest leaves a request in flight, so that it can arrive late. It returns false if
// the limit on such requests, Config.Old, has been reached.
func (m *Model) abandonRequest(s *state, q request) bool {
	free := -1
	room := m.Old
	for i := range s.abandoned {
		if s.abandoned[i].kind == none {
			free = i
		} else {
			room--
		}
	}
	if room <= 0 {
		return false
	}
	s.abandoned[free] = q
	return true
}
