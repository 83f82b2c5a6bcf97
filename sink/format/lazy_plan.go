package format

import (
	"sync"
	"sync/atomic"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// kindSet has a bit for each [recordKind] of a table.
type kindSet uint16

func (s kindSet) has(kind recordKind) bool { return s&(1<<kind) != 0 }

// group returns the kinds of records that one row change produces together with this kind.
func (kind recordKind) group() kindSet {
	if kind >= oldKeyDelete {
		return 1<<oldKeyDelete | 1<<oldKeyTombstone | 1<<newKeyCreate
	}
	if kind.operation() == event.Delete {
		return 1<<deleteRecord | 1<<tombstoneRecord
	}
	return 1 << kind
}

// LazyPlan is like [Encoder.Plan], but saves most of the memory. It compiles only the records of op, and
// shares their parts with other tables. The plan compiles other records when a row first needs them, so
// Append may return their errors.
func (enc *Encoder) LazyPlan(t *schema.Table, op event.Op) (Plan, error) {
	enc.interner.CompareAndSwap(nil, new(shape.Interner))
	first := createRecord
	for first < truncateRecord && first.operation() != op {
		first++
	}
	kinds := first.group()
	if op == event.Delete || op == event.Truncate {
		// These may lack a key or value, whose schema must be registered before that of the next version.
		kinds |= createRecord.group()
	}
	compiled, err := enc.planTable(t, ^kinds)
	p, ok := compiled.(*plan)
	if !ok { // a table with contracts is compiled completely
		return compiled, err
	}
	p.lazy = &lazyPlan{}
	p.lazy.current.Store(p)
	return p.lazy, nil
}

// lazyPlan holds the plan for the kinds of records that a table has produced so far.
type lazyPlan struct {
	mu      sync.Mutex // held while current is replaced
	current atomic.Pointer[plan]
}

// Append implements [Plan].
func (l *lazyPlan) Append(b *Batch, r *event.Rows) (int, error) { return l.current.Load().Append(b, r) }

// extendPlan switches to a plan that includes kind. It compiles the earlier kinds again, so that
// all share their schema text and column encoders.
func (w *writer) extendPlan(kind recordKind) (err error) {
	if w.BeforeCompile != nil {
		w.BeforeCompile()
	}
	l := w.lazy
	l.mu.Lock()
	defer l.mu.Unlock()
	p := l.current.Load()
	if p.omitted.has(kind) {
		if p, err = p.encoder.planChangeTopic(p.table, p.omitted&^kind.group()); err != nil {
			return rowerror.Unmark(err) // no row value was read
		}
		p.lazy = l
		l.current.Store(p)
	}
	w.plan = p
	return nil
}
