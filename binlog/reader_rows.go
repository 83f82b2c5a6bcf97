package binlog

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog/internal/fields"
	"cdcd/binlog/internal/witness"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// tableBinding links a binlog table id to a table definition and its column decoders. The
// server resends the TABLE_MAP event before every statement, so the binding is cached and
// reused while the event's bytes are unchanged.
type tableBinding struct {
	raw   []byte
	id    schema.ID
	table *schema.Table // nil for an uncaptured table or a sequence, or if err is set
	plan  *rowsPlan
	// period identifies the row start and row end columns of a MariaDB system-versioned table.
	// It is nil for other tables.
	period *event.Period
	err    error // why rows of a captured table cannot be read
	// mayLackImages is set for a table with only generated columns, which MariaDB 11.8 omits from deletes.
	mayLackImages bool
	warned        bool            // warnEmptyImages has logged the table
	updates       *updateComparer // nil unless updates of the table cascade
	traced        *tableBinding   // see bindUncaptured
}

func (r *reader) onTableMap(body []byte) error {
	postHeader := r.format.postHeaderLen(typeTableMap)
	if b := r.tables[tableNumber(&fields.Reader{Data: body}, postHeader)]; b != nil && bytes.Equal(b.raw, body) {
		if b.table != nil {
			r.adoptDefinition(b.id)
		}
		if b.isCurrent(r.cfg.tables) {
			return nil
		}
	}
	number, id, err := tableMapID(body, postHeader)
	if err != nil {
		return err
	}
	b := &tableBinding{raw: retainBytes(body), id: id}
	if r.cfg.capture(id) {
		if err := r.bindTable(b, b.raw); err != nil {
			b.table, b.err = nil, problem.Locatef("table %s: %w", id, err)
		}
		// A mismatch matters only if rows follow. MariaDB can log the table map of a failed statement with
		// the session's next change, even after DDL.
		if _, mismatch := errors.AsType[*SchemaError](b.err); b.err != nil && !mismatch && r.cfg.skipRows == nil {
			return b.err
		}
	}
	r.tables[number] = b
	return nil
}

// maxBindings limits the number of cached tableBinding values. Eviction is safe, because the
// server sends a TABLE_MAP event before each statement's rows, from which the binding is
// rebuilt.
const maxBindings = 4096

// trimBindings empties the table map cache if it is full. It may be called only between
// statements, because a statement logs all its TABLE_MAP events before its first rows.
func (r *reader) trimBindings() {
	if len(r.tables) >= maxBindings {
		clear(r.tables)
	}
}

// isCurrent reports whether b can be reused: it has no error, and the table definition has not
// changed since b was built.
func (b *tableBinding) isCurrent(t Tables) bool {
	return b.err == nil && (b.table == nil || t.Table(b.id) == b.table)
}

func (r *reader) bindTable(b *tableBinding, body []byte) error {
	m, err := parseTableMap(r.cfg.flavor, body, r.format.postHeaderLen(typeTableMap))
	if err != nil {
		return fmt.Errorf("%w: %w", event.ErrDamaged, err)
	}
	r.adoptDefinition(b.id)
	if b.table, err = r.cfg.tables.Resolve(m); err != nil {
		return r.wrapSchemaError(b.id, m, err)
	}
	if b.table.Sequence {
		b.table = nil // sequence updates are not published as row changes
		return nil
	}
	if b.plan, err = compileRows(m, b.table); err != nil {
		return err
	}
	b.plan.exactJSON = r.cfg.exactJSON
	b.plan.mismatch = SchemaError{Table: b.id, Map: m, Before: event.Position{Flavor: r.cfg.flavor, Server: r.cfg.server}}
	b.mayLackImages = !slices.ContainsFunc(b.table.Columns, func(c schema.Column) bool { return !c.Generated })
	if times, ok := b.table.RowTimes(); ok && r.cfg.flavor == event.MariaDB {
		b.period = (*event.Period)(&times)
	}
	return nil
}

// tableMapID reads only the numeric table id and the table name from a TABLE_MAP event.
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

// tableNumber reads the table id: six bytes, or four before MySQL 5.1.4.
func tableNumber(f *fields.Reader, postHeaderLen int) uint64 {
	if postHeaderLen == 6 {
		return f.Uint(4)
	}
	return f.Uint(6)
}

// dummyTable is the table id of an empty rows event that only marks the end of a statement.
// Source: MySQL log_event.cc, Rows_log_event::do_apply_event.
const dummyTable = 0xffffff

// noTable replaces dummyTable in the archive, because no real table can have this id.
const noTable = 1<<48 - 1

func (r *reader) onRows(h *header, start uint64, body []byte) error {
	f, postHeader := fields.Reader{Data: body}, r.format.postHeaderLen(h.Type)
	number, flags := tableNumber(&f, postHeader), f.U16()
	if f.Err != nil {
		return fmt.Errorf("rows event: %w", f.Err)
	}
	var held rawRows
	held.header, held.postHeader, held.start, held.origin, held.body = h, postHeader, start, r.origin, body
	b := r.tables[number]
	if flags&endsStatement != 0 {
		// Clear the sqlcommenter tags. Otherwise the next statement would inherit them if it is
		// logged without its SQL text.
		r.origin.tags = nil
		r.trimBindings()
	}
	if b == nil {
		if number == dummyTable || number == noTable {
			return nil
		}
		return ErrNotInTable
	}
	if r.witness.Errant.IsOpen() {
		r.witness.Errant.AddTable(b.id)
	}
	if b.table != nil {
		r.witness.AddEvent(witness.Captured, h.Timestamp, body)
	} else {
		r.witness.AddEvent(witness.Uncaptured, h.Timestamp, body)
	}
	held.binding = b
	if r.cfg.cascades != nil {
		r.checkCascades(&held, flags)
	}
	switch {
	case b.err != nil:
		return r.skipOrFail(r.txn, held, b.err)
	case b.table == nil:
		if s := r.cfg.survey; s != nil {
			s.recordTable(b.id)
		}
		return nil
	}
	if !r.inTxn && r.xa.current == nil {
		return fmt.Errorf("table %s: rows outside of a transaction; the binlog is corrupt or cdcd has a bug: check this position with mysqlbinlog", b.id)
	}
	if b.mayLackImages && rowsEvents[h.Type].op == event.Delete {
		r.warnEmptyImages(held)
	}
	if r.xa.current != nil {
		return r.xa.addRows(held)
	}
	if r.undone {
		if keep, err := outlivesRollback(b.table); err != nil || !keep {
			return err
		}
	}
	rows, err := held.newItem(r.txn, r.rows)
	if err != nil {
		return r.skipOrFail(r.txn, held, problem.Locatef("table %s: %w", b.id, err))
	}
	r.yieldOrBuffer(rows)
	return nil
}

// warnEmptyImages reports a delete whose rows have no bytes, and cannot be counted. It logs once for each binding.
func (r *reader) warnEmptyImages(e rawRows) {
	var h rowsHeader
	if r.cfg.logger == nil || h.parse(e.header.Type, e.body, e.postHeader) != nil || len(h.images) > 0 {
		return
	}
	r.cfg.marks.Add(mark.Cause{Reason: mark.Skipped, Tables: []schema.ID{e.binding.id}, Recurs: true}, "the binlog omits how many rows were deleted")
	if !e.binding.warned {
		e.binding.warned = true
		r.cfg.logger.Warn("the binlog omits how many rows were deleted from a table with only generated columns",
			zap.Stringer("table", e.binding.id), zap.String("file", r.file), zap.Uint64("offset", e.start))
	}
}

// skipOrFail handles a rows event that cannot be decoded. It returns nil if the Config.LeaveOut
// callback chooses to skip the event. Otherwise it returns err, which stops the stream.
func (r *reader) skipOrFail(txn *event.Txn, e rawRows, err error) error {
	if r.cfg.skipRows == nil {
		return err
	}
	file := r.file
	if txn != nil {
		file = txn.File
	}
	rows := &event.Rows{Table: &schema.Table{ID: e.binding.id}, Op: rowsEvents[e.header.Type].op, Size: len(e.body)}
	setMeta(&rows.Meta, txn, file, e.header, e.start, &origin{})
	if !r.cfg.skipRows(rows, err) {
		return err
	}
	return nil
}

// excludedWatcher is an optional interface of [Tables]. It inspects the changes that Config.Sources
// excludes, which never stop the stream.
type excludedWatcher interface {
	WatchesExcluded(*schema.Table) bool
	// InspectExcluded receives the updates and deletes of a watched table, which are valid only during
	// the call. rows.Reader is nil if the event cannot be decoded.
	InspectExcluded(rows *event.Rows)
}

// onExcludedTableMap binds a watched table without changing its definition.
func (r *reader) onExcludedTableMap(body []byte) {
	w, ok := r.cfg.tables.(excludedWatcher)
	if !ok {
		return
	}
	postHeader := r.format.postHeaderLen(typeTableMap)
	number, id, err := tableMapID(body, postHeader)
	delete(r.watched, number)
	if err != nil || !r.cfg.capture(id) {
		return
	}
	t := r.cfg.tables.Table(id)
	if t == nil || !w.WatchesExcluded(t) {
		return
	}
	b := &tableBinding{id: id, table: t}
	if m, err := parseTableMap(r.cfg.flavor, retainBytes(body), postHeader); err == nil {
		b.plan, _ = compileRows(m, t) // onExcludedRows handles a nil plan
	}
	if r.watched == nil {
		r.watched = map[uint64]*tableBinding{}
	}
	r.watched[number] = b
}

func (r *reader) onExcludedRows(h *header, start uint64, body []byte) {
	postHeader, op := r.format.postHeaderLen(h.Type), rowsEvents[h.Type].op
	b := r.watched[tableNumber(&fields.Reader{Data: body}, postHeader)]
	if b == nil || op == event.Create {
		return
	}
	rows := &event.Rows{Table: b.table, Op: op}
	if b.plan != nil && r.txn != nil {
		raw := rawRows{header: h, postHeader: postHeader, start: start, body: body, binding: b}
		if decoded, err := raw.newItem(r.txn, r.rows); err == nil {
			rows = decoded
		}
	}
	r.cfg.tables.(excludedWatcher).InspectExcluded(rows)
}

// onExcludedFragment reports every watched table, because a fragment does not name its table.
func (r *reader) onExcludedFragment() {
	for _, b := range r.watched {
		r.cfg.tables.(excludedWatcher).InspectExcluded(&event.Rows{Table: b.table, Op: event.Update})
	}
}
