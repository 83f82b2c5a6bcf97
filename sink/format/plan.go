package format

import (
	"fmt"
	"slices"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// Plan encodes the rows of one table version under one configuration.
type Plan interface {
	// Append encodes all rows of r, appends the records to b, and returns the number of rows.
	// One Plan may be used by several goroutines, each with its own Batch. After an error, b's
	// new records are undefined.
	Append(b *Batch, r *event.Rows) (int, error)
}

// plan writes the records of one table version. It is immutable.
type plan struct {
	encoder      *Encoder
	table        *schema.Table
	topic        string // the topic before transforms
	forms        [tableKinds]formSet
	omitted      kindSet         // the kinds without forms
	lazy         *lazyPlan       // adds them; nil if there are none
	keyColumns   []*shape.Column // compared to detect a key change
	valueColumns []*shape.Column // the columns that SkipUnchanged compares
	// unlogged holds the indexes of a MariaDB table's generated columns. An update can change
	// these columns without writing them to the binlog. The field is set only with
	// Config.SkipUnchanged.
	unlogged []int
	// preEscapeJSON is true if JSON columns can be escaped for the JSON converter as the row is
	// decoded; see canPreEscapeJSON.
	preEscapeJSON bool
	after         []afterColumn
	// keptTombstones, if not nil, replaces forms for the tombstone of a rejected delete.
	keptTombstones map[recordKind]*formSet
	// bareTombstone replaces that tombstone if it is rejected too. It lacks the headers that contain
	// the new key or fields of the delete.
	bareTombstone *formSet
}

var _ Plan = (*plan)(nil)

// Append implements [Plan].
func (p *plan) Append(b *Batch, r *event.Rows) (int, error) {
	var w writer
	w.beginEvent(p, b, r)
	if p.preEscapeJSON {
		if e, ok := r.Reader.(event.Escaper); ok {
			e.EscapeJSON()
		}
	}
	b.scratch.largeEvent = r.Size >= largebuf.Threshold
	err := w.writeRows(r)
	if b.scratch.largeEvent {
		b.scratch.endLargeEvent()
	}
	if err != nil {
		err = fmt.Errorf("encode %s: %w", p.table.ID, p.addRowImageHint(err))
	}
	return w.row, err
}

// writer writes the rows of one event.
type writer struct {
	*plan
	*Batch
	*shape.Row // points to Batch.scratch.row

	// op is the operation of the rows event. In a system-versioned table, op is set per row.
	op      event.Op
	row     int
	skipped int  // see [event.Rows.Skipped]
	partial bool // true if the row images may omit columns

	contract *contractPlan // the current contract; nil for the change topic
}

// beginEvent initializes w for a rows event. It sets the fields one by one, because assigning a
// whole struct takes as long as encoding a small row.
func (w *writer) beginEvent(p *plan, b *Batch, r *event.Rows) {
	s := &b.scratch
	s.resize(len(p.table.Columns))
	s.event.Meta, s.event.Time, b.Dropped = &r.Meta, p.encoder.now(s), 0
	w.plan, w.Batch, w.Row = p, b, s.beginEvent(&s.room)
	w.op, w.skipped, w.partial = r.Op, r.Skipped, r.Partial
}

// setImages sets the row images from which the next records are encoded.
func (w *writer) setImages(key, before, after, other []event.Value) {
	images := &w.Images
	images[shape.Key], images[shape.Before], images[shape.After], images[shape.Other] = key, before, after, other
}

// setChange selects the row images for the record's key and for its "before" and "after"
// fields, depending on the operation w.op.
func (w *writer) setChange(before, after []event.Value) {
	switch w.op {
	case event.Delete:
		w.setImages(before, before, nil, nil)
	case event.Update:
		w.setImages(after, before, after, nil)
	case event.Create, event.Read:
		w.setImages(after, nil, after, nil)
	case event.Truncate:
	}
}

func (w *writer) writeRows(r *event.Rows) error {
	skip := slices.Contains(w.encoder.cfg.Skip, w.op)
	before, after := w.scratch.before, w.scratch.after
	switch {
	case w.op == event.Truncate:
		return w.writeTruncate(skip)
	case r.Period != nil:
		return w.writeVersioned(r)
	}
	for w.setChange(before, after); ; w.row++ {
		ok, err := r.Next(before, after)
		if err != nil || !ok {
			return err
		}
		if skip {
			continue
		}
		if err := w.writeChange(before, after); err != nil {
			return err
		}
	}
}

// writeTruncate writes the record for a TRUNCATE. The record has no key, and no tombstone
// follows it. It counts as one row.
// Source: BinlogChangeRecordEmitter.emitTruncateRecord.
func (w *writer) writeTruncate(skip bool) (err error) {
	if !skip {
		err = w.encodeRecord(truncateRecord)
	}
	w.row = 1
	return err
}

// writeChange writes the records of one row change.
// Source: RelationalChangeRecordEmitter.
func (w *writer) writeChange(before, after []event.Value) error {
	switch w.op {
	case event.Create:
		return w.writeRecord(createRecord)
	case event.Update:
		return w.writeUpdate(before, after)
	case event.Delete:
		return w.writeDelete(deleteRecord, tombstoneRecord)
	case event.Read:
		return w.writeRecord(readRecord)
	case event.Truncate:
	}
	return fmt.Errorf("unsupported row operation %q", w.op)
}

func (w *writer) writeUpdate(before, after []event.Value) error {
	if w.encoder.cfg.SkipUnchanged && !w.mayHaveUnloggedChange(after) {
		if same, err := w.columnsEqual(w.valueColumns, before, after); same || err != nil {
			return err
		}
	}
	switch same, err := w.columnsEqual(w.keyColumns, before, after); {
	case err != nil:
		return err
	case !same:
		return w.writeKeyChange(before, after)
	}
	return w.writeRecord(updateRecord)
}

// columnsEqual reports whether two rows are equal in the columns. Like Debezium, it compares the
// converted values.
func (w *writer) columnsEqual(columns []*shape.Column, before, after []event.Value) (bool, error) {
	if sameValues(columns, before, after) {
		return true, nil
	}
	w.Room.Reset()
	for _, c := range columns {
		a, err := c.Value(before, w.Room)
		if err != nil {
			return false, w.deferRowError(err)
		}
		b, err := c.Value(after, w.Room)
		if err != nil {
			return false, w.deferRowError(err)
		}
		if !a.Equal(&b) {
			return false, nil
		}
	}
	return true, nil
}

func sameValues(columns []*shape.Column, a, b []event.Value) bool {
	for _, c := range columns {
		if !a[c.Index].Same(&b[c.Index]) {
			return false
		}
	}
	return true
}

// writeKeyChange writes an update of the key as a delete of the old key and a create of the
// new one. Each has the other key in a header.
func (w *writer) writeKeyChange(before, after []event.Value) error {
	defer w.setChange(before, after)
	w.setImages(before, before, nil, after)
	if err := w.writeDelete(oldKeyDelete, oldKeyTombstone); err != nil {
		return err
	}
	w.setImages(after, nil, after, before)
	return w.writeRecord(newKeyCreate)
}

// writeDelete writes a delete and its tombstone.
func (w *writer) writeDelete(kind, tombstoneKind recordKind) error {
	if w.encoder.deadLetters != nil {
		return w.writeDeleteOrReject(kind, tombstoneKind)
	}
	if err := w.encodeRecord(kind); err != nil || !w.encoder.cfg.Tombstones {
		return err
	}
	return w.writeTombstone(&w.forms[tombstoneKind], tombstoneKind, true)
}

// writeTombstone writes a tombstone. afterDelete is false if its delete was rejected.
func (w *writer) writeTombstone(forms *formSet, kind recordKind, afterDelete bool) error {
	w.Room.Reset()
	tombstone, err := w.selectForm(forms, kind)
	if tombstone == nil || err != nil {
		return err
	}
	var keyOf *Record
	// Without transforms, the tombstone can reuse the encoded key of the delete record.
	if afterDelete && forms.only != nil {
		keyOf = &w.Records[len(w.Records)-1]
	}
	return w.appendRecord(tombstone, w.row, keyOf, false)
}

// writeRecord writes a create, an update or a snapshot row.
func (w *writer) writeRecord(kind recordKind) error {
	if w.encoder.deadLetters == nil {
		return w.encodeRecord(kind)
	}
	_, err := w.writeOrReject(kind)
	return err
}

// encodeRecord writes one record that is not a tombstone.
func (w *writer) encodeRecord(kind recordKind) error {
	if w.omitted.has(kind) {
		if err := w.extendPlan(kind); err != nil {
			return err
		}
	}
	w.Room.Reset()
	if kind != readRecord { // source.row is always 0 for snapshot rows
		w.Number = int64(w.skipped + w.row)
	}
	state, err := w.selectForm(&w.forms[kind], kind)
	if state == nil || err != nil {
		if w.encoder.cfg.Counted { // Debezium counts a change before the transforms run
			w.Dropped++
		}
		return err
	}
	if w.scratch.largeEvent {
		if err := w.reserveRecord(state); err != nil {
			return err
		}
	}
	err = w.appendRecord(state, w.row, nil, w.encoder.cfg.Counted)
	if w.partial && err == nil && w.Images[shape.After] != nil {
		w.markUnavailable(w.Images[shape.After])
	}
	return err
}
