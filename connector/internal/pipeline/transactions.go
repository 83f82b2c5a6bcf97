package pipeline

import (
	"fmt"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

// beginRecord is the BEGIN record of a transaction.
type beginRecord struct {
	txn     event.Txn
	id      string // the transaction ID in Debezium's format
	ms      int64
	resumed bool // BEGIN was already published before a restart
}

// endRecord is the END record of a transaction.
type endRecord struct {
	txn event.Txn
	ms  int64
}

func (*beginRecord) encode(*format.Batch) error { return nil } // txnMetadata.appendTask encodes it later
func (*endRecord) encode(*format.Batch) error   { return nil }
func (n *beginRecord) txnID() string            { return n.txn.ID() }
func (n *endRecord) txnID() string              { return n.txn.ID() }

// newBeginRecord returns the BEGIN record for b. The split argument describes a source
// transaction that was partly published before a restart, or is nil.
func newBeginRecord(b event.Begin, split *event.Split) *beginRecord {
	id := b.Txn.GTID
	if id == "" {
		id = fmt.Sprintf("file=%s,pos=%d", b.Txn.File, b.Pos)
	}
	return &beginRecord{txn: *b.Txn, id: id, ms: b.Micros / 1000, resumed: split != nil && split.Group == b.Txn.ID()}
}

// txnMetadata adds Debezium's transaction metadata: the BEGIN and END records, and the
// transaction field of each change record. It runs in orderLoop after encoding, because
// concurrent workers cannot know how many events precede theirs.
type txnMetadata struct {
	printer *format.Transactions
	current *format.Counts // event counts of the open transaction, or nil
	spare   format.Batch
}

// resumeCounts restores the event counts of a source transaction that was partly published
// before a restart. If transaction metadata was disabled when it began, the rest of it gets no
// metadata either.
func (m *txnMetadata) resumeCounts(id string, split event.Split) {
	m.current = nil
	if split.Counts != nil {
		m.current = m.printer.Counts(id, split.Counts)
	}
}

// appendTask appends a task's records to m.spare: either src.Records[from:t.end], or a new
// BEGIN or END record.
func (m *txnMetadata) appendTask(t *task, src *format.Batch, from int, split event.Split) error {
	switch n := t.metadata.(type) {
	case *beginRecord:
		if n.resumed {
			m.resumeCounts(n.id, split)
			return nil
		}
		m.current = m.printer.Counts(n.id, nil)
		return m.printer.Begin(&m.spare, n.id, n.ms)
	case *endRecord:
		if m.current == nil {
			return nil
		}
		counts := m.current
		m.current = nil
		return m.printer.End(&m.spare, counts, n.ms)
	case nil:
		if err := m.spare.Take(src, from, t.end, t.rows.Table.ID, m.current); err != nil {
			return fmt.Errorf("%s: %w", describeRows(t.rows), err)
		}
		if m.current != nil && t.dropped > 0 {
			m.current.Add(t.rows.Table.ID, t.dropped)
		}
		return nil
	default:
		return m.spare.Take(src, from, t.end, schema.ID{}, nil)
	}
}

// tableCounts returns a copy of the open transaction's event counts.
func (m *txnMetadata) tableCounts() []event.TableCount {
	if m == nil || m.current == nil {
		return nil
	}
	return append([]event.TableCount{}, m.current.Tables...)
}
