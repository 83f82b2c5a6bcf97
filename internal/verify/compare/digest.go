package compare

import (
	"bytes"
	"context"
	"errors"
	"fmt"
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
const DigestVersion = 1

// Digest summarizes a record. Its hashes are the same in every process.
type Digest struct {
	Key      [16]byte // the hash of the decoded key
	Encoding uint64   // the hash of the key's bytes; 0 for an expected record
	Value    uint64   // the hash of the compared fields; 0 unless Kind is Live
	Kind     Kind
}

// Expected is the decoded record of a row.
type Expected struct {
	key, value []cell
	letter     []byte // the dead letter of a row that cannot be encoded
}

// Clone returns a copy of e that shares no memory with a [Comparer].
func (e Expected) Clone() Expected {
	return Expected{cloneCells(e.key), cloneCells(e.value), bytes.Clone(e.letter)}
}

// Size returns the approximate memory of a clone, in bytes.
func (e Expected) Size() (size int) {
	const cellBytes = 96
	for _, cells := range [...][]cell{e.key, e.value} {
		for i := range cells {
			size += cellBytes + len(cells[i].value.Bytes)
		}
	}
	return size
}

// Comparer digests and compares the rows and records of an output. It is not safe for concurrent use.
type Comparer struct {
	output                                 *Output
	plan                                   format.Plan
	batch                                  format.Batch
	rowKey, rowValue, topicKey, topicValue *reader
	operation                              *reader // nil if no record can be a truncate
	headers, rowHeaders                    []shape.Label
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

// Rows calls visit for each row of r that has a record, with the row's index. r.Op is [event.Read] or
// [event.Create]. A row that the connector cannot encode is [Keyless]. e is valid only during the call.
func (c *Comparer) Rows(ctx context.Context, r *event.Rows, visit func(row int, d Digest, e Expected) error) error {
	resetBatch(&c.batch)
	if _, err := c.plan.Append(&c.batch, r); err != nil {
		return err
	}
	for i := range c.batch.Records {
		d, e, err := c.digestExpected(ctx, i)
		if err != nil {
			return fmt.Errorf("cannot compute the expected record of a row of %s: %w", c.output.Table.ID, err)
		}
		if d.Kind == Deleted { // the whole value is a column that is NULL
			continue
		}
		if err := visit(int(c.batch.Records[i].Row), d, e); err != nil {
			return err
		}
	}
	return nil
}

// resetBatch also releases the memory of large rows.
func resetBatch(b *format.Batch) {
	const maxRetained = 8 << 20
	b.Reset()
	if cap(b.Data) > maxRetained {
		*b = format.Batch{}
	}
}

func (c *Comparer) digestExpected(ctx context.Context, i int) (d Digest, e Expected, err error) {
	r := &c.batch.Records[i]
	if r.Rejection != 0 {
		return Digest{Kind: Keyless}, Expected{letter: c.batch.Value(i)}, nil
	}
	if r.Topic.Name != c.output.Topic {
		return d, e, errRoutedByValue
	}
	headers := c.splitHeaders(r)
	if err := errors.Join(c.rowKey.read(ctx, c.batch.Key(i), headers), c.rowValue.read(ctx, c.batch.Value(i), headers)); err != nil {
		return d, e, err
	}
	if c.rowValue.isNull {
		return Digest{Kind: Deleted}, e, nil
	}
	if len(c.rowValue.cells) == 0 {
		return d, e, errors.New("value.converter omits the columns, so the records cannot be compared with the rows")
	}
	c.rowKey.orderKey()
	return Digest{Key: c.rowKey.hashKey(), Value: c.rowValue.hashValue()}, Expected{key: c.rowKey.cells, value: c.rowValue.cells}, nil
}

// splitHeaders returns the headers of r. It reuses the names of the previous record.
func (c *Comparer) splitHeaders(r *format.Record) []shape.Label {
	n := 0
	for name, value := range r.AllHeaders {
		if n == len(c.rowHeaders) {
			c.rowHeaders = append(c.rowHeaders, shape.Label{})
		}
		h := &c.rowHeaders[n]
		if h.Name != string(name) {
			h.Name = string(name)
		}
		h.Value = value
		n++
	}
	return c.rowHeaders[:n]
}

// Record returns the digest of a record of the topic. An error is a failure of the schema registry.
func (c *Comparer) Record(ctx context.Context, r *topic.Record) (Digest, error) {
	kind, err := c.readRecord(ctx, r)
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
		d.Key, d.Encoding = c.topicKey.hashKey(), xxhash.Sum64(r.Key)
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
		d.Value = ^d.Value // matches no row
	default:
		d.Kind = Revealing
	}
	return d, err
}

// readRecord decodes r into c.topicKey and c.topicValue. The kind is also valid with an error that
// wraps [decode.ErrUndecodable].
func (c *Comparer) readRecord(ctx context.Context, r *topic.Record) (Kind, error) {
	if _, err := c.readKey(ctx, r); err != nil {
		return Keyless, err
	}
	o, key, value := c.output, c.topicKey, c.topicValue
	if !key.isNull && (key.unmatched != 0 || (o.shared && len(key.selection.markers) > 0 && key.matched == 0)) {
		return Foreign, nil
	}
	err := value.read(ctx, r.Value, c.headers)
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
