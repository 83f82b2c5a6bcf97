package window

import (
	"cmp"
	"math/bits"
)

func (m *model) initialState() state {
	s, end := state{pipelining: m.uses(pipelineFirst)}, uint8(0)
	for _, n := range m.batches {
		end += n
		s.lastRecords |= 1 << (end - 1)
	}
	return s
}

func (s *state) batchAt(first uint8) batch {
	return batch{s.producer, first, first + 1 + uint8(bits.TrailingZeros8(uint8(s.lastRecords>>first)))}
}

func (s *state) isDone() bool { return s.stopped || s.lastRecords>>s.acked == 0 }

func (m *model) visitSender(s state, visit func(step)) {
	if s.isDone() {
		return
	}
	if s.requests[0].reply != noReply {
		visit(m.receiveReply(s))
	}
	if s.failure != noReply {
		if s.inFlight == 0 || m.uses(skipDrain) {
			visit(m.handleFailure(s))
		}
		return
	}
	next := s.acked
	if s.inFlight > 0 {
		next = s.requests[s.inFlight-1].batch.end
	}
	if s.inFlight < m.sendLimit(s) && s.lastRecords>>next != 0 {
		q := request{batch: s.batchAt(next)}
		s.requests[s.inFlight] = q
		s.inFlight++
		visit(step{state: s, action: "send", subject: q})
	}
}

func (m *model) sendLimit(s state) uint8 {
	switch {
	case !s.pipelining:
		return 1
	case m.uses(widerWindow):
		return m.window + 1
	}
	return m.window
}

func (m *model) receiveReply(s state) step {
	q := s.requests[0]
	t := step{state: s, action: "receive", subject: q}
	copy(t.requests[:], s.requests[1:])
	t.inFlight--
	t.requests[t.inFlight] = request{}
	if q.reply == acknowledged && (t.failure == noReply || m.uses(trustLaterAck)) {
		t.acked, t.pipelining, t.failure = q.batch.end, true, noReply
		t.inDoubt &^= 1<<t.acked - 1
		if !t.isWritten(1<<t.acked - 1) {
			t.anomaly = loss
		}
		return t
	}
	t.failure = cmp.Or(t.failure, q.reply)
	if q.reply == acknowledged || q.reply == uncertain {
		t.inDoubt |= q.batch.records()
	}
	return t
}

// handleFailure prepares the oldest batch for its next attempt, or stops the sender.
func (m *model) handleFailure(s state) step {
	b := s.batchAt(s.acked)
	t := step{state: s, action: "retry", subject: request{batch: b}}
	t.abandonRequests() // only skipDrain leaves any
	t.failure, t.pipelining = noReply, false
	oldestInDoubt, laterInDoubt := s.inDoubt&b.records() != 0, s.inDoubt>>b.end != 0
	canSplit := !laterInDoubt || m.uses(splitInDoubt)
	canRenumber := s.producer+1 < producerIDs &&
		(!oldestInDoubt || m.uses(renumberOldestInDoubt)) && (!laterInDoubt || m.uses(renumberLaterInDoubt))
	switch {
	case s.failure == tooLarge && canSplit:
		t.action = "split"
		t.lastRecords |= 1 << ((b.first+b.end)/2 - 1)
	case s.failure == badSequence && canRenumber:
		t.action = "renumber from"
		t.producer++
	case s.failure == tooLarge, s.failure == badSequence:
		t.action, t.stopped, t.anomaly = "stop at", true, stop
	}
	return t
}

// disconnect fails the requests in flight.
func (s *state) disconnect() {
	for _, q := range s.requests[:s.inFlight] {
		s.inDoubt |= q.batch.records()
		s.failure = cmp.Or(s.failure, uncertain)
	}
	s.abandonRequests()
}

// abandonRequests discards the replies in flight. Unhandled requests can still reach the broker.
func (s *state) abandonRequests() {
	for _, q := range s.requests[:s.inFlight] {
		b := q.batch
		if q.reply == noReply {
			s.abandoned[b.producer][b.first] |= 1 << (b.end - 1)
		}
	}
	clear(s.requests[:])
	s.inFlight = 0
}
