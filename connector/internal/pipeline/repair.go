package pipeline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// These timeouts limit the pause of the stream if only the repaired topic is unavailable.
const (
	repairCheckTimeout = 5 * time.Second // fails the keys
	repairWriteTimeout = time.Minute     // ends the session
)

// RepairError is an error that ends the pipeline while it writes a repair.
type RepairError struct{ Err error }

func (e RepairError) Error() string { return fmt.Sprint("write a repair: ", e.Err) }

func (e RepairError) Unwrap() error { return e.Err }

// Repair holds the current state of some keys of one topic. Its records belong to no source
// transaction. A key that cannot be written does not stop the pipeline.
type Repair struct {
	Topic string
	Table *schema.Table
	// RowPlan and DeletePlan are called for each key, so they should cache their results.
	RowPlan, DeletePlan func() (format.Plan, error)
	// DeleteOnly is [repair.Request.DeleteOnly].
	DeleteOnly bool
	// AppendTombstone, if set, replaces a delete that does not reach the topic.
	AppendTombstone func(*format.Batch) error
	// FlushState waits until the last committed state survives a crash.
	FlushState func(context.Context) error
	// Response is complete when [Barrier.Done] is closed.
	// The keys that Response.Retry lists, in ascending order, are not written.
	Response repair.Response

	chunk chunk
	keys  []encodedKey
}

// encodedKey is the result of [Repair.Add].
type encodedKey struct {
	from, to int  // the range of its records
	counter  *int // the field of the response that counts its outcome
	err      error
}

// RepairKey is the state of one key.
type RepairKey struct {
	Rows   []*event.Rows  // snapshot rows; nil if the key is absent
	Record *repair.Record // the record to overwrite or delete; may be nil
	// Deletes holds the delete for Record with different before images, because a transform may reject
	// or drop some. The first one that reaches the topic is written. Without any, Record remains.
	Deletes []*event.Rows
}

// Add encodes the next key. It may wait for a schema registry, so it must not run on the source's
// goroutine.
func (r *Repair) Add(k RepairKey) {
	b := &r.chunk.batch
	e := encodedKey{from: len(b.Records)}
	if panicked := panics.Catch(func() { e.counter, e.err = r.encodeKey(b, k) }); panicked != nil {
		e.err = panicked
	}
	e.to = len(b.Records)
	r.keys = append(r.keys, e)
}

// Size returns the bytes of the encoded records.
func (r *Repair) Size() int { return len(r.chunk.batch.Data) }

// writeRepair commits the records of r at the current position. The queue must be empty, because it
// uses the sink and the fields of orderLoop.
func (p *pipeline) writeRepair(ctx context.Context, r *Repair) error {
	ctx, cancel := context.WithTimeout(ctx, repairWriteTimeout)
	defer cancel()
	p.selectRepairRecords(ctx, r)
	c := &r.chunk
	if len(c.batch.Records) == 0 {
		return nil
	}
	if p.OnPlan != nil {
		p.OnPlan(r.Table)
	}
	p.copyCounters(&p.committed)
	if !p.Atomic && p.Revisions.Stream != "" { // store the revisions before they are used; see [revisions]
		if err := p.recommit(ctx); err != nil {
			return err
		}
		if err := r.FlushState(ctx); err != nil {
			return err
		}
	}
	p.Metrics.Encoded(&c.batch)
	if err := p.Sink.Append(ctx, &c.batch); err != nil {
		return err
	}
	return p.recommit(ctx)
}

func (p *pipeline) recommit(ctx context.Context) error {
	if err := p.syncMarks(ctx); err != nil {
		return err
	}
	if err := p.Sink.Commit(ctx, p.committed); err != nil {
		return err
	}
	return p.Sink.Flush(ctx)
}

// selectRepairRecords keeps all records of a key or none, and counts the outcomes.
func (p *pipeline) selectRepairRecords(ctx context.Context, r *Repair) {
	ctx, cancel := context.WithTimeout(ctx, repairCheckTimeout)
	defer cancel()
	b := &r.chunk.batch
	encoded := b.Records
	b.Records = nil
	rejected := p.checkRepairTopic(ctx, r)
	for n, k := range r.keys {
		if _, skipped := slices.BinarySearch(r.Response.Retry, n); skipped {
			continue
		}
		from := len(b.Records)
		if k.to > k.from {
			k.err = cmp.Or(k.err, rejected)
		}
		if k.err == nil {
			b.Records = append(b.Records, encoded[k.from:k.to]...)
			p.revisions.identifyRepair(b, from)
		}
		for i := from; i < len(b.Records) && k.err == nil; i++ {
			k.err = p.checkRepairRecord(ctx, &r.chunk, i, r.Topic, &r.Response)
		}
		if k.err != nil {
			b.Records = b.Records[:from]
			k.counter, r.Response.Reason = &r.Response.Failed, cmp.Or(r.Response.Reason, k.err.Error())
			r.Response.FailedKeys = append(r.Response.FailedKeys, n)
		}
		*k.counter++
	}
}

// encodeKey appends the records of a key, and returns the counter for its outcome. A row that does not
// meet a contract's condition is absent. A row that a transform drops is not, because the transform
// may drop only snapshot rows.
func (r *Repair) encodeKey(b *format.Batch, k RepairKey) (counter *int, err error) {
	if r.DeleteOnly && len(k.Rows) > 0 {
		return nil, errors.New("the row exists, and the request only deletes keys")
	}
	from := len(b.Records)
	for _, rows := range k.Rows {
		if err := appendRows(b, r.RowPlan, rows); err != nil {
			return nil, err
		}
	}
	switch {
	case len(b.Records) > from:
		return &r.Response.Published, replaceKeys(b, from, k.Record)
	case len(k.Rows) > 0 && !isForOneContract(k.Rows[0]):
		return nil, errors.New("the row exists, but the connector's transforms drop its snapshot record")
	case k.Deletes == nil:
		return &r.Response.Absent, nil
	}
	switch err := r.appendDelete(b, k.Deletes); {
	case r.AppendTombstone != nil && (err != nil || !r.reachTopic(b.Records[from:])):
		b.Records = b.Records[:from]
		if err := r.AppendTombstone(b); err != nil {
			return nil, err
		}
	case err != nil:
		return nil, fmt.Errorf("encode a delete with placeholders for the columns outside the key: %w", err)
	case len(b.Records) == from:
		return nil, errors.New("skipped.operations or the connector's transforms drop the delete")
	}
	return &r.Response.Deleted, replaceKeys(b, from, k.Record)
}

// reachTopic reports whether there are records, and all of them are for the repaired topic.
func (r *Repair) reachTopic(records []format.Record) bool {
	return len(records) > 0 && !slices.ContainsFunc(records, func(record format.Record) bool { return record.Topic.Name != r.Topic })
}

// appendDelete appends the records of the first delete that reaches the topic, or of the last one.
func (r *Repair) appendDelete(b *format.Batch, deletes []*event.Rows) (err error) {
	from := len(b.Records)
	for _, rows := range deletes {
		b.Records = b.Records[:from]
		if err = appendRows(b, r.DeletePlan, rows); err == nil && r.reachTopic(b.Records[from:]) {
			break
		}
	}
	return err
}

func appendRows(b *format.Batch, compile func() (format.Plan, error), rows *event.Rows) error {
	plan, err := compile()
	if err == nil {
		_, err = plan.Append(b, rows)
	}
	return err
}

// replaceKeys makes b.Records[from:] supersede a record, which may be nil. Compaction matches keys by
// their bytes, which change with the key's schema, and can differ between a snapshot and the stream.
func replaceKeys(b *format.Batch, from int, old *repair.Record) error {
	for i := from; old != nil && i < len(b.Records); i++ {
		if err := b.ReplaceKey(i, old.Key, old.Partition); err != nil {
			return err
		}
	}
	return nil
}

// checkRepairRecord returns an error if record i is not for the topic, or if the sink would reject it.
func (p *pipeline) checkRepairRecord(ctx context.Context, c *chunk, i int, topic string, response *repair.Response) error {
	r := &c.batch.Records[i]
	if r.Rejection != 0 {
		return errors.New(parseLetter(c, i).Reason)
	}
	if r.Topic.Name != topic { // the other name may contain a row value
		return fmt.Errorf("the connector does not write the record to topic %.249s", topic)
	}
	m, err := target.Measure(ctx, p.Sink, &c.batch, i)
	if err != nil {
		response.Unavailable = true
		return fmt.Errorf("describe topic %s: %w", topic, err)
	}
	if n, ok := r.Partition(max(m.Partitions, 1)); !ok {
		return fmt.Errorf("topic %s has no partition %d", topic, n)
	}
	if sink, ok := p.Sink.(target.SizeChecker); ok {
		return sink.CheckSize(ctx, &c.batch, i)
	}
	return nil
}
