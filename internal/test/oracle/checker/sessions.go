package checker

import (
	"cmp"
	"fmt"
	"slices"
)

// checkChain verifies invariant I6: the sequence number N increases by one with each committed
// record of the state topic, and the stored binlog position never moves backwards. Each MySQL
// GTID set must contain the previous one. MariaDB sequence numbers, and file:pos without GTIDs,
// must not decrease. The compacted part of the state topic is not checked.
func checkChain(h *history) []Violation {
	var out []Violation
	states := h.checkableStates()
	for i, s := range states {
		if s.parseErr != "" {
			out = append(out, h.log.stateViolation(Chain, s, "cannot parse the state record: "+s.parseErr))
		}
		if i == 0 || s.parseErr != "" || states[i-1].parseErr != "" {
			continue
		}
		last := states[i-1]
		if s.n != last.n+1 {
			out = append(out, h.log.stateViolation(Chain, s, fmt.Sprintf("N is %d after %d", s.n, last.n)))
		}
		if reason := last.position.describeRegression(s.position); reason != "" {
			out = append(out, h.log.stateViolation(Chain, s, fmt.Sprintf("the position of N %d moves backwards: %s", s.n, reason)))
		}
	}
	return out
}

// checkableStates returns the intact tail of the state topic, from which compaction and
// retention have removed no records.
func (h *history) checkableStates() []state {
	return h.log.states[h.firstCheckable():]
}

func (h *history) firstCheckable() int {
	whole := h.log.statePart().completeFrom
	i, _ := slices.BinarySearchFunc(h.log.states, whole, func(s state, whole int64) int { return cmp.Compare(s.offset, whole) })
	return i
}

// checkSessions verifies the first part of invariant I7: no node wrote after another had taken
// the connector over. Each takeover gets a higher session ID. Every data record must be
// committed together with a record in the state topic, and the session IDs in that topic must
// never decrease. Data records that precede the uncompacted part of the state topic are not
// checked.
func checkSessions(h *history) []Violation {
	var out []Violation
	states := h.checkableStates()
	for i := 1; i < len(states); i++ {
		if s, last := states[i], states[i-1]; s.session < last.session && s.parseErr == "" {
			out = append(out, h.log.stateViolation(Session, s, fmt.Sprintf("session %d follows session %d", s.session, last.session)))
		}
	}
	reported := map[int32]bool{}
	oldest := h.firstCheckableGroup()
	h.forEachRecord(func(p *partition, r *record) {
		txn := h.log.txnOf(r.segment)
		if reported[r.segment] || h.log.stateOf(r) >= 0 || (r.segment >= 0 && txn < 0) || (r.group >= 0 && r.group < oldest) {
			return
		}
		if r.op == snapshot && r.segment >= 0 && h.log.statePart().completeFrom > 0 {
			return // without a position, it may belong to the compacted part
		}
		reported[r.segment] = true
		if r.segment < 0 {
			out = append(out, h.recordViolation(Session, p, r, "the record was written outside of a Kafka transaction"))
			return
		}
		out = append(out, h.recordViolation(Session, p, r, "the record's Kafka transaction has no state record: %s", h.log.describeTxn(txn)))
	})
	return out
}

// firstCheckableGroup returns the index of the first source transaction that can be checked
// against the state topic. The state records of earlier transactions may have been compacted
// away. It returns 0 if compaction removed nothing.
func (h *history) firstCheckableGroup() int32 {
	first := int32(h.firstCheckable())
	if first == 0 && h.log.statePart().completeFrom == 0 {
		return 0
	}
	oldest := int32(len(h.source.groups))
	h.forEachRecord(func(_ *partition, r *record) {
		if r.group >= 0 && h.log.stateOf(r) >= first {
			oldest = min(oldest, r.group)
		}
	})
	return oldest
}

// checkPositions verifies the second part of invariant I7: each source transaction is included
// in the binlog position that was committed with its last record, and not in the previous
// position. A position ahead of the data would lose changes after a restart, and one behind the
// data would duplicate them.
func checkPositions(h *history) []Violation {
	var out []Violation
	first := int32(h.firstCheckable())
	for g, n := range h.lastStates() {
		if n < first || h.log.states[n].parseErr != "" {
			continue
		}
		s := h.log.states[n]
		if !h.source.endsBy(int32(g), s.position) {
			v := h.log.stateViolation(Session, s, fmt.Sprintf("the position of N %d does not include this transaction, whose records were committed with it", s.n))
			v.GTID = h.source.groupName(int32(g))
			out = append(out, v)
		}
		if n == first {
			continue
		}
		if before := h.log.states[n-1]; before.parseErr == "" && h.source.endsBy(int32(g), before.position) {
			v := h.log.stateViolation(Session, before, fmt.Sprintf("the position of N %d already includes this transaction, whose records were committed later, with N %d", before.n, s.n))
			v.GTID = h.source.groupName(int32(g))
			out = append(out, v)
		}
	}
	return out
}

// lastStates maps each source transaction to the index of a record in the state topic, or to
// -1. The record is the one committed to Kafka together with the source transaction's last
// change events.
func (h *history) lastStates() []int32 {
	out := make([]int32, len(h.source.groups))
	for i := range out {
		out[i] = -1
	}
	h.forEachRecord(func(_ *partition, r *record) {
		if r.group >= 0 {
			out[r.group] = max(out[r.group], h.log.stateOf(r))
		}
	})
	return out
}
