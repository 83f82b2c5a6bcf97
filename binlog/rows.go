package binlog

import (
	"errors"
	"fmt"
	"math/bits"

	"cdcd/binlog/internal/column"
	"cdcd/binlog/internal/fields"
	"cdcd/event"
)

var (
	errRowLong = errors.New("the rows event has extra bytes after its last row")
	errNull    = errors.New("NULL in the binlog but NOT NULL in the definition stored by cdcd")
)

// rowsHeader is the decoded header of a rows event. Its slices alias the event.
type rowsHeader struct {
	op      event.Op
	table   uint64
	columns int
	before  columnBitmap // columns in the before image (Update and Delete)
	after   columnBitmap // columns in the after image (Create and Update)
	partial bool         // the after images may contain JSON diffs
	images  []byte       // the row images, decompressed
}

// columnBitmap has a bit set for each column that a row image contains.
type columnBitmap struct {
	bitmap []byte
	count  int
}

// rowsEvent holds the properties that a rows event's type code implies.
type rowsEvent struct {
	op         event.Op
	compressed bool // MariaDB, log_bin_compress
	partial    bool // MySQL, binlog_row_value_options=PARTIAL_JSON
}

// rowsEvents maps type codes to their properties. op is zero for types that are not rows
// events. Source: MySQL binlog_event.h, MariaDB log_event.h.
var rowsEvents = [256]rowsEvent{
	typeWriteRowsV1:       {op: event.Create},
	typeUpdateRowsV1:      {op: event.Update},
	typeDeleteRowsV1:      {op: event.Delete},
	typeWriteRows:         {op: event.Create},
	typeUpdateRows:        {op: event.Update},
	typeDeleteRows:        {op: event.Delete},
	typePartialUpdateRows: {op: event.Update, partial: true},
	typeMariaWriteRowsZ1:  {op: event.Create, compressed: true},
	typeMariaUpdateRowsZ1: {op: event.Update, compressed: true},
	typeMariaDeleteRowsZ1: {op: event.Delete, compressed: true},
	typeMariaWriteRowsZ2:  {op: event.Create, compressed: true},
	typeMariaUpdateRowsZ2: {op: event.Update, compressed: true},
	typeMariaDeleteRowsZ2: {op: event.Delete, compressed: true},
}

// parse decodes the fields that precede the row images of a rows event into h, which must be
// zero. For MariaDB's compressed events it also decompresses the images. Source: MySQL
// rows_event.cpp, Rows_event::Rows_event.
func (h *rowsHeader) parse(t eventType, body []byte, postHeaderLen int) (err error) {
	kind := &rowsEvents[t]
	if kind.op == 0 {
		return fmt.Errorf("event type %d is not a rows event", t)
	}
	f := &fields.Reader{Data: body}
	h.op, h.partial, h.table = kind.op, kind.partial, tableNumber(f, postHeaderLen)
	f.Skip(2) // flags
	if postHeaderLen == 10 {
		f.Skip(int(f.U16()) - 2) // extra data; its length includes the 2-byte length field
	}
	h.readColumnBitmaps(f)
	if f.Err != nil {
		return fmt.Errorf("rows event: %w", f.Err)
	}
	h.images = f.Data
	if kind.compressed {
		h.images, err = inflateMaria(f.Data, column.MaxInflated)
	}
	return err
}

// isIncomplete reports whether the images omit columns or may contain JSON diffs.
func (h *rowsHeader) isIncomplete() bool {
	return h.partial || (h.op != event.Create && h.before.count < h.columns) || (h.op != event.Delete && h.after.count < h.columns)
}

// readColumnBitmaps reads the number of columns and which of them the images hold.
func (h *rowsHeader) readColumnBitmaps(f *fields.Reader) {
	n := f.Packed()
	if n == 0 || n > maxColumns {
		f.Err = fields.ErrTruncated
		return
	}
	h.columns = int(n)
	if h.op != event.Create {
		h.before.read(f, h.columns)
	}
	if h.op != event.Delete {
		h.after.read(f, h.columns)
	}
}

func (p *columnBitmap) read(f *fields.Reader, columns int) {
	bitmap, count := f.Bytes((columns+7)/8), 0
	for i, b := range bitmap {
		count += bits.OnesCount8(b << max(0, 8*(i+1)-columns)) // shift out the last byte's unused bits, which may be set
	}
	p.bitmap, p.count = bitmap, count
}
