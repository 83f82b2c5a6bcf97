package children

import (
	"context"
	"errors"
	"maps"

	"cdcd/event"
	"cdcd/internal/test/oracle/mutant"
	"cdcd/schema"
)

// A cascade waits for the next view, whose upper bound does not exclude it.
var _ = mutant.Replace(mutant.LookupIgnoresBound, (*viewer).resolve, func(v *viewer, ctx context.Context, limit *event.Position) {
	if v.current != nil && limit != nil {
		limit = &v.current.high
	}
	v.resolve(ctx, limit)
})

var _ = mutant.Replace(mutant.LookupIgnoresBound, (*journal).takeBatch, func(j *journal, v *view, limit *event.Position) *batch {
	b := j.takeBatch(v, limit)
	if b != nil && v != nil && errors.Is(b.err, errNoView) {
		b.err = nil
	}
	return b
})

var _ = mutant.Replace(mutant.LookupIgnoresStream, (*replay).replayEvent, func(r *replay, ctx context.Context, e *rowsEvent, logged []change) error {
	if e.rows != nil && !e.cascades {
		return nil
	}
	return r.replayEvent(ctx, e, logged)
})

var _ = mutant.Replace(mutant.LookupIgnoresVisibility, (*view).contains, func(v *view, t *txn) bool {
	return place{v.high.File, v.high.Offset}.hasReached(t.end)
})

var _ = mutant.Replace(mutant.LookupIgnoresCascades, (*replay).changeChildren, func(r *replay, k *key, parent change) ([]change, error) {
	before := maps.Clone(r.rows[k.child])
	changes, err := r.changeChildren(k, parent)
	r.rows[k.child] = before
	return changes, err
})

var _ = mutant.Replace(mutant.LookupForgetsCascades, (*replay).decode, func(r *replay, e *rowsEvent) ([]change, error) {
	if e.rows == nil {
		return nil, nil
	}
	return r.decode(e)
})

var _ = mutant.Replace(mutant.LookupIgnoresUncaptured, (*Tracer).TracedTable, func(t *Tracer, id schema.ID, op event.Op, cascades bool) *schema.Table {
	traced := t.TracedTable(id, op, cascades)
	if !t.Links()[id].Captured {
		return nil
	}
	return traced
})

var _ = mutant.Replace(mutant.LookupIgnoresPartialImage, (*replay).decode, func(r *replay, e *rowsEvent) ([]change, error) {
	changes, err := r.decode(e)
	if errors.Is(err, errPartial) {
		return nil, nil
	}
	return changes, err
})

var _ = mutant.Replace(mutant.LookupIgnoresViewCollation, (*lookup).selectChildren, func(l *lookup, ctx context.Context, k *key, tuples [][]event.Value) error {
	if err := l.selectChildren(ctx, k, tuples); !errors.Is(err, errCollation) {
		return err
	}
	return nil
})

var _ = mutant.Replace(mutant.LookupIgnoresStreamCollation, (*lookup).checkCollations, func(*lookup, context.Context) error { return nil })
