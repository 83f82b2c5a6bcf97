package children

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/verify/keyed"
	"cdcd/internal/verify/keyed/rowimage"
	"cdcd/schema"
)

// maxReplayBytes limits the rows that one replay decodes or reads, as measured by [rowimage.Size].
const maxReplayBytes = keyed.MaxBytes / 2

var (
	errPartial  = problem.New("keyed.partial-rows", "a related table has a partial row image")
	errTooMany  = problem.New("keyed.too-large", "the cascades and the recent changes of their tables have too many rows")
	errOverlaps = problem.New("keyed.needs-comparison", "a cascade changes a column that another cascading key shares")
	errPadding  = problem.New("keyed.collation", "a key that ends in a space connects a CHAR with a VARCHAR")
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

	cascaded  map[*table][]rowimage.Change // the result
	keptBytes int                          // the size of the changes that were added to the journal
}

func newReplay(l *lookup) *replay {
	return &replay{lookup: l, rows: map[*table]map[string][]event.Value{}, referrers: map[*key]map[string][]string{}, cascaded: map[*table][]rowimage.Change{}}
}

// run stores the changes of each new cascade in its event, because a later view may not contain them either.
func (r *replay) run(ctx context.Context, txns []*txn) error {
	var events []*rowsEvent
	for _, t := range txns {
		events = append(events, t.events...)
	}
	logged, parents := make([][]change, len(events)), map[*table][]change{}
	for i, e := range events {
		var err error
		if logged[i], err = r.decode(e); err != nil {
			return err
		}
		if e.cascades {
			parents[e.table] = append(parents[e.table], logged[i]...)
		}
	}
	for t, changes := range parents {
		if err := r.prefetch(ctx, t, changes); err != nil {
			return err
		}
	}
	for i, e := range events {
		if err := r.replayEvent(ctx, e, logged[i]); err != nil {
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
	children, err := r.listChildren(k, value)
	if err != nil {
		return nil, err
	}
	for _, row := range children {
		c := k.changeChild(row, parent)
		if c.after != nil && k.overlaps(c) {
			return nil, errOverlaps
		}
		if err := errors.Join(r.apply(c), r.charge(c.after)); err != nil {
			return nil, err
		}
		changes, r.cascaded[k.child] = append(changes, c), append(r.cascaded[k.child], rowimage.Change{Before: c.before, After: c.after})
	}
	return changes, nil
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
				level = append(level, k.changeChild(row, cause))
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

// changeChild returns the effect of a parent's change on one of its children.
func (k *key) changeChild(row []event.Value, parent change) change {
	c, action := change{table: k.child, before: row}, k.action(parent.after == nil)
	if action == cascades && parent.after == nil {
		return c
	}
	c.after = slices.Clone(row)
	for i := range c.after {
		if k.child.Columns[i].Generated {
			c.after[i] = event.Value{}
		}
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

// overlaps reports whether an update changes a column of another key. The result of the cascade then depends
// on the order in which InnoDB applies the keys.
func (k *key) overlaps(c change) bool {
	return slices.ContainsFunc(k.child.parents, func(other *key) bool {
		return other != k && slices.ContainsFunc(other.columns, func(i int) bool { return !c.before[i].Same(&c.after[i]) })
	})
}

// isString reports whether a column has a collation that decides about equality.
func isString(c *schema.Column) bool {
	return c.Type == schema.TypeChar || c.Type == schema.TypeVarchar
}
