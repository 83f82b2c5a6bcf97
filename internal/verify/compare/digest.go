package compare

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cespare/xxhash/v2"

	"cdcd/event"
	"cdcd/internal/verify/decode"
	"cdcd/internal/verify/topic"
	"cdcd/sink/format"
	"cdcd/sink/shape"
)

// Kind is the meaning of a record for its key.
type Kind uint8

// The kinds of records. Live, Deleted, Unreadable and Revealing have a key. Foreign has one if it may
// replace a Revealing record.
const (
	Live       Kind = iota // contains a row
	Deleted                // a delete or a tombstone
	Truncate               // deletes all earlier rows
	Foreign                // belongs to another table
	Unreadable             // [Comparer.Compare] returns the reason
	Keyless                // cannot be assigned to a key
	Revealing              // a delete or a tombstone for which [Comparer.FindHidden] has a result
)

// DigestVersion identifies the digests in work files. Raise it if any row or record gets another [Digest] or
// [Slot], also because the connector converts a value differently. A resumed scan would otherwise accept
// records that are now wrong.
const DigestVersion = 2

// Digest summarizes a record. Its hashes are the same in every process.
type Digest struct {
	Key      Key
	Encoding uint32 // the hash of the key's bytes; 0 for an expected record
	Value    uint64 // the hash of the compared fields; 0 unless Kind is Live
	Kind     Kind
}

// valueMask shortens [Digest.Value] for the work files. A value is compared only with those of its own key, so
// one difference in 10^14 goes unnoticed.
const valueMask = 1<<48 - 1

func hashEncoding(key []byte) uint32 { return uint32(xxhash.Sum64(key)) }

// Form selects what [Digest.Value] summarizes. Only digests of the same form can be compared.
type Form uint8

// The forms.
const (
	// Decoded digests are equal if the fields have the same values.
	Decoded Form = iota
	// Verbatim digests are equal if the fields have the same bytes and types, so the Decoded ones are equal too.
	// They take a fraction of the time.
	Verbatim
)

// Expected is the decoded record of a row.
type Expected struct{ key, value []cell }

// Arena holds the memory of [Expected] records. The zero value is ready for use.
type Arena struct {
	cells []cell
	data  []byte
}

// Reset invalidates the records. It releases the memory of large rows.
func (a *Arena) Reset() {
	clear(a.cells) // they may refer to an earlier, smaller buffer
	a.cells, a.data = a.cells[:0], a.data[:0]
	if cap(a.data) > maxRetained {
		a.data = nil
	}
}

func (a *Arena) copyCells(cells []cell) []cell {
	a.cells = append(a.cells, cells...)
	cells = slices.Clip(a.cells[len(a.cells)-len(cells):])
	for i := range cells {
		if v := &cells[i].value; v.Bytes != nil {
			a.data = append(a.data, v.Bytes...)
			v.Bytes = slices.Clip(a.data[len(a.data)-len(v.Bytes):])
		}
	}
	return cells
}

// Comparer digests and compares the rows and records of an output. It is not safe for concurrent use.
type Comparer struct {
	output                                 *Output
	plan                                   format.Plan
	batch                                  format.Batch
	row                                    int // the record of batch that Rows is visiting
	rowKey, rowValue, topicKey, topicValue *reader
	operation                              *reader // nil if no record can be a truncate
	headers, rowHeaders                    []shape.Label
	lastRow                                format.Record // has only a copy of the headers
	knownKeys                              []knownKey    // by record
	versions                               func() []version
	snapshotConversions                    func() map[int][]*shape.Column

	hiding *hiding
	whole  *decode.Decoder // reads hiding.structs
	edited time.Time       // see SetEditTime

	placeholders Outcome // see ExpectPlaceholders
}

// NewComparer returns a Comparer for an output that is not refused.
func (o *Output) NewComparer() (*Comparer, error) {
	plan, err := o.encoder.Plan(o.Table)
	if err != nil {
		return nil, err
	}
	key, value := o.current.key, o.current.value
	c := &Comparer{
		output: o, plan: plan, placeholders: Different, versions: sync.OnceValue(o.olderVersions), snapshotConversions: sync.OnceValue(o.listSnapshotConversions),
		rowKey: newReader(o.keys, decode.Expected, key), rowValue: newReader(o.values, decode.Expected, value),
		topicKey: newReader(o.keys, decode.Topic, key), topicValue: newReader(o.values, decode.Topic, value),
	}
	c.topicValue.explainFormer = c.explainFormer
	if c.hiding, err = o.describeHiding(); err != nil {
		return nil, err
	}
	c.whole = o.values.NewDecoder(decode.Topic, value.schema, c.hiding.structs...)
	if s := &o.current.truncate; len(s.markers) > 0 {
		c.operation = newReader(o.values, decode.Topic, s)
	}
	return c, nil
}

// Rows calls visit for each row of r that has a record, with the row's index and its [Verbatim] digest. r.Op is
// [event.Read] or [event.Create]. A row that the connector cannot encode is [Keyless].
func (c *Comparer) Rows(ctx context.Context, r *event.Rows, visit func(row int, d Digest) error) error {
	resetBatch(&c.batch)
	if _, err := c.plan.Append(&c.batch, r); err != nil {
		return err
	}
	for c.row = range c.batch.Records {
		d, err := c.digestExpected(ctx)
		if err != nil {
			return c.wrapRowError(err)
		}
		if d.Kind == Deleted { // the whole value is a column that is NULL
			continue
		}
		if err := visit(int(c.batch.Records[c.row].Row), d); err != nil {
			return err
		}
	}
	return nil
}

// DecodeRow returns the record of the [Live] row that [Comparer.Rows] is visiting, in the memory of a.
func (c *Comparer) DecodeRow(ctx context.Context, a *Arena) (Expected, error) {
	headers := c.splitHeaders(&c.batch.Records[c.row])
	if err := cmp.Or(c.readRowKey(ctx, headers), c.rowValue.read(ctx, c.batch.Value(c.row), headers)); err != nil {
		return Expected{}, c.wrapRowError(err)
	}
	return Expected{a.copyCells(c.rowKey.cells), a.copyCells(c.rowValue.cells)}, nil
}

// Value returns the [Decoded] form of the [Digest.Value] of e.
func (c *Comparer) Value(e Expected) uint64 { return c.rowValue.hashCells(0, e.value) }

func (c *Comparer) wrapRowError(err error) error {
	return fmt.Errorf("cannot compute the expected record of a row of %s: %w", c.output.Table.ID, err)
}

// maxRetained limits the buffers that are reused.
const maxRetained = 8 << 20

// resetBatch also releases the memory of large rows.
func resetBatch(b *format.Batch) {
	b.Reset()
	if cap(b.Data) > maxRetained {
		*b = format.Batch{}
	}
}

func (c *Comparer) digestExpected(ctx context.Context) (d Digest, err error) {
	r := &c.batch.Records[c.row]
	if r.Rejection != 0 {
		return Digest{Kind: Keyless}, nil
	}
	if r.Topic.Name != c.output.Topic {
		return d, errRoutedByValue
	}
	headers := c.splitHeaders(r)
	if d.Key, err = c.hashRowKey(ctx, headers); err != nil {
		return d, err
	}
	if err := c.rowValue.readAs(ctx, Verbatim, c.batch.Value(c.row), headers); err != nil {
		return d, err
	}
	if c.rowValue.isNull {
		return Digest{Kind: Deleted}, nil
	}
	if len(c.rowValue.cells)+c.rowValue.hashed.Members == 0 {
		return d, errors.New("value.converter omits the columns, so the records cannot be compared with the rows")
	}
	d.Value = c.rowValue.hashValue()
	return d, nil
}

// knownKey is the result of hashRowKey for the bytes with a hash.
type knownKey struct {
	encoding uint64
	key      Key
}

// hashRowKey reuses the result for the same record of the previous batch, which is often another reading of its row.
func (c *Comparer) hashRowKey(ctx context.Context, headers []shape.Label) (Key, error) {
	for len(c.knownKeys) <= c.row {
		c.knownKeys = append(c.knownKeys, knownKey{})
	}
	known := &c.knownKeys[c.row]
	if encoding := xxhash.Sum64(c.batch.Key(c.row)); encoding != known.encoding {
		if err := c.readRowKey(ctx, headers); err != nil {
			return Key{}, err
		}
		*known = knownKey{encoding, c.rowKey.hashKey()}
	}
	return known.key, nil
}

func (c *Comparer) readRowKey(ctx context.Context, headers []shape.Label) error {
	err := c.rowKey.read(ctx, c.batch.Key(c.row), headers)
	c.rowKey.orderKey()
	return err
}

// splitHeaders returns the headers of r, which are usually those of the previous record.
func (c *Comparer) splitHeaders(r *format.Record) []shape.Label {
	if !bytes.Equal(r.Headers, c.lastRow.Headers) {
		c.lastRow.Headers, c.rowHeaders = append(c.lastRow.Headers[:0], r.Headers...), c.rowHeaders[:0]
		for name, value := range c.lastRow.AllHeaders {
			c.rowHeaders = slices.Grow(c.rowHeaders, 1)[:len(c.rowHeaders)+1]
			h := &c.rowHeaders[len(c.rowHeaders)-1]
			if h.Name != string(name) { // otherwise it reuses the previous name
				h.Name = string(name)
			}
			h.Value = value
		}
	}
	return c.rowHeaders
}

// Record returns the digest of a record of the topic. An error is a failure of the schema registry.
func (c *Comparer) Record(ctx context.Context, r *topic.Record, form Form) (Digest, error) {
	kind, err := c.readRecord(ctx, r, form)
	if kind != Live && c.topicValue.hashed.Members > 0 { // no row confirms that the bytes are valid
		kind, err = c.readRecord(ctx, r, Decoded)
	}
	if err != nil && !errors.Is(err, decode.ErrUndecodable) {
		return Digest{}, err
	}
	d := Digest{Kind: kind}
	mayReplace := kind == Foreign && !c.topicKey.isNull && c.topicKey.unmatched == 0 && (len(c.hiding.names) > 0 || !c.edited.IsZero())
	if mayReplace && r.Value == nil { // a tombstone has the headers of its delete, which must then be repeated
		hidden, err := c.findHidden(ctx, r, false)
		if err != nil || hidden.Outcome != Equal {
			return d, err
		}
	}
	if kind == Live || kind == Deleted || kind == Unreadable || mayReplace {
		d.Key, d.Encoding = c.topicKey.hashKey(), hashEncoding(r.Key)
	}
	if kind == Live {
		d.Value = c.topicValue.hashValue()
	} else if kind != Deleted {
		return d, nil
	}
	hidden, err := c.findHidden(ctx, r, kind == Live)
	switch {
	case hidden.Outcome == Equal:
	case kind == Live:
		d.Value ^= valueMask // matches no row
	default:
		d.Kind = Revealing
	}
	return d, err
}

// readRecord decodes r into c.topicKey and c.topicValue. The kind is also valid with an error that
// wraps [decode.ErrUndecodable].
func (c *Comparer) readRecord(ctx context.Context, r *topic.Record, form Form) (Kind, error) {
	if _, err := c.readKey(ctx, r); err != nil {
		return Keyless, err
	}
	o, key, value := c.output, c.topicKey, c.topicValue
	if !key.isNull && (key.unmatched != 0 || (o.shared && len(key.selection.markers) > 0 && key.matched == 0)) {
		return Foreign, nil
	}
	err := value.readAs(ctx, form, r.Value, c.headers)
	readable, unattributed := err == nil && r.Unresolved == "", o.shared && value.matched&ownTable == 0
	switch {
	case value.unmatched&ownTable != 0:
		return Foreign, nil
	case key.isNull && r.Value != nil && !unattributed && c.isTruncate(ctx, r):
		if c.operation.unmatched&ownTable != 0 {
			return Foreign, nil
		}
		return Truncate, nil
	case key.isNull:
		return Keyless, err
	case !readable:
		return Unreadable, err
	case o.sharesKeys && r.Value == nil:
		return Foreign, nil // the preceding delete names the table
	case o.sharesKeys && unattributed:
		return Unreadable, nil
	case value.isNull || value.matched&deleted != 0:
		return Deleted, nil
	case !value.hasKnownField():
		return Unreadable, nil
	}
	return Live, nil
}

// isTruncate reports whether the last record, which has no key, is a truncate. A CloudEvent may lack
// the operation.
func (c *Comparer) isTruncate(ctx context.Context, r *topic.Record) bool {
	op := c.operation
	return op != nil && op.read(ctx, r.Value, c.headers) == nil && (op.matched&truncated != 0 || (op.unmatched&truncated == 0 && c.topicValue.isNull))
}
