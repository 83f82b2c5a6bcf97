package binlog

import (
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// cascadeTracer is an optional extension of [Cascades] that finds the rows of a cascade. It follows the
// changes of parents and children, even if they are not captured. It does not get those of excluded sources.
type cascadeTracer interface { //nolint:interfacebloat // one method for each step of a transaction
	// TracedTable returns the definition of a table if AddRows needs an event, and otherwise nil. cascades is
	// false if the event cannot have cascaded without row events.
	TracedTable(id schema.ID, op event.Op, cascades bool) *schema.Table
	// AddRows adds an event to the open transaction. rows is nil if the change is unknown.
	AddRows(id schema.ID, rows *event.Rows, cascades bool)
	// ClaimTraced marks the outputs whose rows the tracer will find, and returns c with the others.
	ClaimTraced(c mark.Cause, text string, txn *event.Txn) mark.Cause
	// UndoRows reports the rollback of the open transaction, or of a part of it.
	UndoRows(all bool)
	// PrepareBranch sets the open transaction aside, and ResumeBranch opens it again for its commit or rollback.
	PrepareBranch(xid string)
	ResumeBranch(xid string)
	// EndTransaction follows every transaction. end is zero while the archive is read. txn may be nil.
	EndTransaction(txn *event.Txn, end event.Position)
	Heartbeat(beat event.Heartbeat)
}

// traceRows passes a copy of an event to the tracer.
func (r *reader) traceRows(e *rawRows, op event.Op, cascades bool) {
	id := e.binding.id
	t := r.cfg.tracer.TracedTable(id, op, cascades)
	if t == nil {
		return
	}
	traced := *e
	traced.origin = origin{}
	if e.binding.table == nil {
		traced.binding = r.bindUncaptured(e.binding, t)
	}
	var rows *event.Rows
	if traced.binding.plan != nil {
		rows, _ = traced.newItem(r.txn, &r.tracedRows) // the tracer handles nil
	}
	r.cfg.tracer.AddRows(id, rows, cascades)
}

// bindUncaptured returns a binding with the given definition. It has no plan if that does not match.
func (r *reader) bindUncaptured(b *tableBinding, t *schema.Table) *tableBinding {
	if b.traced == nil || b.traced.table != t {
		b.traced = &tableBinding{id: b.id, table: t}
		if m, err := parseTableMap(r.cfg.flavor, b.raw, r.format.postHeaderLen(typeTableMap)); err == nil {
			b.traced.plan, _ = compileRows(m, t)
		}
	}
	return b.traced
}

func (r *reader) traceUndo(all bool) {
	if r.cfg.tracer != nil {
		r.cfg.tracer.UndoRows(all)
	}
}

// traceEnd is called with the position after txn.
func (r *reader) traceEnd(txn *event.Txn, end *event.Position) {
	switch {
	case r.cfg.tracer == nil:
	case r.replay != nil: // the archive lacks uncaptured tables
		r.cfg.tracer.EndTransaction(txn, event.Position{})
	default:
		r.cfg.tracer.EndTransaction(txn, *end)
	}
}
