package checker

import (
	"fmt"
	"slices"
)

// joinSegments reconstructs the committed Kafka transactions from their per-partition parts
// (segments).
//
// With transaction protocol 2, each transaction has its own epoch, so the producer ID and epoch
// identify it. With protocol 1, consecutive transactions share an epoch, so __transaction_state
// is needed: it lists the partitions of each transaction in order. A producer's n-th marker in
// a partition belongs to its n-th transaction that includes the partition.
//
// If __transaction_state no longer lists the transactions, segments are joined by epoch if each
// epoch has at most one segment per partition. Otherwise they are reported as unchecked.
func (l *log) joinSegments(decided []decision) (unchecked []string) {
	for _, producer := range l.producerIDs() {
		segments := l.segmentsOf(producer)
		byEpoch, unique := l.joinEpochs(segments)
		if unique && l.usesProtocol2(segments) {
			l.addTransactions(byEpoch)
			continue
		}
		if byLog, ok := l.joinDecisions(segments, decisionsOf(decided, producer)); ok {
			l.addTransactions(byLog)
			continue
		}
		if !unique {
			unchecked = append(unchecked, fmt.Sprintf(
				"Kafka transactions of producer %d: protocol 1 needs the coordinator's log to distinguish them, and the log does not contain them", producer))
			continue
		}
		l.addTransactions(byEpoch)
	}
	l.attachStates()
	return unchecked
}

// decision is the commit or abort of a Kafka transaction, as recorded in __transaction_state.
type decision struct {
	producer int64
	commit   bool
	parts    []int32 // the transaction's partitions, as indexes into log.parts
}

func decisionsOf(all []decision, producer int64) []decision {
	return slices.DeleteFunc(slices.Clone(all), func(d decision) bool { return d.producer != producer })
}

func (l *log) producerIDs() []int64 {
	var out []int64
	for _, s := range l.segments {
		out = append(out, s.producer)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// segmentsOf returns the per-partition parts of a producer's transactions, as indexes into
// l.segments. They are in offset order within each partition.
func (l *log) segmentsOf(producer int64) []int32 {
	var out []int32
	for i, s := range l.segments {
		if s.producer == producer {
			out = append(out, int32(i))
		}
	}
	return out
}

// usesProtocol2 reports whether the producer used Kafka's transaction protocol 2, in which
// every commit marker bumps the producer epoch.
func (l *log) usesProtocol2(segments []int32) bool {
	for _, i := range segments {
		if s := l.segments[i]; s.commit && s.records > 0 && !s.bumped {
			return false
		}
	}
	return true
}

// joinEpochs groups the per-partition parts of committed transactions by producer epoch. unique
// is false if an epoch has two parts in one partition, and therefore covers several
// transactions.
func (l *log) joinEpochs(segments []int32) (txns [][]int32, unique bool) {
	type place struct {
		epoch int16
		part  int32
	}
	at, seen := map[int16]int{}, map[place]bool{}
	unique = true
	for _, i := range segments {
		s := l.segments[i]
		if !s.commit || s.records == 0 {
			continue
		}
		n, ok := at[s.epoch]
		if !ok {
			n = len(txns)
			at[s.epoch], txns = n, append(txns, nil)
		}
		txns[n] = append(txns[n], i)
		unique = unique && !seen[place{s.epoch, s.part}]
		seen[place{s.epoch, s.part}] = true
	}
	return txns, unique
}

// joinDecisions groups the per-partition parts of a producer's transactions into whole
// transactions, using the decisions from __transaction_state. ok is false if the decisions do
// not cover every part.
func (l *log) joinDecisions(segments []int32, decided []decision) (txns [][]int32, ok bool) {
	queue := map[int32][]int32{}
	for _, i := range segments {
		part := l.segments[i].part
		queue[part] = append(queue[part], i)
	}
	for _, d := range decided {
		var txn []int32
		for _, part := range d.parts {
			q := queue[part]
			if len(q) == 0 || l.segments[q[0]].commit != d.commit {
				return nil, false
			}
			txn, queue[part] = append(txn, q[0]), q[1:]
		}
		if d.commit && len(txn) > 0 {
			txns = append(txns, txn)
		}
	}
	for _, q := range queue {
		if len(q) > 0 {
			return nil, false
		}
	}
	return txns, true
}

func (l *log) addTransactions(txns [][]int32) {
	for _, segments := range txns {
		first := l.segments[segments[0]]
		n := int32(len(l.txns))
		l.txns = append(l.txns, kafkaTxn{producer: first.producer, epoch: first.epoch, segments: segments, state: -1})
		for _, i := range segments {
			l.segments[i].txn = n
		}
	}
}

// attachStates links each Kafka transaction to the record that it wrote to the state topic. It
// reports a violation if a transaction wrote two.
func (l *log) attachStates() {
	for i, s := range l.states {
		txn := l.txnOf(s.segment)
		if txn < 0 {
			continue
		}
		if l.txns[txn].state >= 0 {
			l.found.add(l.stateViolation(Session, s, "a second state record in one Kafka transaction"))
		}
		l.txns[txn].state = int32(i)
	}
}

// txnOf returns the index of the Kafka transaction that l.segments[segment] is part of, or -1
// if it is unknown.
func (l *log) txnOf(segment int32) int32 {
	if segment < 0 {
		return -1
	}
	return l.segments[segment].txn
}

// stateOf returns the index in l.states of the state topic record that was committed in the
// same Kafka transaction as r, or -1.
func (l *log) stateOf(r *record) int32 {
	if txn := l.txnOf(r.segment); txn >= 0 {
		return l.txns[txn].state
	}
	return -1
}

// stateViolation returns a violation located at record s of the state topic.
func (l *log) stateViolation(i Invariant, s state, detail string) Violation {
	return violationAt(i, l.statePart(), s.offset, "", detail)
}

// statePart returns the partition of the state topic.
func (l *log) statePart() *partition {
	for _, p := range l.parts {
		if p.table < 0 {
			return p
		}
	}
	return &partition{}
}
