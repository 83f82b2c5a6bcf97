package pipeline

import (
	"fmt"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/format"
)

// beginRecord is the BEGIN event that is published to Debezium's transaction metadata topic.
type beginRecord struct {
	txn     event.Txn
	id      string // the transaction ID in Debezium's format
	ms      int64
	resumed bool // BEGIN was already published before a restart
}

// endRecord is the END event that is published to Debezium's transaction metadata topic.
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
// "transaction" field of each change record. The metadata numbers the events in order, which
// the concurrent encoding workers cannot do. It is therefore added afterwards, in orderLoop.
type txnMetadata struct {
	printer *format.Transactions
	current *format.Counts // event counts of the open transaction, or nil
	spare   format.Batch
}

// resumeCounts restores the event counts of a source transaction that was partly published
// before a restart. If the first part was published without transaction metadata, so is the
// rest.
func (m *txnMetadata) resumeCounts(id string, split event.Split) {
	m.current = nil
	if split.Counts != nil {
		m.current = m.printer.Counts(id, split.Counts)
	}
}

// appendTask appends the records of task t to the output batch, m.spare. BEGIN and END records
// are encoded here. Other records are taken from src.Records[from:t.end].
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
		if err := m.appendRows(t, src, from); err != nil {
			return problem.Locatef("%s: %w", describeRows(t.rows), err)
		}
		return nil
	default:
		return m.spare.Take(src, from, t.end, schema.ID{}, nil)
	}
}

// appendRows appends the records of a row event, and counts those of its change topic.
func (m *txnMetadata) appendRows(t *task, src *format.Batch, from int) error {
	changesEnd := t.end - t.contractRecords
	switch {
	case t.contractOnly:
	case !t.inTransaction(): // a snapshot row is no event of the source transaction around it
		if err := m.spare.Take(src, from, changesEnd, t.rows.Table.ID, nil); err != nil {
			return err
		}
	default:
		if err := m.spare.Take(src, from, changesEnd, t.rows.Table.ID, m.current); err != nil {
			return err
		}
		if m.current != nil && t.dropped > 0 {
			m.current.Add(t.rows.Table.ID, t.dropped)
		}
	}
	return m.spare.Take(src, changesEnd, t.end, schema.ID{}, nil)
}

// tableCounts returns a copy of the open transaction's event counts.
func (m *txnMetadata) tableCounts() []event.TableCount {
	if m == nil || m.current == nil {
		return nil
	}
	return append([]event.TableCount{}, m.current.Tables...)
}
