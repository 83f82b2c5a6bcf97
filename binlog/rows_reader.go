package binlog

import (
	"fmt"

	"cdcd/binlog/internal/column"
	"cdcd/event"
	"cdcd/internal/base/largebuf"
)

// rowsReader is the [event.RowReader] of one rows event.
type rowsReader struct {
	plan    *rowsPlan
	txn     *event.Txn // the event's transaction; nil if unknown
	header  rowsHeader
	missing event.Kind // the kind assigned to columns that the image omits
	cursor  column.Cursor
	read    int // number of rows decoded
	err     error
	// block is the pooled memory that holds this reader. It is nil if the memory must not
	// return to the pool.
	block *rowsBlock
}

// Next decodes one row change. See [event.RowReader].
func (r *rowsReader) Next(before, after []event.Value) (bool, error) {
	if r.err != nil {
		return false, r.err
	}
	if r.atEnd() {
		r.cursor.Release(&r.plan.scratch)
		return false, nil
	}
	r.cursor.Borrow(&r.plan.scratch)
	if r.err = r.decodeRow(before, after); r.err != nil {
		r.err = r.classifyError(fmt.Errorf("row %d of the event: %w", r.read+1, r.err))
		r.cursor.Release(&r.plan.scratch)
		return false, r.err
	}
	r.read++
	if len(r.header.images) >= largebuf.Threshold && r.atEnd() {
		r.detach(before, after)
	}
	return true, nil
}

// detach drops the references to a large event after its last row has been decoded.
func (r *rowsReader) detach(before, after []event.Value) {
	h := &r.header
	h.images, h.before.bitmap, h.after.bitmap = nil, nil, nil
	if h.op != event.Create {
		r.cursor.Detach(before)
	}
	if h.op != event.Delete {
		r.cursor.Detach(after)
	}
}

// Again returns an independent reader of the same rows event. It must be called before Next.
func (r *rowsReader) Again() event.RowReader {
	r.block = nil // the copy shares the event's memory, so never recycle it
	clone := *r
	return &clone
}

// EscapeJSON implements [event.Escaper].
func (r *rowsReader) EscapeJSON() {
	// The result of a partial update is never escaped, and exact images must be comparable.
	r.cursor.Escapes = !r.cursor.Exact || !r.header.partial
}

// UseExactValues implements [event.ExactReader].
func (r *rowsReader) UseExactValues() { r.cursor.Exact = true }

// Fork implements [event.ExactReader].
func (r *rowsReader) Fork(spare event.RowReader) event.RowReader {
	fork, ok := spare.(*rowsReader)
	if !ok {
		fork = new(rowsReader)
	}
	*fork = *r
	fork.block, fork.cursor.Workspace = nil, nil
	return fork
}

// atEnd reports whether all images were read. With binlog_row_image=MINIMAL, an INSERT of only
// default values has an empty image, which counts as one row, as it does on a replica.
func (r *rowsReader) atEnd() bool {
	if len(r.cursor.Data) > 0 {
		return false
	}
	return r.read > 0 || r.header.before.count+r.header.after.count > 0
}

func (r *rowsReader) decodeRow(before, after []event.Value) error {
	left := len(r.cursor.Data)
	if err := r.decodeImages(before, after); err != nil {
		return err
	}
	if left > 0 && len(r.cursor.Data) == left {
		return errRowLong
	}
	if r.header.op == event.Update && r.header.after.count < r.header.columns {
		r.fillUnchanged(before, after)
	}
	for _, i := range r.plan.notNull {
		if (r.header.op != event.Create && before[i].Kind == event.Null) || (r.header.op != event.Delete && after[i].Kind == event.Null) {
			return fmt.Errorf("column %s: %w", r.plan.columns[i].Name, errNull)
		}
	}
	return nil
}

// fillUnchanged completes an update's after image: each omitted column gets its value from the
// before image.
func (r *rowsReader) fillUnchanged(before, after []event.Value) {
	for i := range after {
		if !bitAt(r.header.after.bitmap, i) {
			after[i] = before[i]
		}
	}
}

// decodeImages decodes the before image, the after image or both, depending on the operation.
func (r *rowsReader) decodeImages(before, after []event.Value) error {
	columns := r.plan.columns
	if r.header.partial {
		return r.decodePartialUpdate(before, after)
	}
	if r.header.op != event.Create {
		if err := r.decodeImage(columns, &r.header.before, before); err != nil {
			return err
		}
	}
	if r.header.op != event.Delete {
		return r.decodeImage(columns, &r.header.after, after)
	}
	return nil
}

// decodeImage decodes one row image, storing one value per column in the output slice.
func (r *rowsReader) decodeImage(columns []column.Decoder, p *columnBitmap, out []event.Value) error {
	if len(out) != len(columns) {
		return fmt.Errorf("cannot decode row: the output slice has length %d, but the table's column count is %d; this is a bug in cdcd, report it", len(out), len(columns))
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
	return r.skipHidden(p, nulls, bit)
}

// skipHidden skips the hidden columns that MariaDB appends to a row image. The last argument is
// the index of the first such column in the NULL bitmap.
func (r *rowsReader) skipHidden(p *columnBitmap, nulls []byte, bit int) error {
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
