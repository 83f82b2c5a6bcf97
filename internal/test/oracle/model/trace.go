package model

import (
	"fmt"
	"strings"
)

// Trace describes a run, with one line for each step.
type Trace []string

func (t Trace) String() string {
	var b strings.Builder
	for i, line := range t {
		fmt.Fprintf(&b, "%3d  %s\n", i+1, line)
	}
	return b.String()
}

// buildTrace describes the steps along a path of states. The states in the path were renumbered
// by canonicalize, so it replays the steps from the initial state to keep process names and
// epochs consistent.
func (m *Model) buildTrace(path []state) Trace {
	var trace Trace
	s := initialState()
	for _, want := range path {
		e, next := m.findStep(s, want)
		trace = append(trace, describeStep(e, &s, &next))
		s = next
	}
	return trace
}

// findStep returns the first transition from s to a state whose canonical form is want.
func (m *Model) findStep(s, want state) (found step, next state) {
	m.visitSuccessors(&s, func(e step, t *state) {
		if found.act == starts && m.canonicalize(*t) == want {
			found, next = e, *t
		}
	})
	return found, next
}

func describeStep(e step, before, after *state) string {
	switch e.act {
	case moves:
		return fmt.Sprintf("raft   the connector is placed on %s, generation %d", ownerName(e.owner), after.place.gen)
	case loses:
		return fmt.Sprintf("raft   all disks are lost; in the new cluster the connector is on %s, generation %d, and no session is known", ownerName(after.place.owner), after.place.gen)
	case mirrors:
		return fmt.Sprintf("raft   mirrors state %d", after.mirror)
	case marks:
		return "kafka  " + describeMarkers(before, after)
	case expires:
		return fmt.Sprintf("kafka  the transaction has timed out and is aborted, epoch %d", after.txn.epoch)
	case arrives:
		return fmt.Sprintf("net    an abandoned request arrives: %s: %s", e.q, e.describeReply(after))
	case starts, asks, reads, compares, exchanges, unanswered, drops, delays, crashes, stops:
	}
	return fmt.Sprintf("%s      %s", ownerName(e.owner), describeOwnerStep(e, before, after))
}

func ownerName(index uint8) string { return string(rune('A' + index)) }

func describeMarkers(before, after *state) string {
	t := before.txn
	if t.status == prepareAbort {
		return "the abort markers are written"
	}
	contents := fmt.Sprintf("%d records", t.count)
	if t.stray > 0 {
		contents += fmt.Sprintf(", then record %d where %d should follow", t.stray-1, before.done.count+t.count)
	}
	return fmt.Sprintf("the commit markers are written: %s, %d state records; the log now has %d records and %s",
		contents, t.states, after.done.count, after.done.last)
}

func describeOwnerStep(e step, before, after *state) string {
	o := after.owners[e.owner]
	switch e.act {
	case asks:
		return fmt.Sprintf("Confirm(generation %d): %s", max(o.gen, before.owners[e.owner].gen), yesNo(e.reply == ok))
	case reads:
		return fmt.Sprintf("reads the last state: %s", e.q.state)
	case compares:
		return fmt.Sprintf("compares state %d with raft's mirror, which has %d", before.owners[e.owner].n, before.mirror)
	case exchanges:
		return fmt.Sprintf("%s: %s", e.q, e.describeReply(after))
	case unanswered:
		return fmt.Sprintf("%s: %s, but the reply is lost%s", e.q, e.describeReply(after), e.describeReaction())
	case drops:
		return fmt.Sprintf("%s: the request is lost%s", e.q, e.describeReaction())
	case delays:
		return fmt.Sprintf("%s: delayed and abandoned%s", e.q, e.describeReaction())
	case crashes:
		return "crashes" + e.describeInFlight()
	case stops:
		return "stops" + e.describeInFlight()
	case starts, moves, loses, mirrors, marks, expires, arrives:
	}
	return ""
}

func yesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// describeReply formats the reply to the step's request for a trace.
func (e step) describeReply(after *state) string {
	switch {
	case e.reply == concurrent:
		return "CONCURRENT_TRANSACTIONS"
	case e.reply == refused:
		return "refused"
	case e.q.kind == initProducer:
		return fmt.Sprintf("epoch %d", after.txn.epoch)
	}
	return "done"
}

func (e step) describeReaction() string {
	if e.retries {
		return "; the owner retries"
	}
	return "; the owner takes over again"
}

func (e step) describeInFlight() string {
	if e.q.kind == none {
		return ""
	}
	return fmt.Sprintf(", %s is still in flight", e.q)
}

// String formats a request for a trace.
func (q request) String() string {
	switch q.kind {
	case initProducer:
		return "InitProducerID"
	case openSession:
		return fmt.Sprintf("Session(generation %d, id %d)", q.state.gen, q.state.id)
	case addPartitions:
		return fmt.Sprintf("AddPartitionsToTxn(epoch %d)", q.epoch)
	case produce:
		return fmt.Sprintf("Produce(record %d, epoch %d, sequence %d)", q.state.pos, q.epoch, q.seq)
	case produceState:
		return fmt.Sprintf("Produce(%s, epoch %d, sequence %d)", q.state, q.epoch, q.seq)
	case commit:
		return fmt.Sprintf("EndTxn(commit, epoch %d)", q.epoch)
	case abort:
		return fmt.Sprintf("EndTxn(abort, epoch %d)", q.epoch)
	case none:
	}
	return "nothing"
}

func (r record) String() string {
	if r.n == 0 {
		return "no state"
	}
	return fmt.Sprintf("state %d of session %d, position %d", r.n, r.id, r.pos)
}
