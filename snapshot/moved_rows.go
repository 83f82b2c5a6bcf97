package snapshot

import (
	"errors"
	"slices"

	"cdcd/event"
)

// maxMovedBytes limits the size of a MovedRows.
const maxMovedBytes = 16 << 20

// MovedRows collects the rows of one table whose key or topic a transaction changes without a record for an
// output. Such a row can leave the unread range of a snapshot, so it is published as a snapshot
// row at the end of the transaction.
type MovedRows struct {
	template  event.Rows
	rows      []rowChange    // in binlog order; empty if a later change has replaced the row
	byKey     map[string]int // indexes into rows
	size      int
	unlimited bool  // the rows are those of a single event
	lost      error // why the image of a row that may have moved cannot be published
}

// Add inspects a row event of the transaction.
func (m *MovedRows) Add(r *event.Rows, o Output) error {
	r = o.CopyRows(r)
	keys, keyed := newKeyCodec(r.Table)
	c := classifier{Output: o, rows: r, keys: keys, marker: event.IncrementalRead}
	before, after := make([]event.Value, len(r.Table.Columns)), make([]event.Value, len(r.Table.Columns))
	for keyed && !m.Overflowed() {
		more, err := c.nextChange(before, after)
		if more && err == nil {
			err = m.addChange(&c, before, after)
		}
		switch {
		case errors.Is(err, errSkipped):
			return nil
		case errors.Is(err, errEncode):
			m.lost = err
		case !more || err != nil:
			return err
		}
	}
	return nil
}

func (m *MovedRows) addChange(c *classifier, before, after []event.Value) error {
	mayMove := c.rows.Op == event.Update && (c.keys.differ(before, after) || c.mayChangeRecord(before, after))
	if len(m.rows) == 0 && !mayMove {
		return nil
	}
	op, err := c.rows.Shown(before, after)
	if err != nil {
		return err
	}
	effect, err := c.classifyChange(op, before, after)
	if err != nil || effect == unchanged || op == event.Create {
		return err
	}
	removed, err := m.removeRow(c.keys, before)
	if (effect == moved || (effect == vacated && removed)) && !c.isComplete(after) {
		m.lost = errPartial
		return err
	}
	if err != nil || effect != moved {
		return err
	}
	partial := m.template.Partial || c.rows.Partial
	m.template = *c.newSnapshotRows(nil)
	m.template.Partial = partial
	return m.addRow(c.keys, after)
}

func (m *MovedRows) removeRow(keys keyCodec, row []event.Value) (removed bool, err error) {
	if len(m.rows) == 0 {
		return false, nil
	}
	key, err := keys.keyOf(row)
	i, removed := m.byKey[key.mapKey()]
	if removed {
		m.rows[i] = rowChange{}
	}
	return removed, err
}

func (m *MovedRows) addRow(keys keyCodec, row []event.Value) error {
	key, err := keys.keyOf(row)
	if m.byKey == nil {
		m.byKey = map[string]int{}
	}
	m.byKey[key.mapKey()], m.rows = len(m.rows), append(m.rows, rowChange{after: cloneRow(row)})
	m.size += rowBytes(row)
	return err
}

// rowBytes estimates the memory that a copy of a row needs.
func rowBytes(row []event.Value) int {
	const valueBytes, entryBytes = 40, 150
	size := entryBytes
	for i := range row {
		size += valueBytes + len(row[i].Bytes)
	}
	return size
}

// Overflowed reports whether too many rows have moved, or one whose image cannot be published. The
// table's snapshot must then restart.
func (m *MovedRows) Overflowed() bool {
	return !m.unlimited && (m.lost != nil || m.size > maxMovedBytes)
}

// Rows returns the snapshot rows, or nil if there are none. It ends the use of m.
func (m *MovedRows) Rows() *event.Rows {
	rows := slices.DeleteFunc(m.rows, func(c rowChange) bool { return c.after == nil })
	if len(rows) == 0 {
		return nil
	}
	r := m.template
	r.Size, r.Reader = m.size, &changeReader{remaining: rows}
	return &r
}
