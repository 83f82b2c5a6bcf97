package window

import "slices"

// produce validates b and appends it if it is new.
func (m *model) produce(s *step, b batch) reply {
	cache := s.cache[b.producer][:m.window]
	switch {
	case m.allows(sizeLimit) && b.end-b.first > 1:
		return tooLarge
	case slices.Contains(cache, b):
		return acknowledged
	case cache[0] != batch{} && cache[0].end != b.first:
		return badSequence
	case s.written[1-b.producer]&b.records() != 0:
		s.anomaly = rewrite
	case s.written[b.producer]&b.records() != 0:
		s.anomaly = duplicate
	case !s.isWritten(1<<b.first - 1):
		s.anomaly = gap
	}
	copy(cache[1:], cache)
	cache[0] = b
	s.written[b.producer] |= b.records()
	return acknowledged
}

// visitReplies visits each outcome of the next request, starting with the fault-free one.
func (m *model) visitReplies(s state, visit func(step)) {
	for i, q := range s.requests[:s.inFlight] {
		if q.reply != noReply {
			continue
		}
		respond := func(t step, r reply) {
			t.requests[i].reply = r
			t.subject = t.requests[i]
			visit(t)
		}
		handled, skipped := step{state: s, action: "broker handles"}, step{state: s, action: "broker skips"}
		r := m.produce(&handled, q.batch)
		respond(handled, r)
		respond(handled, uncertain)
		respond(skipped, uncertain)
		respond(skipped, rejected)
		if m.allows(changedLimit) && q.batch.end-q.batch.first > 1 {
			respond(skipped, tooLarge)
		}
		// Some brokers reject an unknown producer ID instead of accepting any sequence number.
		if m.allows(stateLoss) && q.batch.first > 0 && s.cache[q.batch.producer][0] == (batch{}) {
			respond(skipped, badSequence)
		}
		if !m.uses(severalConnections) {
			return
		}
	}
}

func (m *model) visitLateRequests(s state, visit func(step)) {
	for producer, byFirst := range s.abandoned {
		for first, lastRecords := range byFirst {
			for last := first; lastRecords>>last != 0; last++ {
				if lastRecords>>last&1 == 0 {
					continue
				}
				t := step{state: s, action: "broker handles late"}
				t.subject.batch = batch{uint8(producer), uint8(first), uint8(last + 1)}
				m.produce(&t, t.subject.batch)
				visit(t)
			}
		}
	}
}

func (m *model) visitFaults(s state, visit func(step)) {
	if s.inFlight > 0 {
		t := step{state: s, action: "connection breaks"}
		t.disconnect()
		visit(t)
	}
	if m.allows(restart) {
		t := step{state: s, action: "broker restarts"}
		t.disconnect()
		for i := range t.cache {
			clear(t.cache[i][1:])
		}
		visit(t)
	}
	if m.allows(idleExpiry) && s.inFlight == 0 && s.inDoubt == 0 && s.failure == noReply {
		t := step{state: s, action: "producer state expires between transactions"}
		clear(t.cache[:])
		clear(t.abandoned[:]) // no request is delayed for as long as the expiry takes
		t.pipelining = t.pipelining && m.uses(pipelineAfterIdle)
		visit(t)
	}
	if m.allows(stateLoss) {
		t := step{state: s, action: "producer state is lost"}
		clear(t.cache[:])
		visit(t)
	}
}
