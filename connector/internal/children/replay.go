package children

import (
	"bytes"
	"cmp"
	"context"
	"slices"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/verify/keyed"
	"cdcd/internal/verify/keyed/rowimage"
	"cdcd/schema"
)

// maxReplayBytes limits the rows that the replays of one view decode or read, as measured by [rowimage.Size].
const maxReplayBytes = keyed.MaxBytes / 2

var (
	errPartial = problem.New("keyed.partial-rows", "a related table has a partial row image")
	errTooMany = problem.New("keyed.too-large", "the cascades and the recent changes of their tables exceed the memory limit")
	errOrder   = problem.New("keyed.needs-comparison", "the result of a cascade depends on the order of two foreign keys")
	errPadding = problem.New("keyed.collation", "a key that ends in a space connects a CHAR with a VARCHAR")
)

// change is the change of one row. before is nil for an insert, and after for a delete. The rows are immutable.
type change struct {
	table         *table
	before, after []event.Value
}

// replay repeats the transactions of a journal, with their cascades, on the rows of a view.
type replay struct {
	*lookup

	// rows has the latest state of each changed row by its key, which is nil if it is deleted.
	rows map[*table]map[string][]event.Value
	// referrers lists the keys of the changed rows that have referred to each value.
	referrers map[*key]map[string][]string

	steps []step // those of the current parent's cascade

	events []*rowsEvent
	logged [][]change // the rows of each event

	cascaded  map[*table][]rowimage.Change // the result
	keptBytes int                          // the size of the changes that were added to the journal
}

// newReplay decodes some transactions. It uses no view, because one that has run a query may block DDL.
func newReplay(l *lookup, txns []*txn) (*replay, error) {
	r := &replay{lookup: l, rows: map[*table]map[string][]event.Value{}, referrers: map[*key]map[string][]string{}, cascaded: map[*table][]rowimage.Change{}}
	for _, t := range txns {
		for _, e := range t.events {
			changes, err := r.decode(e)
			if err != nil {
				return nil, err
			}
			r.events, r.logged = append(r.events, e), append(r.logged, changes)
		}
	}
	return r, nil
}

// run stores the changes of each new cascade in its event, because a later view may not contain them either.
func (r *replay) run(ctx context.Context) error {
	parents := map[*table][]change{}
	for i, e := range r.events {
		if e.cascades {
			parents[e.table] = append(parents[e.table], r.logged[i]...)
		}
	}
	for t, changes := range parents {
		if err := r.prefetch(ctx, t, changes); err != nil {
			return err
		}
	}
	for i, e := range r.events {
		if err := r.replayEvent(ctx, e, r.logged[i]); err != nil {
			return err
		}
	}
	return r.checkCollations(ctx)
}

func (r *replay) decode(e *rowsEvent) (changes []change, _ error) {
	if e.rows == nil {
		return e.changes, nil
	}
	before, after := make([]event.Value, len(e.table.Columns)), make([]event.Value, len(e.table.Columns))
	for reader := e.rows.Reader.Again(); ; {
		if more, err := reader.Next(before, after); !more {
			return changes, err
		}
		c := change{table: e.table}
		if e.rows.Op != event.Create {
			c.before = rowimage.Clone(before)
		}
		if e.rows.Op != event.Delete {
			c.after = rowimage.Clone(after)
		}
		if !rowimage.IsComplete(c.before) || !rowimage.IsComplete(c.after) {
			return nil, errPartial
		}
		if err := r.charge(c.before, c.after); err != nil {
			return nil, err
		}
		changes = append(changes, c)
	}
}

func (r *replay) replayEvent(ctx context.Context, e *rowsEvent, logged []change) error {
	var all []change
	for _, c := range logged {
		if err := r.apply(c); err != nil {
			return err
		}
		if !e.cascades {
			continue
		}
		r.steps = r.steps[:0]
		cascaded, err := r.cascade(ctx, e.table, []change{c})
		if err != nil {
			return err
		}
		all = append(append(all, c), cascaded...)
	}
	if e.cascades {
		e.rows, e.cascades, e.changes = nil, false, all
	}
	for _, c := range all {
		r.keptBytes += rowimage.Size(c.before) + rowimage.Size(c.after)
	}
	return nil
}

// apply records the state of a row after a change.
func (r *replay) apply(c change) error {
	t := c.table
	if len(t.parents) == 0 {
		return nil
	}
	if r.rows[t] == nil {
		r.rows[t] = map[string][]event.Value{}
	}
	if c.before != nil {
		id, err := name(t, c.before, t.Key)
		if err != nil {
			return err
		}
		r.rows[t][id] = nil
	}
	if c.after == nil {
		return nil
	}
	id, err := name(t, c.after, t.Key)
	if err != nil {
		return err
	}
	r.rows[t][id] = c.after
	for _, k := range t.parents {
		value, err := name(t, c.after, k.columns)
		if err != nil {
			return err
		}
		if r.referrers[k] == nil {
			r.referrers[k] = map[string][]string{}
		}
		r.referrers[k][value] = append(r.referrers[k][value], id)
		r.noteStrings(k, c.after, k.columns, false)
	}
	return nil
}

// cascade applies the effects of some changes of a table, which have been applied, and returns them in order.
func (r *replay) cascade(ctx context.Context, parent *table, changes []change) (effects []change, _ error) {
	if err := r.prefetch(ctx, parent, changes); err != nil {
		return nil, err
	}
	for _, k := range parent.children {
		var level []change
		for _, c := range changes {
			changed, err := r.changeChildren(k, c)
			if err != nil {
				return nil, err
			}
			level = append(level, changed...)
		}
		if len(level) == 0 {
			continue
		}
		below, err := r.cascade(ctx, k.child, level)
		if err != nil {
			return nil, err
		}
		effects = append(append(effects, level...), below...)
	}
	return effects, nil
}

// changeChildren applies the direct effects of a parent's change, whose children have been prefetched.
func (r *replay) changeChildren(k *key, parent change) (changes []change, _ error) {
	value, affected, err := k.findAffected(parent)
	if !affected {
		return nil, err
	}
	if !r.visit(step{k, parent.after == nil}) {
		return nil, errOrder
	}
	children, err := r.listChildren(k, value)
	if err != nil {
		return nil, err
	}
	for _, row := range children {
		c := r.changeChild(k, row, parent)
		if err := cmp.Or(r.apply(c), r.charge(c.after)); err != nil {
			return nil, err
		}
		changes, r.cascaded[k.child] = append(changes, c), append(r.cascaded[k.child], rowimage.Change{Before: c.before, After: c.after})
	}
	return changes, nil
}

// step is the use of a key for a parent's delete or update.
type step struct {
	*key

	deleted bool
}

// affectsOtherKeys reports whether the step updates a column that another key of the child has or refers to.
func (s step) affectsOtherKeys() bool {
	if s.deleted && s.onDelete == cascades {
		return false
	}
	updates := func(columns []int) bool {
		return slices.ContainsFunc(columns, func(i int) bool { return slices.Contains(s.columns, i) })
	}
	return slices.ContainsFunc(s.child.parents, func(k *key) bool { return k != s.key && updates(k.columns) }) ||
		slices.ContainsFunc(s.child.children, func(k *key) bool { return updates(k.referenced) })
}

// visit adds a step of the current cascade. It returns false if the result may depend on the order of the
// steps, which InnoDB derives from the parent's indexes and the names of the keys.
func (r *replay) visit(s step) bool {
	if slices.Contains(r.steps, s) {
		return true
	}
	conflicts := slices.ContainsFunc(r.steps, func(other step) bool {
		return other.child == s.child && (s.affectsOtherKeys() || other.affectsOtherKeys())
	})
	r.steps = append(r.steps, s)
	return !conflicts
}

// listChildren returns the rows that refer to a value now: the view's unchanged ones, and the changed ones.
func (r *replay) listChildren(k *key, value string) (children [][]event.Value, _ error) {
	t, changed := k.child, r.rows[k.child]
	for _, row := range r.fetched[k][value] {
		id, err := name(t, row, t.Key)
		if err != nil {
			return nil, err
		}
		if _, isChanged := changed[id]; !isChanged {
			children = append(children, row)
		}
	}
	seen := map[string]bool{}
	for _, id := range r.referrers[k][value] {
		if row := changed[id]; row != nil && !seen[id] {
			if current, _ := rowimage.Name(t.Table, row, k.columns); current == value { // apply has checked the values
				children = append(children, row)
			}
		}
		seen[id] = true
	}
	return children, nil
}

// prefetch reads the view's children of some changes, and their descendants, with one query for each key and level.
func (r *replay) prefetch(ctx context.Context, parent *table, changes []change) error {
	for _, k := range parent.children {
		causes, err := r.fetch(ctx, k, changes)
		if err != nil {
			return err
		}
		var level []change
		for value, cause := range causes {
			for _, row := range r.fetched[k][value] {
				level = append(level, r.changeChild(k, row, cause))
			}
		}
		if len(level) == 0 {
			continue
		}
		if err := r.prefetch(ctx, k.child, level); err != nil {
			return err
		}
	}
	return nil
}

// name returns the [rowimage.Name] of some columns.
func name(t *table, row []event.Value, columns []int) (string, error) {
	if id, known := rowimage.Name(t.Table, row, columns); known {
		return id, nil
	}
	return "", errPartial
}

// findAffected returns the value whose children a parent's change affects.
func (k *key) findAffected(parent change) (value string, affected bool, err error) {
	if k.action(parent.after == nil) == "" || slices.ContainsFunc(k.referenced, func(i int) bool { return parent.before[i].Kind == event.Null }) {
		return "", false, nil
	}
	if k.hasPadding(parent.before) || k.hasPadding(parent.after) {
		return "", false, errPadding
	}
	if value, err = name(k.parent, parent.before, k.referenced); err != nil || parent.after == nil {
		return value, err == nil, err
	}
	next, err := name(k.parent, parent.after, k.referenced)
	return value, err == nil && next != value, err
}

// hasPadding reports whether a parent, which may be nil, has a value that a child would store differently.
func (k *key) hasPadding(parent []event.Value) bool {
	for n, i := range k.referenced {
		if parent != nil && k.child.Columns[k.columns[n]].Type != k.parent.Columns[i].Type && bytes.HasSuffix(parent[i].Bytes, []byte(" ")) {
			return true
		}
	}
	return false
}

// changeChild returns the effect of a parent's change on one of its fetched children. InnoDB never changes a
// stored generated column in a cascade.
func (r *replay) changeChild(k *key, row []event.Value, parent change) change {
	c, action := change{table: k.child, before: row}, k.action(parent.after == nil)
	if action == cascades && parent.after == nil {
		return c
	}
	c.after = slices.Clone(row)
	for _, i := range r.derived[k] {
		c.after[i] = event.Value{}
	}
	for n, i := range k.columns {
		if action == setsNull {
			c.after[i] = event.Value{Kind: event.Null}
		} else {
			c.after[i] = parent.after[k.referenced[n]]
		}
	}
	return c
}

// isString reports whether a column has a collation that decides about equality.
func isString(c *schema.Column) bool {
	return c.Type == schema.TypeChar || c.Type == schema.TypeVarchar
}
