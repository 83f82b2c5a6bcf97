package checker

import "fmt"

// checkAtomicity verifies invariant I4: either all records of a source transaction are
// committed, in one Kafka transaction, or none is. If cdcd deliberately splits a source
// transaction, the parts after the first carry the cdcd.split header and are exempt. Kafka
// transactions whose boundaries are unknown are skipped (see log.joinSegments).
func checkAtomicity(h *history) []Violation {
	var out []Violation
	for _, m := range h.incompleteChanges() {
		if m.partial {
			out = append(out, sourceViolation(Atomicity, h.source.groupName(m.group),
				fmt.Sprintf("change %d of %d is missing, but other changes are present", m.seq, h.source.groups[m.group].count)))
		}
	}
	// firstTxn maps each source transaction to the Kafka transaction in which it starts. The
	// values are indexes plus one, so that 0 means "not seen yet".
	firstTxn := make([]int32, len(h.source.groups))
	h.forEachRecord(func(p *partition, r *record) {
		txn := h.log.txnOf(r.segment)
		if r.group < 0 || r.split || txn < 0 {
			return
		}
		switch at := &firstTxn[r.group]; {
		case *at == 0:
			*at = txn + 1
		case *at != txn+1:
			out = append(out, h.recordViolation(Atomicity, p, r, "the source transaction spans two Kafka transactions: %s and %s", h.log.describeTxn(*at-1), h.log.describeTxn(txn)))
		}
	})
	return out
}

// describeTxn returns a description of a Kafka transaction for use in violation messages.
func (l *log) describeTxn(txn int32) string {
	t := l.txns[txn]
	s := l.segments[t.segments[0]]
	p := l.parts[s.part]
	return fmt.Sprintf("producer %d epoch %d, with its marker at %s-%d:%d of coordinator epoch %d",
		t.producer, t.epoch, p.topic, p.number, s.marker, s.leader)
}

// checkBank verifies that every source transaction of the money transfer workload preserves the
// total balance. A consumer that stops between two transactions then sees the correct total.
// Insert-only transactions are exempt, because they create the accounts.
func checkBank(h *history) []Violation {
	type account struct {
		delta   int64
		filling bool
		touched bool
	}
	accounts := make([]account, len(h.source.groups))
	h.forEachRecord(func(p *partition, r *record) {
		if r.group < 0 || h.log.bank[p.topic] == "" {
			return
		}
		a := &accounts[r.group]
		a.filling = (a.filling || !a.touched) && r.op == insert
		a.touched = true
		a.delta += r.delta
	})
	var out []Violation
	for g, a := range accounts {
		if a.touched && !a.filling && a.delta != 0 {
			out = append(out, sourceViolation(Balance, h.source.groupName(int32(g)), fmt.Sprintf("the sum changes by %d", a.delta)))
		}
	}
	return out
}

// balanceDelta returns the amount by which an event changes the sum of a column.
func balanceDelta(e envelope, column string) (int64, error) {
	before, err := readBalance(e.before, column)
	if err != nil {
		return 0, err
	}
	after, err := readBalance(e.after, column)
	return after - before, err
}

// readBalance returns the value of an integer column, or 0 if there is no row.
func readBalance(row []byte, column string) (int64, error) {
	if len(row) == 0 || row[0] != '{' {
		return 0, nil
	}
	var sum uint64
	ok := false
	err := forEachMember(row, func(name, value []byte) error {
		if string(name) == `"`+column+`"` {
			sum, ok = parseInteger(value)
		}
		return nil
	})
	if err == nil && !ok {
		err = fmt.Errorf("column %s of the bank is not an integer", column)
	}
	return int64(sum), err
}
