package binlog

import (
	"fmt"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
)

var (
	// ErrUndone means that a transaction ended in ROLLBACK when it was first read, but in
	// COMMIT when it was read again. Config.Undone lists the rolled-back transactions.
	ErrUndone = problem.Kind{Code: "position.undone", Link: problem.BinlogLink, Advice: problem.StartOver("")}.
			New("a transaction that was rolled back when first read is now committed")
	// ErrEngine means that a rolled-back transaction changed a table whose storage engine may
	// or may not be transactional.
	ErrEngine = problem.New("binlog.partial-rollback", "cannot determine whether a rollback undid the table's changes, because its storage engine is unknown")
)

// onRollback handles a transaction that ends in ROLLBACK. The server logs such a transaction if
// it changed non-transactional tables, because those changes persist. If rows of transactional
// tables were already emitted, the Tailer's caller must discard the transaction's items and
// read it again.
func (r *reader) onRollback() error {
	if err := r.checkGroupOpen(); err != nil {
		return err
	}
	if b := r.xa.detachCurrent(); b != nil {
		r.resolveBranch(b, false)
		return nil
	}
	return r.rollbackGroup(r.txn.ID())
}

// rollbackGroup ends the current transaction after a rollback. If rolled-back rows were already
// emitted, it emits an event.Rollback with the given transaction ID. Otherwise it emits the
// changes that persist, followed by an event.Commit.
func (r *reader) rollbackGroup(group string) error {
	r.traceUndo(true)
	if r.undoable {
		r.yield(event.Rollback{Group: group, Position: r.endGroupWithPosition()})
		return nil
	}
	for _, item := range r.savepoints.drain() {
		keep, err := itemOutlivesRollback(item)
		if err != nil {
			return err
		}
		if keep {
			r.yield(item)
		}
	}
	micros := r.txnMicros()
	r.yield(event.Commit{Position: r.endGroupWithPosition(), Micros: micros})
	return nil
}

// abortTruncatedGroup drops a transaction whose end is missing from the binlog. The server
// crashed while writing it and rolled it back.
func (r *reader) abortTruncatedGroup() error {
	r.xa.abortCurrent()
	r.traceUndo(true)
	r.pendingGTID = nil
	switch {
	case r.action == actionReread:
		r.resetGroup()
	case r.inTxn:
		return r.rollbackGroup("")
	default:
		r.endGroup()
	}
	return nil
}

// mayRollBack reports whether a ROLLBACK may undo changes to t. It caches the result for the
// last storage engine.
func (r *reader) mayRollBack(t *schema.Table) bool {
	if t.Engine != r.engine.name {
		persists, _ := outlivesRollback(t) // on error, assume that the engine is transactional
		r.engine = engine{name: t.Engine, nonTransactional: persists}
	}
	return !r.engine.nonTransactional
}

// engine caches whether a storage engine is transactional. The zero value is InnoDB.
type engine struct {
	name             string
	nonTransactional bool // changes persist after a rollback
}

func itemOutlivesRollback(item event.Item) (bool, error) {
	rows, ok := item.(*event.Rows)
	if !ok {
		return true, nil
	}
	return outlivesRollback(rows.Table)
}

// outlivesRollback reports whether changes to t persist after their transaction is rolled back.
func outlivesRollback(t *schema.Table) (bool, error) {
	transactional, known := t.Transactional()
	if !known {
		return false, fmt.Errorf("table %s, engine %s: %w", t.ID, t.Engine, ErrEngine)
	}
	return !transactional, nil
}
