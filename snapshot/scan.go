package snapshot

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"cdcd/event"
	"cdcd/internal/base/throttle"
	"cdcd/schema"
)

// NewScan returns a reader of all rows of t for [ChunkReader.Scan]. The table needs no key.
func NewScan(t *schema.Table) (*ChunkReader, error) {
	order, _ := newKeyCodec(t)
	d, err := newDecoder(t, t.Key)
	if err != nil {
		return nil, err
	}
	return &ChunkReader{table: t, order: order, unique: true, decoder: d.withUnrounded(t)}, nil
}

// WithEmptyDocuments returns a copy of i whose exact rows set Num to 1 in a JSON value that MySQL stores
// without any bytes. SELECT returns null for such a value. It requires MySQL 5.7.22, and must follow WithFloats.
func (i *ChunkReader) WithEmptyDocuments() *ChunkReader {
	next, d := *i, i.decoder
	next.decoder = &decoder{columns: d.columns, unrounded: slices.Clone(d.unrounded), scratch: sync.Pool{New: d.scratch.New}}
	for n, c := range d.columns {
		if def := &i.table.Columns[n]; def.Type == schema.TypeJSON && !def.Nullable {
			c.expression, c.decode = "IF(JSON_STORAGE_SIZE("+schema.QuoteName(def.Name)+") = 0, 1, NULL)", markEmptyDocument
			next.decoder.unrounded = append(next.decoder.unrounded, unroundedColumn{c, n})
		}
	}
	return &next
}

func markEmptyDocument(_ *textColumn, _ []byte, _ *[]byte, v *event.Value) error {
	v.Num = 1
	return nil
}

// Ordered reports whether rows are read in key order, so that a query can continue after a row.
func (i *ChunkReader) Ordered() bool { return len(i.order.parts) > 0 }

// ScanBatch is a part of the result of [ChunkReader.Scan].
type ScanBatch struct {
	Len   int            // the number of rows
	Usage throttle.Usage // includes the rows that a lookup omits
	Last  Key            // the key after which the result continues; empty if it is not ordered

	decoder *decoder
	packets []byte
	decoded [2]decodedRows // rounded and exact
}

// Reader returns a new reader of the rows. If exact is set, it does not round floating-point values.
func (b *ScanBatch) Reader(exact bool) event.RowReader {
	packets, rows := &packetReader{decoder: b.decoder, packets: b.packets, exact: exact}, &b.decoded[0]
	if exact && len(b.decoder.unrounded) > 0 {
		rows = &b.decoded[1]
	}
	// A large row would stay in memory twice.
	if len(b.packets) > 2*batchBytes || (len(rows.values) == 0 && !rows.decode(b, exact)) {
		return packets
	}
	return &valueReader{values: rows.values, columns: len(b.decoder.columns)}
}

// Scan reads up to limit rows after the given key with one query. Unlike [ChunkReader.Chunk], it
// holds only one batch in memory, which is valid until visit returns.
func (i *ChunkReader) Scan(ctx context.Context, s Session, after Key, limit int, visit func(*ScanBatch) error) error {
	query, err := i.selectRange(after, nil, limit)
	if err != nil {
		return err
	}
	c := batchScanner{reader: i, visit: visit, after: after, row: make([]event.Value, len(i.table.Columns))}
	if err := i.stream(ctx, s, query, c.addRow); err != nil {
		return redactError(err)
	}
	return c.flush()
}

// batchScanner divides the result of a query into batches.
type batchScanner struct {
	reader  *ChunkReader
	visit   func(*ScanBatch) error
	after   Key
	batch   ScanBatch
	last    []byte // the last packet
	row     []event.Value
	scratch []byte
}

func (c *batchScanner) addRow(packet []byte) error {
	b := &c.batch
	b.Usage.Rows++
	b.Usage.Bytes += len(packet)
	extended, selected := appendPacket(b.packets, packet), true
	c.last = extended[len(b.packets)+packetHeaderSize:]
	if keys := c.reader.keys; keys != nil {
		if err := c.decodeLast(); err != nil {
			return err
		}
		selected = keys.Index(c.row) >= 0
	}
	if selected {
		b.packets = extended
		b.Len++
	}
	if b.Usage.Bytes < batchBytes {
		return nil
	}
	return c.flush()
}

func (c *batchScanner) decodeLast() error {
	return c.reader.decoder.decodeRowAs(c.last, &c.scratch, c.row, true)
}

func (c *batchScanner) flush() error {
	b := &c.batch
	if b.Usage.Rows == 0 {
		return nil
	}
	err := c.decodeLast()
	if err != nil {
		return err
	}
	if b.Last, err = c.reader.order.keyOf(c.row); err != nil {
		return err
	}
	if c.after != nil && slices.Equal(b.Last, c.after) {
		return errRepeatedRow
	}
	b.decoder = c.reader.decoder
	err = c.visit(b)
	*b = ScanBatch{packets: b.packets[:0], decoded: [2]decodedRows{b.decoded[0].emptied(), b.decoded[1].emptied()}}
	return err
}

var errRepeatedRow = fmt.Errorf("%w: a row was returned twice, because the server compares and sorts its key inconsistently", event.ErrDamaged)
