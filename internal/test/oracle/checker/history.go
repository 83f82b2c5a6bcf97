package checker

import (
	"cmp"
	"fmt"
	"slices"
)

// history holds all inputs of the invariant checks.
type history struct {
	source     *source
	log        *log
	tables     []finalTable // final rows of each table, in the order of Config.Tables
	tombstones bool         // a tombstone follows each delete
}

// forEachRecord calls f for each committed record of the data topics, ordered by partition and
// offset.
func (h *history) forEachRecord(f func(p *partition, r *record)) {
	for _, p := range h.log.parts {
		if p.table < 0 {
			continue
		}
		for i := range p.records {
			if r := &p.records[i]; r.op != otherLetter {
				f(p, r)
			}
		}
	}
}

// groupName returns the ID of a record's source transaction.
func (h *history) groupName(r *record) string {
	if r.group < 0 {
		return ""
	}
	return h.source.groupName(r.group)
}

func (h *history) recordViolation(i Invariant, p *partition, r *record, format string, args ...any) Violation {
	return violationAt(i, p, r.offset, h.groupName(r), fmt.Sprintf(format, args...))
}

// changeIndex returns the index of a record's change in source.changes, or -1.
func (h *history) changeIndex(r *record) int {
	if r.group < 0 || h.source.changeAt(r.group, r.seq) == nil {
		return -1
	}
	return int(h.source.groups[r.group].first + r.seq)
}

// Bits for the kinds of Kafka record that were found for one row change in the binlog.
const (
	sawCreate byte = 1 << iota
	sawUpdate
	sawDelete
	sawTombstone
	sawLetter
)

func operationBit(op operation) byte {
	switch op {
	case insert:
		return sawCreate
	case update:
		return sawUpdate
	case remove:
		return sawDelete
	case tombstone:
		return sawTombstone
	case rejected:
		return sawLetter
	case snapshot, otherLetter:
	}
	return 0
}

// seenOperations returns, for each source change, the kinds of record that the topics contain.
func (h *history) seenOperations() []byte {
	out := make([]byte, len(h.source.changes))
	h.forEachRecord(func(_ *partition, r *record) {
		if i := h.changeIndex(r); i >= 0 {
			out[i] |= operationBit(r.op)
		}
	})
	return out
}

// isComplete reports whether a row change produced exactly the expected kinds of Kafka record.
// The last argument is a bit set of the kinds that were found. A primary key update produces a
// delete and a create.
func (h *history) isComplete(op operation, saw byte) bool {
	deleted := sawDelete
	if h.tombstones {
		deleted |= sawTombstone
	}
	switch op {
	case insert:
		return saw == sawCreate
	case update:
		return saw == sawUpdate || saw == deleted|sawCreate
	case remove:
		return saw == deleted
	case rejected:
		return saw == sawLetter
	case tombstone, snapshot, otherLetter:
	}
	return false
}

// checkLoss verifies I1: the topics contain every committed change to a captured table, with
// the binlog's table, operation and values, and nothing else. Each record is compared with the
// exact change that its cdcd.seq header names. Duplicates are left to checkDuplicates.
func checkLoss(h *history) []Violation {
	var out []Violation
	h.forEachRecord(func(p *partition, r *record) {
		if reason := h.describeMismatch(p, r); reason != "" {
			out = append(out, h.recordViolation(Loss, p, r, "change %d: %s", r.seq, reason))
		}
	})
	for _, m := range h.incompleteChanges() {
		detail := fmt.Sprintf("change %d of %d, %c in table %s, has the records %q", m.seq, h.source.groups[m.group].count,
			m.change.op, h.source.tables[m.change.table].Name, formatOperations(m.saw))
		if !m.partial {
			detail = fmt.Sprintf("the transaction is missing from the topics (changes: %d)", h.source.groups[m.group].count)
		}
		out = append(out, sourceViolation(Loss, h.source.groupName(m.group), detail))
	}
	return out
}

// formatOperations returns the operation letters of a bit set.
func formatOperations(saw byte) string {
	var b []byte
	for _, op := range []operation{insert, update, remove, tombstone, rejected} {
		if saw&operationBit(op) != 0 {
			b = append(b, byte(op))
		}
	}
	return string(b)
}

// describeMismatch compares a Kafka record with the binlog change identified by the record's
// headers. It returns the difference, or "" if there is none.
func (h *history) describeMismatch(p *partition, r *record) string {
	switch {
	// Skip snapshot records, which have no GTID. Also skip records with an unknown GTID, which
	// decodeRecord has already reported.
	case r.op == snapshot || r.group == unknownGroup:
		return ""
	case r.group == noGroup:
		return "the record has no cdcd.gtid header"
	}
	c := h.source.changeAt(r.group, r.seq)
	switch {
	case c == nil:
		return fmt.Sprintf("the transaction has %d changes in captured tables", h.source.groups[r.group].count)
	case c.table != p.table:
		return fmt.Sprintf("the binlog has this change in table %s", h.source.tables[c.table].Name)
	case r.op == tombstone:
		return ""
	case (r.op != c.op && c.op != update) || (r.op == update && c.op != update):
		return fmt.Sprintf("op is %c, but %c in the binlog", r.op, c.op)
	case r.op != insert && r.before != c.before:
		return "the before image differs from the binlog"
	case r.op != remove && r.after != c.after:
		return "the after image differs from the binlog"
	}
	return ""
}

// incompleteChange is a row change in the binlog for which Kafka records are missing.
type incompleteChange struct {
	group, seq int32
	change     change
	saw        byte
	partial    bool // some records of the transaction are present
}

// incompleteChanges lists the binlog's row changes for which Kafka records are missing. If a
// whole transaction is missing, it lists only the first change.
func (h *history) incompleteChanges() []incompleteChange {
	var out []incompleteChange
	seen := h.seenOperations()
	for n := range h.source.groups {
		g := &h.source.groups[n]
		saw := seen[g.first : g.first+g.count]
		some := slices.ContainsFunc(saw, func(b byte) bool { return b != 0 })
		for i := range saw {
			c := h.source.changes[int(g.first)+i]
			if g.excluded || h.source.tables[c.table].Topic == "" || h.isComplete(c.op, saw[i]) {
				continue
			}
			out = append(out, incompleteChange{int32(n), int32(i), c, saw[i], some})
			if !some {
				break
			}
		}
	}
	return out
}

// checkDuplicates verifies I2: no change has two committed records of the same kind (create,
// update, delete, tombstone). It skips records that match no change; checkLoss reports those.
func checkDuplicates(h *history) []Violation {
	var out []Violation
	seen := make([]byte, len(h.source.changes))
	h.forEachRecord(func(p *partition, r *record) {
		i := h.changeIndex(r)
		if i < 0 {
			return
		}
		if seen[i]&operationBit(r.op) != 0 {
			out = append(out, h.recordViolation(Duplicate, p, r, "change %d: duplicate record with op %c", r.seq, r.op))
		}
		seen[i] |= operationBit(r.op)
	})
	return out
}

// checkOrder verifies I3. Within a partition, transactions are in source commit order (an XA
// transaction at its XA COMMIT), their changes are in binlog order, and the records of one
// change are ordered delete, tombstone, create. Each key must stay in one partition, so this
// order also holds for each key.
func checkOrder(h *history) []Violation {
	return h.checkOrderWithin(func(*record) uint64 { return 0 })
}

// checkKeyOrder verifies I3 only for each key, because Pulsar's key-based batches reorder
// different keys.
func checkKeyOrder(h *history) []Violation {
	return h.checkOrderWithin(func(r *record) uint64 { return r.key })
}

// checkOrderWithin compares the records of a partition that have the same scope.
func (h *history) checkOrderWithin(scope func(*record) uint64) []Violation {
	var out []Violation
	for _, p := range h.log.parts {
		previous := map[uint64]*record{}
		for i := range p.records {
			r := &p.records[i]
			if p.table < 0 || r.group < 0 {
				continue
			}
			if last := previous[scope(r)]; last != nil && compareChanges(last, r) > 0 {
				out = append(out, h.recordViolation(Order, p, r, "change %d comes after change %d of %s", r.seq, last.seq, h.groupName(last)))
			}
			previous[scope(r)] = r
		}
	}
	return append(out, h.strayKeys()...)
}

// compareChanges orders records by source position. Equal records are duplicates, which
// checkDuplicates reports.
func compareChanges(a, b *record) int {
	return cmp.Or(cmp.Compare(a.group, b.group), cmp.Compare(a.seq, b.seq), cmp.Compare(operationRank(a.op), operationRank(b.op)))
}

func operationRank(op operation) int {
	switch op {
	case remove:
		return 1
	case tombstone:
		return 2
	case insert:
		return 3
	case update, snapshot, rejected, otherLetter:
	}
	return 0
}

// strayKeys finds keys that are in two partitions.
func (h *history) strayKeys() []Violation {
	var out []Violation
	var partitionOf map[uint64]int32
	table := int16(-1)
	h.forEachRecord(func(p *partition, r *record) {
		if p.table != table { // a new topic starts; records are visited topic by topic
			table, partitionOf = p.table, map[uint64]int32{}
		}
		if r.key == nullKey || r.op == rejected {
			return
		}
		if number, ok := partitionOf[r.key]; ok && number != p.number {
			out = append(out, h.recordViolation(Order, p, r, "the record's key also appears in partition %d", number))
		}
		partitionOf[r.key] = p.number
	})
	return out
}
