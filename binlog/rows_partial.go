package binlog

import (
	"errors"
	"fmt"
	"slices"

	"cdcd/binlog/internal/column"
	"cdcd/binlog/internal/fields"
	"cdcd/event"
)

// partialJSON is the flag for binlog_row_value_options=PARTIAL_JSON, the only defined option.
// It means that some JSON columns of the after image contain diffs. Source: MySQL rows_event.h,
// enum_binlog_row_value_options.
const partialJSON = 1

var errValueOptions = errors.New("the row was logged with binlog_row_value_options that this version of cdcd does not support")

// compileRawDecoders creates the column decoders for partial JSON updates. They leave JSON in
// MySQL's binary format, so that diffs can be applied to it.
func (p *rowsPlan) compileRawDecoders() {
	p.raw = slices.Clone(p.columns)
	for _, i := range p.json {
		p.raw[i].KeepBinary()
	}
}

// decodePartialUpdate decodes a row of a partial JSON update. The row consists of the before
// image, the value options, a bitmap and the after image. The bitmap marks the JSON columns
// whose after value is a list of diffs.
//
// The diffs are applied to the document in the before image. If the before image lacks that
// document, the column is also absent from the decoded after image.
// Source: MySQL sql/log_event.cc, Rows_log_event::print_verbose_one_row.
func (r *rowsReader) decodePartialUpdate(before, after []event.Value) error {
	if err := r.decodeImage(r.plan.raw, &r.header.before, before); err != nil {
		return err
	}
	differs, err := r.readDiffBitmap()
	if err != nil {
		return err
	}
	if err := r.decodeImage(r.plan.raw, &r.header.after, after); err != nil {
		return err
	}
	for n, i := range r.plan.json {
		err := r.cursor.PrintJSON(&before[i], &after[i], len(differs) > 0 && bitAt(differs, n))
		if err != nil {
			return fmt.Errorf("column %s: %w", r.plan.columns[i].Name, err)
		}
	}
	return nil
}

// readDiffBitmap reads the bitmap that marks which JSON columns contain diffs instead of whole
// documents. It returns nil if the row has no such bitmap.
func (r *rowsReader) readDiffBitmap() ([]byte, error) {
	f := fields.Reader{Data: r.cursor.Data}
	options := f.Packed()
	var bits []byte
	if options == partialJSON {
		bits = f.Bytes((len(r.plan.json) + 7) / 8)
	}
	switch {
	case options > partialJSON:
		return nil, errValueOptions
	case f.Err != nil:
		return nil, column.ErrRowShort
	}
	r.cursor.Data = f.Data
	return bits, nil
}
