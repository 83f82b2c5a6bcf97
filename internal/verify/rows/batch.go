package rows

import (
	"bytes"
	"math"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/snapshot"
)

// Batch holds about 64 KiB of rows, or ends with one larger row. The batch and the results of its
// methods are valid until the function that received it returns.
type Batch struct {
	def     *schema.Table
	scanned *snapshot.ScanBatch

	twoReadings              bool  // many values of some column differ in the stream
	rare                     []int // the columns to check with isRareValue
	uuids, documents, labels []int // the columns that streamReader converts

	row      []event.Value
	keys     []Key
	keyBytes []byte
}

func newBatch(def *schema.Table, binaryJSON bool) Batch {
	b := Batch{def: def, row: make([]event.Value, len(def.Columns))}
	for i := range def.Columns {
		switch c := &def.Columns[i]; {
		case c.Type == schema.TypeUUID:
			b.uuids, b.twoReadings = append(b.uuids, i), true
		case c.Type == schema.TypeJSON && binaryJSON:
			b.documents, b.twoReadings = append(b.documents, i), true
		case slices.ContainsFunc(c.Members, func(label string) bool { return strings.HasSuffix(label, " ") }):
			b.labels, b.twoReadings = append(b.labels, i), true
		case isRounded(c), c.Type == schema.TypeTimestamp && c.Scale > 0:
			b.twoReadings = true
		case c.Type == schema.TypeYear, c.Type == schema.TypeDate, c.Type == schema.TypeDatetime, c.Type == schema.TypeTinyInt && (c.Unsigned || c.Zerofill):
			b.rare = append(b.rare, i)
		}
	}
	return b
}

// isRareValue reports whether package format may convert a YEAR, DATE, DATETIME or TINYINT
// differently in snapshots and in the stream.
func isRareValue(v *event.Value) bool {
	switch v.Kind {
	case event.Year:
		return v.Num == 0
	case event.Date, event.Datetime:
		const gregorianReform = 1582
		return event.UnpackCivil(v.Num).Year <= gregorianReform
	}
	return v.Num > math.MaxInt8
}

// hasRareValue inspects the rows, which costs much less than encoding them twice.
func (b *Batch) hasRareValue() bool {
	defer clear(b.row)
	for r := b.scanned.Reader(false); len(b.rare) > 0; {
		if more, err := r.Next(nil, b.row); !more {
			return err != nil // the caller's reader reports the error
		}
		if slices.ContainsFunc(b.rare, func(i int) bool { return isRareValue(&b.row[i]) }) {
			return true
		}
	}
	return false
}

// isRounded reports whether a plain SELECT rounds the values of a column.
func isRounded(c *schema.Column) bool {
	return c.Type == schema.TypeFloat || c.Type == schema.TypeReal || (c.Type == schema.TypeDouble && c.Scale >= 0)
}

// Len returns the number of rows.
func (b *Batch) Len() int { return b.scanned.Len }

// Snapshot returns the rows as a snapshot delivers them to the change topic.
func (b *Batch) Snapshot() *event.Rows {
	return b.newRows(event.Read, event.ChangeTopicOnly, b.scanned.Reader(false))
}

// Streamed returns the rows as the stream delivers their inserts to the change topic. It returns
// nil if they would be encoded like those of [Batch.Snapshot]. MySQL's JSON is not always exact;
// see [AppendCanonicalJSON].
func (b *Batch) Streamed() *event.Rows {
	if !b.twoReadings && !b.hasRareValue() {
		return nil
	}
	return b.newRows(event.Create, event.ChangeTopicOnly, &streamReader{exact: b.scanned.Reader(true), batch: b})
}

// Contract returns the rows for a contract, which receives the same values from snapshots and
// from the stream.
func (b *Batch) Contract(topic string) *event.Rows {
	return b.newRows(event.Read, topic, b.scanned.Reader(true))
}

func (b *Batch) newRows(op event.Op, output string, r event.RowReader) *event.Rows {
	return &event.Rows{Table: b.def, Op: op, Size: b.scanned.Usage.Bytes, Reader: r, Output: output}
}

// Keys returns the given columns of each row. It overwrites the result of the previous call.
func (b *Batch) Keys(columns []int) ([]Key, error) {
	defer clear(b.row) // the values would keep a large row in memory
	b.keys, b.keyBytes = b.keys[:0], b.keyBytes[:0]
	for r := b.scanned.Reader(true); ; {
		if more, err := r.Next(nil, b.row); err != nil {
			return nil, problem.Locatef("table %s: %w", b.def.ID, err)
		} else if !more {
			return b.keys, nil
		}
		start := len(b.keyBytes)
		for _, i := range columns {
			b.keyBytes = appendKeyValue(b.keyBytes, i, &b.row[i])
		}
		b.keys = append(b.keys, b.keyBytes[start:len(b.keyBytes):len(b.keyBytes)])
	}
}

// streamReader converts exact snapshot values to those of the binlog.
type streamReader struct {
	exact event.RowReader
	batch *Batch
	text  []byte
}

func (r *streamReader) Next(before, after []event.Value) (bool, error) {
	if more, err := r.exact.Next(before, after); !more || err != nil {
		return false, err
	}
	for _, i := range r.batch.uuids {
		after[i].Bytes = bytes.TrimRight(after[i].Bytes, "\x00")
	}
	for _, i := range r.batch.labels {
		if v := &after[i]; v.Kind == event.String { // the stream keeps the spaces that DDL had after a label
			var g guesses
			g.addMembers(&r.batch.def.Columns[i], string(v.Bytes))
			*v = g.candidates[0]
		}
	}
	r.text = r.text[:0]
	for _, i := range r.batch.documents {
		switch v, start := &after[i], len(r.text); {
		case v.Kind != event.JSON:
		case v.Num != 0: // see [snapshot.ChunkReader.WithEmptyDocuments]
			v.Num, v.Bytes = 0, v.Bytes[:0]
		default:
			r.text = AppendCanonicalJSON(largebuf.Grow(r.text, len(v.Bytes)), v.Bytes)
			v.Bytes = r.text[start:]
		}
	}
	return true, nil
}

func (r *streamReader) Again() event.RowReader {
	return &streamReader{exact: r.exact.Again(), batch: r.batch}
}
