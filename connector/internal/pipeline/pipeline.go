package pipeline

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/health/activity"
	"cdcd/schema"
	"cdcd/sink/target"
)

// pipeline moves items from a source to a sink. One goroutine reads, workers encode, and one
// goroutine, the orderer, delivers the records in order.
type pipeline struct {
	Config
	queue *queue

	// Only the readLoop goroutine uses these fields.
	plans      map[*schema.Table]tablePlan
	fullPlans  int // see maxFullPlans
	batch      batch
	batchStart time.Time   // the arrival time of the batch's first item
	state      event.State // the state at the last transaction boundary
	rows       int         // captured row events in the open transaction
	hasChanges bool        // at least one of those events is not from a snapshot
	published  int64       // rows of state.Split that remain to be skipped
	skipped    uint32      // the checksum of the published rows that were skipped
	txn        *event.Txn  // the open transaction, if it gets BEGIN and END records
	lastTxn    *event.Txn  // the last transaction read
	decided    string      // the event.Begin.Decided of the open transaction

	// publishedByTable holds the rows of state.Split.ContractRows that remain to be skipped.
	publishedByTable []event.TableCount
	afterChange      bool // the last row event was not from a snapshot; see separateSnapshotRows
	repairing        bool // the only uncommitted records are those of a repair

	lastBeat time.Time     // the time of the last heartbeat, or zero
	beatDue  chan struct{} // triggers Heartbeats.Action

	// Only the orderLoop goroutine uses these fields, and writeRepair while the queue is empty.
	numbering
	committed   event.State // the last state that was committed to the sink
	revisions   revisions
	letters     letterRuns
	ids         messageIDs
	delivered   []activity.Rows // the buffer of countDelivered
	txnMetadata *txnMetadata    // nil unless provide.transaction.metadata is set
}

// Run moves items from the source to the sink until the source ends, an error occurs or ctx is
// done. It returns the first error, which may be ctx's error.
//
// After io.EOF from the source, Run still delivers every item that was read. After any other
// source error except Config.Restart, it tries only briefly to deliver the complete transactions.
func Run(ctx context.Context, c Config) (Result, error) {
	return newPipeline(c).run(ctx)
}

func newPipeline(c Config) *pipeline {
	if c.isUncapturedBranchSplit() {
		c.State.Split = nil
	}
	p := &pipeline{
		Config: c, queue: newQueue(c.QueueBytes, c.Workers), plans: map[*schema.Table]tablePlan{},
		state: c.State, beatDue: make(chan struct{}, 1), numbering: newNumbering(c.State, c.VerifySplits),
		revisions: revisions{Revisions: c.Revisions, atomic: c.Atomic, last: c.State.Revision, contracts: contractClock{last: c.State.ContractRevision}},
		letters:   newLetterRuns(&c), committed: c.State,
	}
	p.published, p.publishedByTable = p.split.Rows, slices.Clone(p.split.ContractRows)
	p.ids.Epoch = c.State.MessageEpoch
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
		if errors.Is(err, p.Restart) {
			p.queue.awaitSize(ctx, 0)
		} else {
			p.queue.awaitEmpty(ctx, drainTimeout)
		}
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
	if p.repairing { // the next session can continue without the repair
		err = target.Retryable("sink", RepairError{err})
	}
	p.copyCounters(&p.state)
	return Result{State: p.state, LastTxn: p.lastTxn, Ended: err == nil && end != nil}, cmp.Or(err, end)
}

// drainTimeout bounds the wait for the sink after the source has failed.
const drainTimeout = 3 * time.Second
