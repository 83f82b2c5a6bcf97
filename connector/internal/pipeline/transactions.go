package pipeline

import (
	"fmt"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

// beginNote opens a transaction that is counted.
type beginNote struct {
	txn     event.Txn
	id      string // as Debezium names it
	ms      int64
	resumed bool // its first parts are durable, and BEGIN with them
}

// endNote closes it.
type endNote struct {
	txn event.Txn
	ms  int64
}

func (*beginNote) encode(*format.Batch) error { return nil } // see txnMetadata.task
func (*endNote) encode(*format.Batch) error   { return nil }
func (n *beginNote) group() string            { return n.txn.ID() }
func (n *endNote) group() string              { return n.txn.ID() }

// begins is the note of a Begin; split is what is durable of a transaction.
func begins(b event.Begin, split *event.Split) *beginNote {
	id := b.Txn.GTID
	if id == "" {
		id = fmt.Sprintf("file=%s,pos=%d", b.Txn.File, b.Pos)
	}
	return &beginNote{txn: *b.Txn, id: id, ms: b.Micros / 1000, resumed: split != nil && split.Group == b.Txn.ID()}
}

// txnMetadata are transactions with their metadata: BEGIN and END, and a block in each
// change. Workers encode rows side by side, and how many events a row makes is not
// known before; so the orderer counts, and puts the blocks in.
type txnMetadata struct {
	printer *format.Transactions
	now     *format.Counts // of the open transaction, nil where none is counted
	spare   format.Batch
}

// resume goes on with a transaction of which parts are durable. One that began
// while nobody counted is not counted to its end.
func (m *txnMetadata) resume(id string, split event.Split) {
	m.now = nil
	if split.Counts != nil {
		m.now = m.printer.Counts(id, split.Counts)
	}
}

// task appends what a task makes to the spare batch: records from..to-1 of src,
// or those of a note.
func (m *txnMetadata) task(t *task, src *format.Batch, from int, split event.Split) error {
	switch n := t.note.(type) {
	case *beginNote:
		if n.resumed {
			m.resume(n.id, split)
			return nil
		}
		m.now = m.printer.Counts(n.id, nil)
		return m.printer.Begin(&m.spare, n.id, n.ms)
	case *endNote:
		if m.now == nil {
			return nil
		}
		now := m.now
		m.now = nil
		return m.printer.End(&m.spare, now, n.ms)
	case nil:
		if err := m.spare.Take(src, from, t.end, t.rows.Table.ID, m.now); err != nil {
			return fmt.Errorf("%s: %w", where(t.rows), err)
		}
		if m.now != nil && t.dropped > 0 {
			m.now.Add(t.rows.Table.ID, t.dropped)
		}
		return nil
	default:
		return m.spare.Take(src, from, t.end, schema.ID{}, nil)
	}
}

// counts are those of the open transaction.
func (m *txnMetadata) counts() []event.TableCount {
	if m == nil || m.now == nil {
		return nil
	}
	return append([]event.TableCount{}, m.now.Tables...)
}
