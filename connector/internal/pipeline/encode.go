package pipeline

import (
	"context"
	"fmt"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/internal/base/panics"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
	"cdcd/sink/format"
)

// encodeLoop is the second stage: it encodes chunks until the queue is closed.
func (p *pipeline) encodeLoop(ctx context.Context) {
	var c *chunk
	awaitEarlier := func() { p.queue.awaitEarlier(c) }
	for {
		if c = p.queue.takeChunk(ctx); c == nil {
			return
		}
		c.batch.BeforeCompile = awaitEarlier
		if p.DeadLetters != nil {
			p.setSizeLimit(ctx, c)
			p.letters.collectKeys(c)
		}
		c.err = p.encodeChunk(ctx, c)
		c.batch.BeforeCompile = nil
		close(c.done)
	}
}

// encodeChunk encodes the chunk's events into c.batch. If the SkipRows callback chooses to skip
// an unreadable row event, all rows of the event are dropped, even the readable ones.
func (p *pipeline) encodeChunk(ctx context.Context, c *chunk) (err error) {
	var t *task
	defer panics.RecoverAt(ctx, &err, func() string {
		if t.rows == nil {
			return ""
		}
		return describeRows(t.rows)
	})
	for i := range c.tasks {
		t, c.encoding = &c.tasks[i], i
		if err := p.encodeTask(t, c); err != nil {
			return err
		}
	}
	return nil
}

func (p *pipeline) encodeTask(t *task, c *chunk) (err error) {
	b := &c.batch
	records, data := len(b.Records), len(b.Data)
	var unread event.RowReader
	if p.Repairs != nil && t.rows != nil && t.rows.Partial {
		unread = c.forkRows(t.rows)
	}
	if t.metadata != nil {
		err = t.metadata.encode(b)
	} else if t.count, err = t.plan.Append(b, t.rows); err != nil {
		if p.SkipRows != nil && p.SkipRows(t.rows, err) {
			t.count, b.Records, b.Data, err = 0, b.Records[:records], b.Data[:data], nil
		} else {
			err = problem.Locatef("%s: %w", describeRows(t.rows), err)
		}
	} else {
		t.dropped, t.contractRecords = b.Dropped, countContractRecords(b.Records[records:])
		if t.rows.Partial && p.OnPlaceholders != nil && hasPlaceholders(b.Records[records:]) {
			p.OnPlaceholders(t.rows, unread)
		}
	}
	t.end, t.plan = len(b.Records), nil
	return err
}

// forkRows returns a second reader of an event, or nil. It would keep a large event in memory.
func (c *chunk) forkRows(rows *event.Rows) event.RowReader {
	r, ok := rows.Reader.(event.ExactReader)
	if !ok || rows.Size >= largebuf.Threshold {
		return nil
	}
	c.fork = r.Fork(c.fork)
	return c.fork
}

func hasPlaceholders(records []format.Record) bool {
	for i := range records {
		for name := range records[i].AllHeaders {
			if string(name) == "cdcd.unavailable" {
				return true
			}
		}
	}
	return false
}

// describeRows returns the position and the table of rows, for errors.
func describeRows(r *event.Rows) string {
	switch {
	case r.Op != event.Read:
		return fmt.Sprintf("binlog %s:%d, GTID %s, table %s", r.Meta.File, r.Meta.Pos, gtid.Of(r.Meta), r.Table.ID)
	case r.Meta.Snapshot == event.IncrementalRead:
		return "incremental snapshot, table " + r.Table.ID.String()
	}
	return "snapshot, table " + r.Table.ID.String()
}
