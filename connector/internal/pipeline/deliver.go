package pipeline

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/internal/base/panics"
	"cdcd/internal/health/activity"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/target"
)

// orderLoop is the third stage: it delivers chunks to the sink in binlog order.
func (p *pipeline) orderLoop(ctx context.Context) error {
	if p.BeforeDelivery != nil {
		if err := p.BeforeDelivery(ctx); err != nil {
			return err
		}
	}
	for {
		c := p.queue.peekOldest(ctx)
		if c == nil {
			return nil
		}
		select {
		case <-c.done:
		case <-ctx.Done():
			return nil
		}
		if err := p.deliverChunk(ctx, c); err != nil {
			return err
		}
		p.queue.releaseChunk(c)
	}
}

func (p *pipeline) deliverChunk(ctx context.Context, c *chunk) (err error) {
	defer panics.RecoverAt(ctx, &err, func() string {
		if first := c.rowsOfRecord(0); first != nil {
			return "at or after " + describeRows(first)
		}
		return ""
	})
	if c.err != nil {
		return c.err
	}
	if err := p.letters.checkChunk(c); err != nil {
		return err
	}
	if p.reservesRevisions() {
		if err := p.reserveRevisions(ctx, c); err != nil {
			return err
		}
	}
	if err := p.numberChunk(c, p.EventIDs, p.txnMetadata, &p.revisions); err != nil {
		return err
	}
	if p.ids.Epoch != "" {
		p.addMessageIDs(c)
	}
	if len(c.checked) > 0 {
		p.DeadLetters.Oversized.recordSent(c)
	}
	largebuf.Reclaim(int(c.bytes)) // frees the decoded rows before the sink fills its buffers
	p.Metrics.Encoded(&c.batch)
	if err := p.Sink.Append(ctx, &c.batch); err != nil {
		return annotateRejected(c, err)
	}
	p.countDelivered(c)
	if err := p.syncMarks(ctx); err != nil {
		return err
	}
	if c.commit == nil {
		p.copyCounters(&p.base)
		p.base.Position.Server = cmp.Or(p.Server, p.base.Position.Server)
		p.offerSplit(p.Sink, c, p.txnMetadata)
		return nil
	}
	state := c.commit.state
	p.copyCounters(&state)
	p.numbering, p.committed = newNumbering(state, p.VerifySplits), state
	return p.commit(ctx, state, c.commit.more)
}

// syncMarks makes the marks durable before a state can pass their causes.
func (p *pipeline) syncMarks(ctx context.Context) error {
	if p.Marks == nil {
		return nil
	}
	return p.Marks.Sync(ctx)
}

// countDelivered adds the rows of a chunk to the counters of their tables.
func (p *pipeline) countDelivered(c *chunk) {
	p.delivered = p.delivered[:0]
	for i := range c.tasks {
		if t := &c.tasks[i]; t.count > 0 && !t.rows.Secondary {
			p.delivered = append(p.delivered, activity.Rows{Table: t.counters, Op: t.rows.Op, Count: uint64(t.count)})
		}
	}
	if len(p.delivered) > 0 {
		p.Metrics.Delivered(p.delivered)
	}
}

// copyCounters sets the fields of s that depend on the delivered records.
func (p *pipeline) copyCounters(s *event.State) {
	s.Revision, s.ContractRevision = p.revisions.last, p.revisions.contracts.last
	s.DeadLetters, s.DeadLetterTotal, s.SnapshotLetters = p.letters.counts, p.letters.total, p.letters.reads
}

// commit commits a connector state to the sink. If more is true, another commit follows
// shortly, so a transactional sink may combine the two.
func (p *pipeline) commit(ctx context.Context, s event.State, more bool) error {
	if g, ok := p.Sink.(target.Transactional); ok && more {
		return g.CommitWithNext(ctx, s)
	}
	return p.Sink.Commit(ctx, s)
}

// annotateRejected adds the table and the position to the sink's error about one record.
func annotateRejected(c *chunk, err error) error {
	var r *event.Rows
	if e, ok := errors.AsType[*target.TooLargeError](err); ok {
		r = c.rowsOfRecord(e.Index)
	} else if e, ok := errors.AsType[*target.PartitionError](err); ok {
		r = c.rowsOfRecord(e.Index)
	}
	if r == nil {
		return err
	}
	return problem.Locatef("%s, row %s: %w", describeRows(r), describeKey(r.Table), err)
}

// rowsOfRecord returns the row event that produced a record of the batch, or nil.
func (c *chunk) rowsOfRecord(record int) *event.Rows {
	for _, t := range c.tasks {
		if record >= 0 && record < t.end {
			return t.rows
		}
	}
	return nil
}

// describeKey lists a table's key columns for an error message.
func describeKey(t *schema.Table) string {
	if len(t.Key) == 0 {
		return "without key"
	}
	names := make([]string, len(t.Key))
	for i, column := range t.Key {
		names[i] = t.Columns[column].Name
	}
	return "with key (" + strings.Join(names, ", ") + ")"
}
