package binlog

import (
	"bytes"
	"fmt"

	"cdcd/binlog/internal/fields"
	"cdcd/event"
	"cdcd/schema"
)

// binding is a table number of the stream, resolved: what its rows mean. It is
// kept between statements and checked against the raw table map, since servers
// send the same map again before every statement.
type binding struct {
	raw   []byte
	id    schema.ID
	table *schema.Table // nil when the table is not captured, or a sequence, or err is set
	plan  *rowsPlan
	// period is nil where the table is not system-versioned.
	period *event.Period
	err    error // why rows of a captured table cannot be read
}

func (r *reader) onTableMap(body []byte) error {
	postHeader := r.format.postHeaderLen(typeTableMap)
	if b := r.tables[tableNumber(&fields.Reader{Data: body}, postHeader)]; b != nil && bytes.Equal(b.raw, body) {
		if b.table != nil {
			r.adopt(b.id)
		}
		if b.current(r.cfg.tables) {
			return nil
		}
	}
	number, id, err := tableMapID(body, postHeader)
	if err != nil {
		return err
	}
	b := &binding{raw: retain(body), id: id}
	if r.cfg.capture(id) {
		if err := r.bind(b, b.raw); err != nil {
			b.table, b.err = nil, fmt.Errorf("table %s: %w", id, err)
		}
		if b.err != nil && r.cfg.leaveOut == nil {
			return b.err
		}
	}
	r.tables[number] = b
	return nil
}

// maxBindings bounds what a long-lived stream over many tables keeps. A map
// always precedes its rows, so forgetting costs only a new compilation.
const maxBindings = 4096

// trimBindings empties a full cache. It may be called only between statements: a statement
// logs the maps of all its tables before its first rows.
func (r *reader) trimBindings() {
	if len(r.tables) >= maxBindings {
		clear(r.tables)
	}
}

// current reports whether the tracker still has the version that b decodes.
func (b *binding) current(t Tables) bool {
	return b.err == nil && (b.table == nil || t.Table(b.id) == b.table)
}

func (r *reader) bind(b *binding, body []byte) error {
	m, err := parseTableMap(r.cfg.flavor, body, r.format.postHeaderLen(typeTableMap))
	if err != nil {
		return fmt.Errorf("%w: %w", event.ErrDamaged, err)
	}
	r.adopt(b.id)
	if b.table, err = r.cfg.tables.Resolve(m); err != nil {
		return r.unread(b.id, m, err)
	}
	if b.table.Sequence {
		b.table = nil // what was drawn from it is no change of a table
		return nil
	}
	if b.plan, err = compileRows(m, b.table); err != nil {
		return err
	}
	b.plan.mismatch = UnreadError{Table: b.id, Map: m, Before: event.Position{Flavor: r.cfg.flavor, Server: r.cfg.server}}
	if times, ok := b.table.RowTimes(); ok && r.cfg.flavor == event.MariaDB {
		b.period = (*event.Period)(&times)
	}
	return nil
}

// tableMapID reads the table's number and name only.
func tableMapID(body []byte, postHeaderLen int) (uint64, schema.ID, error) {
	f := fields.Reader{Data: body}
	number := tableNumber(&f, postHeaderLen)
	f.Skip(2)
	db := f.Bytes(int(f.U8()))
	f.Skip(1)
	name := f.Bytes(int(f.U8()))
	if f.Err != nil {
		return 0, schema.ID{}, fmt.Errorf("table map event: %w", f.Err)
	}
	return number, schema.ID{Database: string(db), Name: string(name)}, nil
}

// tableNumber reads the number of the table, which had four bytes before
// MySQL 5.1.4.
func tableNumber(f *fields.Reader, postHeaderLen int) uint64 {
	if postHeaderLen == 6 {
		return f.Uint(4)
	}
	return f.Uint(6)
}

// dummyTable is the number that a rows event without rows carries; it only
// ends a statement. Source: MySQL log_event.cc, Rows_log_event::do_apply_event.
const dummyTable = 0xffffff

func (r *reader) onRows(h *header, start uint64, body []byte) error {
	f, postHeader := fields.Reader{Data: body}, r.format.postHeaderLen(h.Type)
	number, flags := tableNumber(&f, postHeader), f.U16()
	if f.Err != nil {
		return fmt.Errorf("rows event: %w", f.Err)
	}
	var held heldRows
	held.header, held.postHeader, held.start, held.origin, held.body = h, postHeader, start, r.origin, body
	b := r.tables[number]
	if flags&endsStatement != 0 {
		r.origin.tags = nil // a session that logs no statements any more leaves the next one without
		r.trimBindings()
	}
	if b == nil {
		if number == dummyTable {
			return nil
		}
		return ErrNotInTable
	}
	switch held.binding = b; {
	case b.err != nil:
		return r.leaveOut(r.txn, held, b.err)
	case b.table == nil:
		return nil
	}
	if !r.open && r.hold.current == nil {
		return fmt.Errorf("table %s: rows outside of a transaction", b.id)
	}
	if r.hold.current != nil {
		return r.hold.add(held)
	}
	if r.undone {
		if keep, err := outlivesRollback(b.table); err != nil || !keep {
			return err
		}
	}
	rows, err := held.rows(r.txn, r.rows)
	if err != nil {
		return r.leaveOut(r.txn, held, fmt.Errorf("table %s: %w", b.id, err))
	}
	r.emit(rows)
	return nil
}

// leaveOut asks whether rows that cannot be read are left out; if not, err stops
// the stream.
func (r *reader) leaveOut(txn *event.Txn, e heldRows, err error) error {
	if r.cfg.leaveOut == nil {
		return err
	}
	file := r.file
	if txn != nil {
		file = txn.File
	}
	rows := &event.Rows{Table: &schema.Table{ID: e.binding.id}, Op: rowsEvents[e.header.Type].op, Size: len(e.body)}
	setMeta(&rows.Meta, txn, file, e.header, e.start, &origin{})
	if !r.cfg.leaveOut(rows, err) {
		return err
	}
	return nil
}
