package snapshot

import (
	"context"
	"fmt"

	"cdcd/event"
	"cdcd/internal/problem"
)

// ChangeFilter filters one binlog transaction for one table. It removes the changes that are
// already in the table's snapshot. It decides per key range, because a resumed snapshot reads
// the remaining ranges at a later time.
type ChangeFilter struct {
	Parts []event.Part
	// Views[i] is true if the binlog transaction is visible in the snapshot's i-th consistent
	// read view.
	Views []bool
}

// uniformResult reports which of the snapshot's key ranges already contain the binlog
// transaction. It returns (true, true) for all ranges, (false, true) for none, and (false,
// false) for only some.
func (h ChangeFilter) uniformResult() (held, same bool) {
	for i, p := range h.Parts {
		v := h.partContains(p)
		if i > 0 && v != held {
			return false, false
		}
		held = v
	}
	return held, true
}

// IsMixed reports whether only some of the key ranges contain the transaction.
func (h ChangeFilter) IsMixed() bool {
	_, same := h.uniformResult()
	return !same
}

func (h ChangeFilter) partContains(p event.Part) bool { return p.View >= 0 && h.Views[p.View] }

// Rest returns the changes in r that are not already in the snapshot.
//
// An update may move a row to another key range. If only the new range was read after the
// update, Rest returns a delete of the old row. If only the old range was, Rest returns an
// insert of the new row.
//
// Rest requests a MySQL session only if the server must compare keys.
func (h ChangeFilter) Rest(ctx context.Context, session func(context.Context) (Session, error), r *event.Rows) ([]*event.Rows, error) {
	held, same := h.uniformResult()
	switch {
	case same && held:
		return nil, nil
	case same:
		return []*event.Rows{r}, nil
	}
	k, keyed := newKeyCodec(r.Table)
	if !keyed {
		return nil, fmt.Errorf("table %s no longer has the primary or unique key that was used to split its snapshot into key ranges; take a new snapshot", r.Table.ID)
	}
	s := &rowFilter{held: h, rows: r, keys: k}
	if err := s.loadChanges(); err != nil {
		return nil, err
	}
	var err error
	if s.parts, err = locateKeys(ctx, session, k, h.partBounds(), s.rowKeys); err != nil {
		return nil, err
	}
	return s.remainingRows(), nil
}

// rowFilter applies a [ChangeFilter] to one row event. It removes the changes that are already
// in the snapshot.
type rowFilter struct {
	held ChangeFilter
	rows *event.Rows
	keys keyCodec

	changes []rowChange
	rowKeys []Key // the key of each row image; an update has two
	parts   []int // for each of rowKeys, the index of its key range
}

// rowChange is a copy of one row change. The before image is nil for an insert, and the after
// image for a delete.
type rowChange struct{ before, after []event.Value }

// loadChanges copies the event's rows and their keys.
func (s *rowFilter) loadChanges() error {
	n := len(s.rows.Table.Columns)
	before, after := make([]event.Value, n), make([]event.Value, n)
	for {
		more, err := s.rows.Next(before, after)
		if !more || err != nil {
			return err
		}
		var c rowChange
		if s.rows.Op != event.Create {
			c.before = cloneRow(before)
		}
		if s.rows.Op != event.Delete {
			c.after = cloneRow(after)
		}
		s.changes = append(s.changes, c)
		if err := s.addKeys(c); err != nil {
			return err
		}
	}
}

func (s *rowFilter) addKeys(c rowChange) error {
	for _, row := range [][]event.Value{c.before, s.fullAfterImage(c)} {
		if row == nil {
			continue
		}
		key, err := s.keys.keyOf(row)
		if err != nil {
			return problem.Locatef("table %s: %w", s.rows.Table.ID, err)
		}
		s.rowKeys = append(s.rowKeys, key)
	}
	return nil
}

// fullAfterImage returns the after image, with omitted columns taken from the before image so
// that it contains the key.
func (s *rowFilter) fullAfterImage(c rowChange) []event.Value {
	if c.after == nil || c.before == nil {
		return c.after
	}
	row := make([]event.Value, len(c.after))
	for i, v := range c.after {
		row[i] = v
		if v.Kind == event.Absent {
			row[i] = c.before[i]
		}
	}
	return row
}

func cloneRow(row []event.Value) []event.Value {
	out := make([]event.Value, len(row))
	for i, v := range row {
		out[i] = v
		out[i].Bytes = append([]byte(nil), v.Bytes...)
	}
	return out
}

// partBounds returns the upper bounds of the table's key ranges, except for the last range,
// which is unbounded.
func (h ChangeFilter) partBounds() (keys []Key) {
	for _, p := range h.Parts[:len(h.Parts)-1] {
		keys = append(keys, p.To)
	}
	return keys
}

// remainingRows returns, in order, the changes that the snapshot does not contain.
func (s *rowFilter) remainingRows() (out []*event.Rows) {
	next := 0
	held := func() bool {
		next++
		return s.held.partContains(s.held.Parts[s.parts[next-1]])
	}
	for i, c := range s.changes {
		if c.before != nil && held() {
			c.before = nil
		}
		if c.after != nil && held() {
			c.after = nil
		}
		if c.before != nil || c.after != nil {
			out = s.appendChange(out, c, i)
		}
	}
	return out
}

// appendChange adds c, the rest of change i, to the last of the given row events if it is the next
// row and has the same operation. Otherwise it appends a new event. Each change has an equal share
// of the original event's size.
func (s *rowFilter) appendChange(out []*event.Rows, c rowChange, i int) []*event.Rows {
	number, size := s.rows.Skipped+i, (s.rows.Size+i)/len(s.changes) // adding i distributes the remainder
	op := event.Update
	switch {
	case c.before == nil:
		op = event.Create
	case c.after == nil:
		op = event.Delete
	}
	if n := len(out); n > 0 && out[n-1].Op == op {
		if r := out[n-1].Reader.(*changeReader); out[n-1].Skipped+len(r.remaining) == number {
			r.remaining = append(r.remaining, c)
			out[n-1].Size += size
			return out
		}
	}
	rows := *s.rows
	rows.Op, rows.Skipped, rows.Size, rows.Reader = op, number, size, &changeReader{remaining: []rowChange{c}}
	return append(out, &rows)
}

// changeReader is an [event.RowReader] for decoded rows in memory.
type changeReader struct{ remaining []rowChange }

// Next implements [event.RowReader].
func (c *changeReader) Next(before, after []event.Value) (bool, error) {
	if len(c.remaining) == 0 {
		return false, nil
	}
	copy(before, c.remaining[0].before)
	copy(after, c.remaining[0].after)
	c.remaining = c.remaining[1:]
	return true, nil
}

// Again implements [event.RowReader].
func (c *changeReader) Again() event.RowReader { return &changeReader{remaining: c.remaining} }
