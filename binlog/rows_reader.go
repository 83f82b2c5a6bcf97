package binlog

import (
	"fmt"

	"cdcd/binlog/internal/column"
	"cdcd/event"
)

// rowsReader is the [event.RowReader] of one rows event.
type rowsReader struct {
	plan    *rowsPlan
	txn     *event.Txn // nil if it is not known
	header  rowsHeader
	missing event.Kind // of a column that the image leaves out
	cursor  column.Cursor
	read    int // rows so far
	err     error
	block   *rowsBlock // that it lies in; nil where that is not to be used again
}

// Next decodes one row change. See [event.RowReader].
func (r *rowsReader) Next(before, after []event.Value) (bool, error) {
	if r.err != nil {
		return false, r.err
	}
	if r.ended() {
		r.cursor.Release(&r.plan.scratch)
		return false, nil
	}
	r.cursor.Borrow(&r.plan.scratch)
	if r.err = r.row(before, after); r.err != nil {
		r.err = r.classify(fmt.Errorf("row %d of the event: %w", r.read+1, r.err))
		r.cursor.Release(&r.plan.scratch)
		return false, r.err
	}
	r.read++
	return true, nil
}

// Again returns a reader of the same event. See [event.RowReader].
func (r *rowsReader) Again() event.RowReader {
	r.block = nil // two read its bytes now
	again := *r
	return &again
}

// EscapeJSON implements [event.Escaper].
func (r *rowsReader) EscapeJSON() { r.cursor.Escapes = true }

// ended reports whether all images were read. An INSERT of defaults only has
// an image of no bytes under binlog_row_image=MINIMAL; like a replica, read it
// as one row.
func (r *rowsReader) ended() bool {
	if len(r.cursor.Data) > 0 {
		return false
	}
	return r.read > 0 || r.header.before.count+r.header.after.count > 0
}

func (r *rowsReader) row(before, after []event.Value) error {
	left := len(r.cursor.Data)
	if err := r.images(before, after); err != nil {
		return err
	}
	if left > 0 && len(r.cursor.Data) == left {
		return errRowLong
	}
	if r.header.op == event.Update && r.header.after.count < r.header.columns {
		r.unchanged(before, after)
	}
	return nil
}

// unchanged completes the after image of an update, which leaves out what it
// did not change.
func (r *rowsReader) unchanged(before, after []event.Value) {
	for i := range after {
		if !bitAt(r.header.after.bitmap, i) {
			after[i] = before[i]
		}
	}
}

// images decodes the images that the operation has.
func (r *rowsReader) images(before, after []event.Value) error {
	columns := r.plan.columns
	if r.header.partial {
		return r.partial(before, after)
	}
	if r.header.op != event.Create {
		if err := r.image(columns, &r.header.before, before); err != nil {
			return err
		}
	}
	if r.header.op != event.Delete {
		return r.image(columns, &r.header.after, after)
	}
	return nil
}

// image decodes one row image into out.
func (r *rowsReader) image(columns []column.Decoder, p *presence, out []event.Value) error {
	if len(out) != len(columns) {
		return fmt.Errorf("%d values to fill for %d columns", len(out), len(columns))
	}
	nulls, ok := r.cursor.Take((p.count + 7) / 8)
	if !ok {
		return column.ErrRowShort
	}
	if p.count == len(columns) && r.plan.hidden == 0 {
		return r.cursor.FullImage(columns, nulls, out)
	}
	bit := 0
	for i := range columns {
		if !bitAt(p.bitmap, i) {
			out[i] = event.Value{Kind: r.missing}
			continue
		}
		null := bitAt(nulls, bit)
		bit++
		if null {
			out[i] = event.Value{Kind: event.Null}
			continue
		}
		c := &columns[i]
		if err := c.Decode(c, &r.cursor, &out[i]); err != nil {
			return fmt.Errorf("column %s: %w", c.Name, err)
		}
	}
	return r.passHidden(p, nulls, bit)
}

// passHidden passes over the hidden columns of an image, whose NULL bits begin at bit.
func (r *rowsReader) passHidden(p *presence, nulls []byte, bit int) error {
	for i := len(r.plan.columns); i < r.header.columns; i++ {
		if !bitAt(p.bitmap, i) {
			continue
		}
		null := bitAt(nulls, bit)
		bit++
		if null {
			continue
		}
		if _, ok := r.cursor.Take(8); !ok {
			return column.ErrRowShort
		}
	}
	return nil
}
