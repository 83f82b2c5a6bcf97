package binlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/klauspost/compress/zstd"

	"cdcd/binlog/internal/fields"
	"cdcd/internal/archive"
	"cdcd/schema"
)

// rowsFilter drops the table maps, rows events and rows queries of uncaptured tables. It keeps
// every event that it cannot parse, so that the connector reports the error.
type rowsFilter struct {
	capture func(schema.ID) bool
	output  func(archive.Event) error
	format  *formatDescription
	tables  map[uint64]mappedTable

	// query is the group's last rows query, until a kept event needs it. It outlasts its statement,
	// because the reader also applies it to later statements that were logged without one.
	query      archive.Event
	queryEnded bool // the statement of query has ended
	buffer     []byte

	kept          bool // an event of the current statement was kept
	dropFragments bool // the current fragmented rows event is dropped
	scratch       [headerSize + 12]byte
}

// mappedTable caches the decision for a table id. It applies only to the same table map, because
// the server reuses ids.
type mappedTable struct {
	tableMap []byte
	dropped  bool
}

func (f *rowsFilter) setFormat(format *formatDescription) {
	f.format = format
	clear(f.tables)
}

func (f *rowsFilter) resetGroup() { f.query.Data, f.kept, f.dropFragments = nil, false, false }

func (f *rowsFilter) holdQuery(e archive.Event) {
	if len(e.Data) <= maxBorrowedEvent {
		f.buffer = append(f.buffer[:0], e.Data...)
		e.Data = f.buffer
	}
	f.query, f.queryEnded = e, false
}

// releaseQuery outputs the held query, if any, before the event that starts at the given offset.
func (f *rowsFilter) releaseQuery(next uint64) error {
	e := f.query
	if e.Data == nil {
		return nil
	}
	f.query.Data = nil
	if !f.queryEnded {
		return f.output(e)
	}
	if e.Start < next { // later events may have been output, and offsets must not decrease
		e.Start, e.End = next, next
	}
	if err := f.output(e); err != nil {
		return err
	}
	return f.output(f.statementEnd(e))
}

func (f *rowsFilter) keep(e archive.Event) error {
	if err := f.releaseQuery(e.Start); err != nil {
		return err
	}
	f.kept = true
	return f.output(e)
}

func (f *rowsFilter) onTableMap(e archive.Event) error {
	body, postHeader := e.Data[headerSize:], f.format.postHeaderLen(typeTableMap)
	number := tableNumber(&fields.Reader{Data: body}, postHeader)
	table := f.tables[number]
	if !bytes.Equal(table.tableMap, body) {
		_, id, err := tableMapID(body, postHeader)
		table = mappedTable{slices.Clone(body), err == nil && !f.capture(id)}
		f.tables[number] = table
	}
	if table.dropped {
		return nil
	}
	return f.keep(e)
}

// filterRows outputs or drops e, which is a rows event or its first fragment. rows begins with the
// header of the rows event.
func (f *rowsFilter) filterRows(e archive.Event, rows []byte) (dropped bool, err error) {
	body := fields.Reader{Data: rows[headerSize:]}
	number := tableNumber(&body, f.format.postHeaderLen(eventType(rows[4])))
	ends := body.U16()&endsStatement != 0
	switch dropped = body.Err == nil && f.tables[number].dropped; {
	case !dropped:
		err = f.keep(e)
	case ends && f.kept:
		err = f.output(f.statementEnd(e))
	}
	if ends {
		f.kept, f.queryEnded = false, true
		if len(f.tables) >= maxBindings {
			clear(f.tables)
		}
	}
	return dropped, err
}

// onFragment treats all fragments of a rows event like the first. See [reader.onFragment].
func (f *rowsFilter) onFragment(e archive.Event) (err error) {
	const sizeFollows = 1
	body := fields.Reader{Data: e.Data[headerSize:]}
	count, number, flags := body.U32(), body.U32(), body.U8()
	if body.Err == nil && number > 1 && f.dropFragments {
		f.dropFragments = number < count
		return nil
	}
	body.Skip(8)
	if rows := body.Rest(); number == 1 && flags&sizeFollows != 0 && len(rows) >= headerSize && rowsEvents[rows[4]].op != 0 {
		f.dropFragments, err = f.filterRows(e, rows)
		return err
	}
	return f.output(e)
}

// statementEnd returns an empty rows event that ends a statement, with the offsets, time and server
// of e. The reader needs it to clear the statement's tags, and mysqlbinlog to print its rows.
func (f *rowsFilter) statementEnd(e archive.Event) archive.Event {
	t := typeWriteRows
	if f.format.postHeaderLen(t) == 0 {
		t = typeWriteRowsV1
	}
	clear(f.scratch[:])
	copy(f.scratch[:9], e.Data)
	f.scratch[4] = byte(t)
	e.Data = binary.LittleEndian.AppendUint64(f.scratch[:headerSize], noTable|endsStatement<<48)
	if t == typeWriteRows {
		e.Data = append(e.Data, 2, 0) // no extra data
	}
	e.Data = append(e.Data, 1, 1) // one column, because mysqlbinlog rejects none
	return e
}

// payloadReader reads the events of compressed transactions for the filter. Unlike a payloadStream,
// it reuses its decoder, and the memory of events up to maxBorrowedEvent.
type payloadReader struct {
	data    bytes.Reader
	decoder *zstd.Decoder
	in      io.Reader
	buffer  []byte
}

func (p *payloadReader) open(body []byte) error {
	algorithm, data, err := parsePayload(body)
	if err != nil {
		return err
	}
	p.data.Reset(data)
	switch {
	case algorithm == compressionNone:
		p.in = &p.data
		return nil
	case algorithm != compressionZstd:
		return fmt.Errorf("compressed transaction: unknown compression algorithm %d; cdcd supports only zstd, so upgrade cdcd or report a bug", algorithm)
	case p.decoder == nil:
		p.decoder, err = zstd.NewReader(&p.data, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
	default:
		err = p.decoder.Reset(&p.data)
	}
	p.in = p.decoder
	if err != nil {
		return errDamagedPayload
	}
	return nil
}

// next returns the next event, or nil at the end of the transaction.
func (p *payloadReader) next() (raw []byte, err error) {
	p.buffer = slices.Grow(p.buffer[:0], headerSize)[:headerSize]
	if _, err := io.ReadFull(p.in, p.buffer); errors.Is(err, io.EOF) {
		p.data.Reset(nil)
		return nil, nil
	} else if err != nil {
		return nil, errDamagedPayload
	}
	switch size := int(binary.LittleEndian.Uint32(p.buffer[9:])); {
	case size < headerSize || size > maxInnerEvent:
		return nil, errDamagedPayload
	case size > maxBorrowedEvent:
		raw, err = readSized(p.in, p.buffer, size)
	default:
		p.buffer = slices.Grow(p.buffer, size-headerSize)
		raw = p.buffer[:size]
		_, err = io.ReadFull(p.in, raw[headerSize:])
	}
	if err != nil {
		return nil, errDamagedPayload
	}
	return raw, nil
}

func (p *payloadReader) close() {
	if p.decoder != nil {
		p.decoder.Close()
	}
}
