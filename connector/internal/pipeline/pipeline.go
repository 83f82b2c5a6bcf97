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

// pipeline moves items from a source to a sink: one goroutine reads, workers
// encode, one goroutine hands on in order.
type pipeline struct {
	Config
	queue *queue

	// Owned by the reading goroutine.
	plans map[*schema.Table]format.Plan
	batch batch
	began time.Time   // when its first item came
	state event.State // the last boundary
	rows  int         // captured row events in the open transaction
	txn   *event.Txn  // the open transaction, where it is counted
	last  *event.Txn  // the last one that came

	lastBeat time.Time     // zero until the first heartbeat
	beatDue  chan struct{} // wakes the heartbeat's action

	// Owned by the orderer.
	numbering
	revisions   revisions
	txnMetadata *txnMetadata // nil without transaction metadata
}

// Run moves items until the source ends, something fails or ctx ends. When the
// source ends with io.EOF what was read is still delivered. When it fails, so are
// the transactions before that, as far as the sink takes them soon. It returns the
// first error; ctx's own error when that is the cause.
func Run(ctx context.Context, c Config) (Result, error) {
	return newPipeline(c).run(ctx)
}

func newPipeline(c Config) *pipeline {
	p := &pipeline{
		Config: c, queue: newQueue(c.QueueBytes, c.Workers), plans: map[*schema.Table]format.Plan{},
		state: c.State, beatDue: make(chan struct{}, 1), numbering: begun(c.State),
		revisions: revisions{Revisions: c.Revisions, atomic: c.Atomic, last: c.State.Revision},
	}
	if c.Transactions != nil {
		p.txnMetadata = &txnMetadata{printer: c.Transactions}
	}
	if h := c.Heartbeats; h != nil && !h.Immediate {
		p.lastBeat = h.Now()
	}
	return p
}

func (p *pipeline) run(ctx context.Context) (Result, error) {
	p.Metrics.WatchQueue(p.queue.bytes)
	g, ctx := errgroup.WithContext(ctx)
	defer p.queue.wake(ctx)()
	var end error // io.EOF, which lets the other stages finish
	spawn := func(stage func() error) {
		g.Go(func() (err error) {
			defer panics.Recover(ctx, &err)
			return stage()
		})
	}
	spawn(func() error {
		defer p.queue.close()
		err := p.read(ctx)
		if errors.Is(err, io.EOF) {
			end = err
			return nil
		}
		p.queue.awaitEmpty(ctx, drainTimeout)
		return err
	})
	for range p.Workers {
		spawn(func() error {
			p.work(ctx)
			return nil
		})
	}
	watched, done := context.WithCancel(ctx)
	defer done()
	spawn(func() error {
		defer done()
		return p.order(ctx)
	})
	if h := p.Heartbeats; h != nil && h.Action != nil {
		spawn(func() error { return h.Action(watched, p.beatDue) })
	}
	spawn(func() error { return p.Sink.Wait(watched) })
	err := g.Wait()
	p.state.Revision = p.revisions.last
	return Result{State: p.state, LastTxn: p.last, Ended: err == nil && end != nil}, cmp.Or(err, end)
}

// drainTimeout bounds the wait for the sink after the source has failed.
const drainTimeout = 3 * time.Second

// read is stage one.
func (p *pipeline) read(ctx context.Context) (err error) {
	defer panics.RecoverAt(ctx, &err, func() string { return "reading after " + p.state.Position.String() })
	p.beatIdle()
	err = p.flush(ctx, false)
	for err == nil {
		more, ended := p.gather(ctx)
		if ended != nil && !errors.Is(ended, io.EOF) {
			p.batch.dropOpen()
		}
		err = cmp.Or(p.flush(ctx, more), ended)
	}
	return err
}

// gather waits for an item, and accepts it and those that are on their way. It tells whether
// there are more of these.
func (p *pipeline) gather(ctx context.Context) (more bool, err error) {
	item, err := p.Source.Next(ctx)
	deadline := p.beginBatch()
	for ; item != nil && err == nil; item, more, err = event.Poll(ctx, p.Source, deadline) {
		if p.batch.full(p.queue.maxBytes) {
			if err := p.flush(ctx, true); err != nil {
				return false, err
			}
			deadline = p.beginBatch()
		}
		if err := p.accept(ctx, item); err != nil {
			return false, err
		}
	}
	return more, err
}

// beginBatch notes the time, and returns until when the batch waits for items.
func (p *pipeline) beginBatch() time.Time {
	p.began = time.Now()
	return p.began.Add(maxHold)
}

// flush hands on what was accepted. It comes before all that may take long.
func (p *pipeline) flush(ctx context.Context, more bool) error {
	p.count()
	p.reportPosition(p.state.Position.File, p.state.Position.Offset)
	return p.batch.flush(ctx, p.queue, &p.state, more)
}

// reportPosition records how far the binlog has been read.
func (p *pipeline) reportPosition(file string, offset uint64) {
	if p.OnRead != nil {
		p.OnRead(file, offset, p.state.Boundary)
	}
}

// count tells the metrics what was accepted, and numbers the last boundary of that.
func (p *pipeline) count() {
	if boundary := p.Metrics.Accepted(&p.batch.tally, p.began); boundary > 0 {
		p.state.Boundary = boundary
	}
	p.batch.tally = Tally{}
}

// accept puts one item into the batch.
func (p *pipeline) accept(ctx context.Context, item event.Item) error {
	switch i := item.(type) {
	case *event.Rows:
		return p.acceptRows(ctx, i)
	case *event.Transaction:
		return p.acceptTransaction(ctx, i)
	case event.Begin:
		p.begin(&i)
	case event.DDL:
		p.last = i.Meta.Txn
		if err := p.changed(ctx, i); err != nil {
			return err
		}
		p.publish(i)
	case event.Commit:
		p.boundary(&i)
	case event.Rollback:
		return p.rolledBack(i)
	case event.Notification:
		return p.notify(ctx, i)
	case event.Heartbeat:
		p.count()
		p.Metrics.Idle()
		p.reportPosition(i.File, i.Offset)
		p.rotated(i.Position)
		p.beatIdle()
	default:
		return fmt.Errorf("item of type %T is not known", item)
	}
	return nil
}

// changed stores the versions that a statement made, and queues what it emptied.
func (p *pipeline) changed(ctx context.Context, d event.DDL) error {
	if len(d.Changes) == 0 {
		return nil
	}
	if err := p.flush(ctx, true); err != nil {
		return err
	}
	p.forget(d.Changes)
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
	return p.truncated(ctx, d)
}

// forget drops the plans of versions that are no more. Other tables keep theirs: a
// statement on one of thousands must not have them all compiled again.
func (p *pipeline) forget(changes []schema.Change) {
	gone := map[schema.ID]bool{}
	for _, ch := range changes {
		gone[ch.ID], gone[ch.Previous] = true, true
	}
	maps.DeleteFunc(p.plans, func(t *schema.Table, _ format.Plan) bool { return gone[t.ID] })
}

func (p *pipeline) acceptTransaction(ctx context.Context, t *event.Transaction) error {
	p.begin(&t.Begin)
	for _, r := range t.Rows {
		if err := p.acceptRows(ctx, r); err != nil {
			return err
		}
	}
	p.boundary(&t.Commit)
	return nil
}

func (p *pipeline) acceptRows(ctx context.Context, r *event.Rows) error {
	p.batch.tally.change(r.Meta.Micros) // adds to the commit lag while the plan waits for a schema registry
	plan, err := p.plan(ctx, r.Table)
	if err != nil {
		return err // it names the table
	}
	p.rows++
	if done, err := p.durable(r); done || err != nil {
		return err
	}
	p.batch.rows(r, plan, p.rows == 1)
	return nil
}

// plan returns the table version's plan, compiled when it is first seen.
func (p *pipeline) plan(ctx context.Context, t *schema.Table) (format.Plan, error) {
	if plan, ok := p.plans[t]; ok {
		return plan, nil
	}
	return p.compile(ctx, t)
}

func (p *pipeline) compile(ctx context.Context, t *schema.Table) (plan format.Plan, err error) {
	defer panics.RecoverAt(ctx, &err, func() string { return fmt.Sprintf("table %s, after %s", t.ID, p.state.Position) })
	if err := p.flush(ctx, true); err != nil { // a schema registry may be away
		return nil, err
	}
	plan, err = p.Encoder.Plan(t)
	if err == nil {
		p.plans[t] = plan
	}
	return plan, err
}

// begin opens a transaction. Debezium knows no transaction of an XA branch.
func (p *pipeline) begin(b *event.Begin) {
	p.last = b.Txn
	if p.txnMetadata != nil && !b.Branch {
		p.txn = b.Txn
		p.batch.note(begins(*b, p.state.Split), 0)
	}
}

func (p *pipeline) boundary(c *event.Commit) {
	if p.txn != nil {
		p.batch.note(&endNote{txn: *p.txn, ms: c.Micros / 1000}, 0)
		p.txn = nil
	}
	if p.rows > 0 {
		p.state.Split = nil // it was this one
	}
	p.rows = 0
	p.state.Snapshot = c.Snapshot
	if c.Signals != nil {
		p.state.Signals = c.Signals
	}
	p.batch.tally.Transactions++
	p.beat()
	p.mark(&c.Position)
}

// rotated moves the state into the file that an idle server writes now, so that
// it does not name one that is purged by and by. A position without a file
// stays: what the server skips by GTID would come again by file.
func (p *pipeline) rotated(pos event.Position) {
	if last := p.state.Position.File; last != "" && pos.File != last {
		p.mark(&pos)
	}
}

// mark adds a state at pos.
func (p *pipeline) mark(pos *event.Position) {
	p.state.Position = *pos
	p.state.Schema = p.Version()
	p.batch.boundary()
}

// work is stage two: it encodes chunks until there are no more.
func (p *pipeline) work(ctx context.Context) {
	var c *chunk
	awaitEarlier := func() { p.queue.awaitEarlier(c) }
	for {
		if c = p.queue.take(ctx); c == nil {
			return
		}
		c.batch.BeforeCompile = awaitEarlier
		c.err = p.encode(ctx, c)
		c.batch.BeforeCompile = nil
		close(c.done)
	}
}

// encode fills the chunk's batch. An event that is left out gives no record,
// also of the rows before the one that cannot be read.
func (p *pipeline) encode(ctx context.Context, c *chunk) (err error) {
	var t *task
	defer panics.RecoverAt(ctx, &err, func() string {
		if t.rows == nil {
			return ""
		}
		return where(t.rows)
	})
	for i := range c.tasks {
		t = &c.tasks[i]
		if err := p.encodeTask(t, &c.batch); err != nil {
			return err
		}
	}
	return nil
}

func (p *pipeline) encodeTask(t *task, b *format.Batch) (err error) {
	records, data := len(b.Records), len(b.Data)
	if t.note != nil {
		err = t.note.encode(b)
	} else if t.count, err = t.plan.Append(b, t.rows); err != nil {
		if p.SkipRows != nil && p.SkipRows(t.rows, err) {
			t.count, b.Records, b.Data, err = 0, b.Records[:records], b.Data[:data], nil
		} else {
			err = fmt.Errorf("%s: %w", where(t.rows), err)
		}
	} else {
		t.dropped = b.Dropped
	}
	t.end = len(b.Records)
	return err
}

// where returns the position and the table of rows, for errors.
func where(r *event.Rows) string {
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

// order is stage three: it hands chunks on in the order of the binlog.
func (p *pipeline) order(ctx context.Context) error {
	for {
		c := p.queue.first(ctx)
		if c == nil {
			return nil
		}
		select {
		case <-c.done:
		case <-ctx.Done():
			return nil
		}
		if err := p.hand(ctx, c); err != nil {
			return err
		}
		p.queue.pass(c)
	}
}

func (p *pipeline) hand(ctx context.Context, c *chunk) (err error) {
	defer panics.RecoverAt(ctx, &err, func() string {
		if first := c.source(0); first != nil {
			return "at or after " + where(first)
		}
		return ""
	})
	if c.err != nil {
		return c.err
	}
	if err := p.number(c, p.EventIDs, p.txnMetadata, &p.revisions); err != nil {
		return err
	}
	p.Metrics.Encoded(&c.batch)
	if err := p.Sink.Append(ctx, &c.batch); err != nil {
		return annotateRejected(c, err)
	}
	if c.commit == nil {
		p.base.Revision = p.revisions.last
		p.offer(p.Sink, c, p.txnMetadata)
		return nil
	}
	state := c.commit.state
	state.Revision = p.revisions.last
	p.numbering = begun(state)
	return p.commit(ctx, state, c.commit.more)
}

// commit marks a boundary. More tells that another one is about to follow.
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
		r = c.source(e.Index)
	} else if e, ok := errors.AsType[*target.PartitionError](err); ok {
		r = c.source(e.Index)
	}
	if r == nil {
		return err
	}
	return fmt.Errorf("%s, row %s: %w", where(r), key(r.Table), err)
}

// source returns the rows that a record of the batch was made of, nil when it was
// made of none.
func (c *chunk) source(record int) *event.Rows {
	for _, t := range c.tasks {
		if record >= 0 && record < t.end {
			return t.rows
		}
	}
	return nil
}

// key names a table's key columns.
func key(t *schema.Table) string {
	if len(t.Key) == 0 {
		return "without key"
	}
	names := make([]string, len(t.Key))
	for i, column := range t.Key {
		names[i] = t.Columns[column].Name
	}
	return "with key (" + strings.Join(names, ", ") + ")"
}
