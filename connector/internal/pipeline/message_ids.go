package pipeline

import (
	"cmp"

	"cdcd/connector/internal/messageid"
	"cdcd/event"
	"cdcd/sink/format"
)

// messageIDs holds the row counts from which message ids are derived; see package messageid.
type messageIDs struct {
	messageid.Writer

	txn  string                    // the transaction of rows, or "" before its first change
	rows map[messageid.Scope]int64 // the transaction's rows so far, by table and event.Rows.Output
}

const (
	// unreadableRows stands for the unknown row count of a skipped event. If a later session can
	// read the event, its rows must not get the ids of the rows that follow.
	unreadableRows = 1 << 32
	// maxReusedCounts is the size above which the map of row counts is too slow to clear.
	maxReusedCounts = 64
)

// addMessageIDs adds ids to the records of a numbered chunk that derive from the binlog.
func (p *pipeline) addMessageIDs(c *chunk) {
	for i := range c.tasks {
		t, from := &c.tasks[i], c.taskStart(i)
		if t.first {
			p.ids.txn = ""
		}
		switch {
		case !t.inTransaction():
			for ; from < t.end; from++ {
				c.batch.SetMessageID(from, nil)
			}
		case t.rows != nil:
			p.addRowIDs(c, t, from)
		default:
			p.ids.addMetadataIDs(&c.batch, t, from)
		}
	}
}

func (p *pipeline) addRowIDs(c *chunk, t *task, from int) {
	rows := t.rows
	scope := messageid.NewScope(rows.Table.ID.Database).WithName(rows.Table.ID.Name)
	first := p.ids.countRows(t, scope.WithName(rows.Output))
	scope = scope.WithNumber(rows.Meta.Micros)
	if hasServerOrder(p.State.Position.Flavor, rows) {
		scope = scope.WithName(cmp.Or(rows.Meta.Txn.Foreign, p.Server))
	}
	for i := from; i < t.end; i++ {
		r, output := &c.batch.Records[i], scope
		switch {
		case r.Contract && r.Rejection != 0:
			output = scope.WithName(parseLetter(c, i).Contract)
		case r.Contract:
			output = scope.WithName(r.Topic.Name)
		}
		p.ids.Set(&c.batch, i, p.ids.txn, output, first+int64(r.Row))
	}
}

// countRows adds the rows of t to a counter, and returns the counter's previous value.
func (m *messageIDs) countRows(t *task, counter messageid.Scope) int64 {
	if m.txn == "" {
		m.txn = cmp.Or(t.decided, txnIDOf(t.rows))
		if m.rows == nil || len(m.rows) > maxReusedCounts {
			m.rows = map[messageid.Scope]int64{}
		}
		clear(m.rows)
	}
	first := m.rows[counter]
	m.rows[counter] = first + cmp.Or(int64(t.count), unreadableRows)
	return first
}

// addMetadataIDs adds the ids of BEGIN, END and schema change records. The latter are numbered after
// the database filter, so the scope includes their count and the hash of their key, the database.
func (m *messageIDs) addMetadataIDs(b *format.Batch, t *task, from int) {
	txn, scope := t.metadata.txnID(), t.metadata.scope().WithNumber(int64(t.end-from))
	for i := from; i < t.end; i++ {
		r := &b.Records[i]
		m.Set(b, i, txn, scope.WithNumber(int64(r.Hash)), int64(r.Row))
	}
}

func (n *beginRecord) scope() messageid.Scope { return messageid.NewScope("BEGIN").WithNumber(n.ms) }
func (n *endRecord) scope() messageid.Scope   { return messageid.NewScope("END").WithNumber(n.ms) }
func (n funcRecord) scope() messageid.Scope {
	return messageid.NewScope(n.ddl.Text).WithNumber(n.ddl.Meta.Micros)
}

// hasServerOrder reports whether each server may log r's rows in another order. A MySQL replica
// updates and deletes rows without a key in its own scan order.
func hasServerOrder(flavor event.Flavor, r *event.Rows) bool {
	return flavor == event.MySQL && len(r.Table.Key) == 0 && (r.Op == event.Update || r.Op == event.Delete)
}
