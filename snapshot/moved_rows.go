package snapshot

import (
	"slices"

	"cdcd/event"
)

// maxMovedBytes limits the size of a MovedRows.
const maxMovedBytes = 16 << 20

// MovedRows collects the rows of one table whose key a transaction changes without a record for a
// contract. Such a row can leave the unread range of a snapshot, so it is published as a snapshot
// row at the end of the transaction.
type MovedRows struct {
	template  event.Rows
	rows      []rowChange    // in binlog order; empty if a later change has replaced the row
	byKey     map[string]int // indexes into rows
	size      int
	unlimited bool // the rows are those of a single event
}

// Add inspects a row event of the transaction.
func (m *MovedRows) Add(r *event.Rows, o Output) error {
	r = o.CopyRows(r)
	keys, keyed := newKeyCodec(r.Table)
	before, after := make([]event.Value, len(r.Table.Columns)), make([]event.Value, len(r.Table.Columns))
	for keyed && !m.Overflowed() {
		more, err := r.Next(before, after)
		if !more || err != nil {
			return err
		}
		if len(m.rows) == 0 && (r.Op != event.Update || !keys.differ(before, after)) {
			continue
		}
		op, err := r.Shown(before, after)
		if err != nil {
			return err
		}
		effect := o.classifyChange(keys, op, before, after)
		if effect != unchanged && op != event.Create {
			err = m.removeRow(keys, before)
		}
		if effect == moved && err == nil {
			m.template = event.Rows{Table: r.Table, Op: event.Read, Meta: r.Meta, Partial: r.Partial || m.template.Partial, Output: o.Name, Secondary: true}
			err = m.addRow(keys, after)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (m *MovedRows) removeRow(keys keyCodec, row []event.Value) error {
	key, err := keys.keyOf(row)
	if i, ok := m.byKey[key.mapKey()]; ok {
		m.rows[i] = rowChange{}
	}
	return err
}

func (m *MovedRows) addRow(keys keyCodec, row []event.Value) error {
	const valueBytes, entryBytes = 40, 150
	key, err := keys.keyOf(row)
	if m.byKey == nil {
		m.byKey = map[string]int{}
	}
	m.byKey[key.mapKey()], m.rows = len(m.rows), append(m.rows, rowChange{after: cloneRow(row)})
	m.size += entryBytes
	for i := range row {
		m.size += valueBytes + len(row[i].Bytes)
	}
	return err
}

// Overflowed reports whether too many rows have moved. The table's snapshot must then restart.
func (m *MovedRows) Overflowed() bool { return !m.unlimited && m.size > maxMovedBytes }

// Rows returns the snapshot rows, or nil if there are none. It ends the use of m.
func (m *MovedRows) Rows() *event.Rows {
	rows := slices.DeleteFunc(m.rows, func(c rowChange) bool { return c.after == nil })
	if len(rows) == 0 {
		return nil
	}
	r := m.template
	r.Size, r.Reader, r.Meta.Snapshot = m.size, &changeReader{remaining: rows}, event.IncrementalRead
	return &r
}
