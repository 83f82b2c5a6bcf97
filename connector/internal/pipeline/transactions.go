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
	resumed bool // BEGIN was committed with an earlier part of a split transaction
}

// endRecord is the END record of a transaction.
type endRecord struct {
	txn event.Txn
	ms  int64
}

func (*beginRecord) encode(*format.Batch) error { return nil } // see txnMetadata.appendTask
func (*endRecord) encode(*format.Batch) error   { return nil }
func (n *beginRecord) txnID() string            { return n.txn.ID() }
func (n *endRecord) txnID() string              { return n.txn.ID() }

// newBeginRecord returns the record for b. split is the committed part of a split transaction,
// or nil.
func newBeginRecord(b event.Begin, split *event.Split) *beginRecord {
	id := b.Txn.GTID
	if id == "" {
		id = fmt.Sprintf("file=%s,pos=%d", b.Txn.File, b.Pos)
	}
	return &beginRecord{txn: *b.Txn, id: id, ms: b.Micros / 1000, resumed: split != nil && split.Group == b.Txn.ID()}
}

// txnMetadata adds transaction metadata: the BEGIN and END records, and a transaction block in
// each change record. Workers encode concurrently and the number of events per row is not known
// in advance, so the orderer counts the events and inserts the blocks.
type txnMetadata struct {
	printer *format.Transactions
	current *format.Counts // the open transaction's counts; nil if it is not counted
	spare   format.Batch
}

// resumeCounts restores the counts of a split transaction. A transaction that began with
// metadata disabled stays uncounted.
func (m *txnMetadata) resumeCounts(id string, split event.Split) {
	m.current = nil
	if split.Counts != nil {
		m.current = m.printer.Counts(id, split.Counts)
	}
}

// appendTask appends a task's records to the spare batch: those of src from index from up to
// t.end, or a BEGIN or END record.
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
