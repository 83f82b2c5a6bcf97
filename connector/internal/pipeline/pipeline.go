package pipeline

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"cdcd/event"
	"cdcd/internal/panics"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// pipeline moves items from a source to a sink. One goroutine reads, workers encode, and one
// goroutine, the orderer, delivers the records in order.
type pipeline struct {
	Config
	queue *queue

	// Only the readLoop goroutine uses these fields.
	plans      map[*schema.Table]format.Plan
	batch      batch
	batchStart time.Time   // the arrival time of the batch's first item
	state      event.State // the state at the last transaction boundary
	rows       int         // captured row events in the open transaction
	published  int64       // rows of state.Split that remain to be skipped
	txn        *event.Txn  // the open transaction, if it gets BEGIN and END records
	lastTxn    *event.Txn  // the last transaction read

	lastBeat time.Time     // the time of the last heartbeat, or zero
	beatDue  chan struct{} // triggers Heartbeats.Action

	// Only the orderLoop goroutine uses these fields.
	numbering
	revisions   revisions
	letters     letterRuns
	txnMetadata *txnMetadata // nil unless provide.transaction.metadata is set
}

// Run moves items from the source to the sink until the source ends, an error occurs or ctx is
// done. It returns the first error, which may be ctx's error.
//
// After io.EOF from the source, Run still delivers every item that was read. After any other
// source error, Run tries for a short time to deliver the complete transactions.
func Run(ctx context.Context, c Config) (Result, error) {
	return newPipeline(c).run(ctx)
}

func newPipeline(c Config) *pipeline {
	p := &pipeline{
		Config: c, queue: newQueue(c.QueueBytes, c.Workers), plans: map[*schema.Table]format.Plan{},
		state: c.State, beatDue: make(chan struct{}, 1), numbering: newNumbering(c.State),
		revisions: revisions{Revisions: c.Revisions, atomic: c.Atomic, last: c.State.Revision},
		letters:   newLetterRuns(&c),
	}
	p.published = p.split.Rows
	if c.Transactions != nil {
		p.txnMetadata = &txnMetadata{printer: c.Transactions}
	}
	if h := c.Heartbeats; h != nil && !h.Immediate {
		p.lastBeat = h.Now()
	}
	return p
}

func (p *pipeline) run(ctx context.Context) (Result, error) {
	p.Metrics.WatchQueue(p.queue.sizeBytes)
	g, ctx := errgroup.WithContext(ctx)
	defer p.queue.wakeOnDone(ctx)()
	// The source's io.EOF is saved here. Returning it to the errgroup would cancel the other
	// stages.
	var end error
	spawn := func(stage func() error) {
		g.Go(func() (err error) {
			defer panics.Recover(ctx, &err)
			return stage()
		})
	}
	spawn(func() error {
		defer p.queue.close()
		err := p.readLoop(ctx)
		if errors.Is(err, io.EOF) {
			end = err
			return nil
		}
		p.queue.awaitEmpty(ctx, drainTimeout)
		return err
	})
	for range p.Workers {
		spawn(func() error {
			p.encodeLoop(ctx)
			return nil
		})
	}
	watched, done := context.WithCancel(ctx)
	defer done()
	spawn(func() error {
		defer done()
		return p.orderLoop(ctx)
	})
	if h := p.Heartbeats; h != nil && h.Action != nil {
		spawn(func() error { return h.Action(watched, p.beatDue) })
	}
	spawn(func() error { return p.Sink.Wait(watched) })
	err := g.Wait()
	p.state.Revision, p.state.DeadLetters = p.revisions.last, p.letters.counts
	return Result{State: p.state, LastTxn: p.lastTxn, Ended: err == nil && end != nil}, cmp.Or(err, end)
}

// drainTimeout bounds the wait for the sink after the source has failed.
const drainTimeout = 3 * time.Second

// readLoop is the first stage: it reads items and queues them in batches.
func (p *pipeline) readLoop(ctx context.Context) (err error) {
	defer panics.RecoverAt(ctx, &err, func() string { return "reading after " + p.state.Position.String() })
	p.addIdleHeartbeat()
	err = p.flush(ctx, false)
	for err == nil {
		more, readErr := p.fillBatch(ctx)
		if readErr != nil && !errors.Is(readErr, io.EOF) {
			p.batch.dropOpen()
		}
		err = cmp.Or(p.flush(ctx, more), readErr)
	}
	return err
}

// fillBatch waits for one item and adds it to the batch, with the items that arrive within
// maxLinger. It reports whether the source has more items ready.
func (p *pipeline) fillBatch(ctx context.Context) (more bool, err error) {
	item, err := p.Source.Next(ctx)
	deadline := p.beginBatch()
	for ; item != nil && err == nil; item, more, err = event.Poll(ctx, p.Source, deadline) {
		if p.batch.isFull(p.queue.maxBytes) {
			if err := p.flush(ctx, true); err != nil {
				return false, err
			}
			deadline = p.beginBatch()
		}
		if err := p.acceptItem(ctx, item); err != nil {
			return false, err
		}
	}
	return more, err
}

// beginBatch records the batch's start time and returns its flush deadline.
func (p *pipeline) beginBatch() time.Time {
	p.batchStart = time.Now()
	return p.batchStart.Add(maxLinger)
}

// flush passes the current batch to the encoding workers. Call it before any slow operation, so
// that the items already read are not delayed.
func (p *pipeline) flush(ctx context.Context, more bool) error {
	p.updateMetrics()
	p.reportPosition(p.state.Position.File, p.state.Position.Offset)
	return p.batch.flush(ctx, p.queue, &p.state, more)
}

// reportPosition records how far the binlog has been read.
func (p *pipeline) reportPosition(file string, offset uint64) {
	if p.OnRead != nil {
		p.OnRead(file, offset, p.state.Boundary)
	}
}

// updateMetrics adds the batch's counts to the metrics. To measure commit lag, the metrics
// number the transaction boundaries. The newest number is saved in p.state.Boundary.
func (p *pipeline) updateMetrics() {
	if boundary := p.Metrics.Accepted(&p.batch.tally, p.batchStart); boundary > 0 {
		p.state.Boundary = boundary
	}
	p.batch.tally = Tally{}
}

// acceptItem adds one item to the batch.
func (p *pipeline) acceptItem(ctx context.Context, item event.Item) error {
	switch i := item.(type) {
	case *event.Rows:
		return p.acceptRows(ctx, i)
	case *event.Transaction:
		return p.acceptTransaction(ctx, i)
	case event.Begin:
		p.beginTransaction(&i)
	case event.DDL:
		p.lastTxn = i.Meta.Txn
		if err := p.applyTableChanges(ctx, i); err != nil {
			return err
		}
		p.addSchemaChanges(i)
	case event.Commit:
		return p.endTransaction(&i)
	case event.Rollback:
		return p.rollbackError(i)
	case event.Notification:
		return p.addNotification(ctx, i)
	case event.Heartbeat:
		p.updateMetrics()
		p.Metrics.Idle()
		p.reportPosition(i.File, i.Offset)
		p.handleRotation(i.Position)
		p.addIdleHeartbeat()
	default:
		return fmt.Errorf("unknown item type %T", item)
	}
	return nil
}

// applyTableChanges stores the table versions that a statement created and queues its truncate
// events.
func (p *pipeline) applyTableChanges(ctx context.Context, d event.DDL) error {
	if len(d.Changes) == 0 {
		return nil
	}
	if err := p.flush(ctx, true); err != nil {
		return err
	}
	p.evictPlans(d.Changes)
	if p.OnTableChange != nil {
		p.OnTableChange(d.Changes)
	}
	var tables []*schema.Table
	for _, ch := range d.Changes {
		tables = append(tables, ch.Stored()...)
	}
	if err := p.StoreTables(ctx, tables); err != nil {
		return err
	}
	return p.addTruncates(ctx, d)
}

// evictPlans removes the cached row encoders of the changed tables only, so that DDL on one
// table does not recompile those of all tables.
func (p *pipeline) evictPlans(changes []schema.Change) {
	gone := map[schema.ID]bool{}
	for _, ch := range changes {
		gone[ch.ID], gone[ch.Previous] = true, true
	}
	maps.DeleteFunc(p.plans, func(t *schema.Table, _ format.Plan) bool { return gone[t.ID] })
}

func (p *pipeline) acceptTransaction(ctx context.Context, t *event.Transaction) error {
	p.beginTransaction(&t.Begin)
	for _, r := range t.Rows {
		if err := p.acceptRows(ctx, r); err != nil {
			return err
		}
	}
	return p.endTransaction(&t.Commit)
}

func (p *pipeline) acceptRows(ctx context.Context, r *event.Rows) error {
	// Record the change first, so that the commit lag grows while planFor waits for a schema
	// registry.
	p.batch.tally.addChange(r.Meta.Micros)
	plan, err := p.planFor(ctx, r.Table)
	if err != nil {
		return err // the error already names the table
	}
	if r.Meta.Snapshot == event.LastOfTable { // the plans of 10,000 tables would need 200 MB
		delete(p.plans, r.Table)
	}
	p.rows++
	resumed := p.state.Split != nil
	if resumed {
		if done, err := p.skipPublished(r); done || err != nil {
			return err
		}
	}
	p.batch.addRows(r, plan, p.rows == 1 && !resumed)
	return nil
}

// planFor returns the cached row encoder for a table definition, compiling it on first use.
func (p *pipeline) planFor(ctx context.Context, t *schema.Table) (format.Plan, error) {
	if plan, ok := p.plans[t]; ok {
		return plan, nil
	}
	return p.compilePlan(ctx, t)
}

func (p *pipeline) compilePlan(ctx context.Context, t *schema.Table) (plan format.Plan, err error) {
	defer panics.RecoverAt(ctx, &err, func() string { return fmt.Sprintf("table %s, after %s", t.ID, p.state.Position) })
	// Flush first, because Encoder.Plan blocks while the schema registry is unavailable.
	if err := p.flush(ctx, true); err != nil {
		return nil, err
	}
	plan, err = p.Encoder.Plan(t)
	if err == nil {
		p.plans[t] = plan
	}
	return plan, err
}

// beginTransaction opens a transaction. As in Debezium, an XA branch gets no transaction
// metadata.
func (p *pipeline) beginTransaction(b *event.Begin) {
	p.lastTxn = b.Txn
	if p.txnMetadata != nil && !b.Branch {
		p.txn = b.Txn
		p.batch.addMetadata(newBeginRecord(*b, p.state.Split), 0)
	}
}

func (p *pipeline) endTransaction(c *event.Commit) error {
	if p.published > 0 && p.rows > 0 {
		return fmt.Errorf("transaction %s has fewer rows than were published: %w", p.state.Split.Group, ErrSplitMismatch)
	}
	if p.txn != nil {
		p.batch.addMetadata(&endRecord{txn: *p.txn, ms: c.Micros / 1000}, 0)
		p.txn = nil
	}
	if p.rows > 0 {
		p.state.Split = nil // any partly published transaction is now complete
	}
	p.rows = 0
	p.state.Snapshot = c.Snapshot
	if c.Signals != nil {
		p.state.Signals = c.Signals
	}
	p.batch.tally.Transactions++
	p.addHeartbeat()
	p.addState(&c.Position)
	return nil
}

// handleRotation advances the stored position when an idle server starts a new binlog file.
// Otherwise the position would stay in a file that is eventually purged.
//
// A position with only GTIDs is left unchanged. The server skips already-read transactions by
// GTID, and resuming by file would repeat them.
func (p *pipeline) handleRotation(pos event.Position) {
	if last := p.state.Position.File; last != "" && pos.File != last {
		p.addState(&pos)
	}
}

// addState adds a commit point at binlog position pos to the batch.
func (p *pipeline) addState(pos *event.Position) {
	if p.isForeignSplit() {
		p.state.Position.GTIDs, p.state.Position.Prepared = pos.GTIDs, pos.Prepared
	} else {
		p.state.Position = *pos
	}
	p.state.Schema = p.Version()
	p.batch.addBoundary()
}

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
		if err := p.encodeTask(t, &c.batch); err != nil {
			return err
		}
	}
	return nil
}

func (p *pipeline) encodeTask(t *task, b *format.Batch) (err error) {
	records, data := len(b.Records), len(b.Data)
	if t.metadata != nil {
		err = t.metadata.encode(b)
	} else if t.count, err = t.plan.Append(b, t.rows); err != nil {
		if p.SkipRows != nil && p.SkipRows(t.rows, err) {
			t.count, b.Records, b.Data, err = 0, b.Records[:records], b.Data[:data], nil
		} else {
			err = fmt.Errorf("%s: %w", describeRows(t.rows), err)
		}
	} else {
		t.dropped = b.Dropped
	}
	t.end, t.plan = len(b.Records), nil
	return err
}

// describeRows returns the position and the table of rows, for errors.
func describeRows(r *event.Rows) string {
	switch {
	case r.Op != event.Read:
		return fmt.Sprintf("binlog %s:%d, GTID %s, table %s", r.Meta.File, r.Meta.Pos, GTIDOf(r.Meta), r.Table.ID)
	case r.Meta.Snapshot == event.IncrementalRead:
		return "incremental snapshot, table " + r.Table.ID.String()
	}
	return "snapshot, table " + r.Table.ID.String()
}

// GTIDOf returns an event's GTID for messages, or "none".
func GTIDOf(m event.Meta) string {
	if m.Txn == nil || m.Txn.GTID == "" {
		return "none"
	}
	return m.Txn.GTID
}

// orderLoop is the third stage: it delivers chunks to the sink in binlog order.
func (p *pipeline) orderLoop(ctx context.Context) error {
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
	if err := p.numberChunk(c, p.EventIDs, p.txnMetadata, &p.revisions); err != nil {
		return err
	}
	if len(c.checked) > 0 {
		p.DeadLetters.Oversized.recordSent(c)
	}
	p.Metrics.Encoded(&c.batch)
	if err := p.Sink.Append(ctx, &c.batch); err != nil {
		return annotateRejected(c, err)
	}
	if c.commit == nil {
		p.base.Revision, p.base.DeadLetters = p.revisions.last, p.letters.counts
		p.base.Position.Server = cmp.Or(p.Server, p.base.Position.Server)
		p.offerSplit(p.Sink, c, p.txnMetadata)
		return nil
	}
	state := c.commit.state
	state.Revision, state.DeadLetters = p.revisions.last, p.letters.counts
	p.numbering = newNumbering(state)
	return p.commit(ctx, state, c.commit.more)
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
	return fmt.Errorf("%s, row %s: %w", describeRows(r), describeKey(r.Table), err)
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
