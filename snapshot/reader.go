package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/base/panics"
	"cdcd/internal/base/throttle"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// These errors mean that the snapshot must resume in a new consistent-snapshot transaction.
var (
	// ErrChanged means that a table was altered, dropped or truncated after the snapshot's
	// transaction started.
	ErrChanged = problem.Kind{Code: "snapshot.restarted", Retry: problem.Always, Class: problem.Snapshot}.
			New("a table was altered, dropped or truncated during the snapshot")
	// ErrOld means that the snapshot's transaction has been open for longer than
	// [Config.Renew].
	ErrOld = problem.Kind{Code: "snapshot.restarted", Retry: problem.Always, Class: problem.Snapshot}.
		New("the snapshot's consistent view reached its maximum age")
)

// SelectError means that a table's snapshot select override ([Table.Query]) failed. Its message
// omits Err, which may quote sensitive literals from the statement.
type SelectError struct{ Err error }

func (*SelectError) Error() string { return "the user-defined SELECT statement failed" }

// Problem implements [problem.Typed].
func (e *SelectError) Problem() problem.Kind {
	k := problem.Kind{Code: "snapshot.select"}
	my, isRejected := errors.AsType[*mysql.MyError](e.Err)
	if !isRejected || mysqlpacket.IsTransient(my) || my.Code == mysql.ER_TABLE_DEF_CHANGED {
		return k
	}
	k.Retry = problem.Never // a missing table or column is the statement's fault, and not a concurrent change
	if library := problem.OfLibrary(my); library.Retry == problem.WithNewSession {
		k.Retry, k.Class = library.Retry, library.Class
	}
	return k
}

// Unwrap returns the underlying query error.
func (e *SelectError) Unwrap() error { return e.Err }

// Config describes a snapshot. The caller remains responsible for closing Sessions.
type Config struct {
	Sessions []Session // one connection per worker, with equivalent read views
	Tables   []Table   // the unfinished tables, in read order
	// Progress records the key ranges that an interrupted snapshot has already read. The last
	// entry of Progress.Views describes the read view of the connections in Sessions.
	Progress *event.Progress
	Position event.Position // the position at which streaming starts
	Meta     event.Meta     // metadata for all rows; the Reader sets Micros and Snapshot
	Rows     int            // the maximum rows per query; 0 for the default
	Floats   bool           // read FLOAT at full precision instead of six digits
	MySQL56  bool           // the server is older than MySQL 5.7
	Renew    time.Duration  // maximum age of the snapshot's transaction; 0 for no limit
	// Same reports whether the output of SHOW CREATE TABLE matches the table definition t. It
	// may return a [DefinitionError] if not, and may be called concurrently.
	Same func(t *schema.Table, create string) (bool, error)
	// Repeats allows commits in the middle of a table without a key. After a crash, all of that
	// table's rows are published again.
	Repeats bool
	Notices *NotificationConfig // nil disables notifications
	// Before lets the status counters continue after an interruption. It is the Status of the
	// interrupted Reader, or zero if this process had no earlier Reader for the snapshot.
	Before Status

	Throttle *throttle.Limiter // nil for no rate limit
	// Transactional means that the sink commits rows and progress atomically. Otherwise an
	// unfinished table restarts in a new view.
	Transactional bool
	// Missing holds the tables in Progress that no longer exist or have no definition. They are not
	// reported as complete, unless they were read before.
	Missing map[schema.ID]bool
	// Finish, if set, runs in the background after the last query, when Sessions are no longer in
	// use. No commit stores a complete progress unless it has returned nil. uncommitted means that
	// Next has returned rows which no commit can follow until then.
	Finish func(ctx context.Context, uncommitted bool) error
}

// Table describes one table of a snapshot.
type Table struct {
	Table  *schema.Table
	Query  string // a user-defined SELECT; "" reads the whole table
	Parts  int    // the maximum number of key ranges to split the table into
	Rows   int64  // the estimated row count
	Bytes  int64  // the estimated size of the rows
	Window *ChangedKeys
	// Outputs receive the rows. Tables whose rows only contracts receive must follow all others.
	Outputs *Outputs
}

// Reader takes a snapshot of tables. It yields [event.Rows] with the Read operation, an
// [event.Commit] wherever the progress can be stored and, if enabled, notifications. A
// completion notification comes before the commit that stores the completion. Reader returns
// io.EOF only at the end of the snapshot.
type Reader struct {
	cfg       Config
	scheduler scheduler
	batches   chan *batch // nil follows the last batch if Config.Finish is set
	drained   chan bool   // the reply to that nil, with the value of uncommitted
	readAhead *readAhead
	stats     *statusTracker
	age       viewAge
	buffers   bufferPool
	cancel    context.CancelFunc
	wg        sync.WaitGroup
	err       error // the workers' error; set before the batches channel is closed

	throttling throttleState

	// Only the goroutine that calls Next accesses the following fields.
	ready    []event.Item
	consumed chan struct{} // batch.consumed of the last batch received
	progress *event.Progress
	// final is a table's last batch. The very last row of a snapshot needs a special marker, so
	// this batch is held back until the Reader knows whether more rows follow.
	final       *batch
	deferred    []*batch        // empty batches to process after Reader.final is emitted
	partial     int             // the number of keyless tables that are partly emitted
	repeated    map[*table]bool // see findRepeatedTables
	uncommitted bool            // rows were emitted after the last commit
	finished    bool
	notified    bool // the COMPLETED notification has been queued
}

// Open starts reading in the background. Reading stops when ctx ends.
func Open(ctx context.Context, cfg Config) (*Reader, error) {
	r := &Reader{cfg: cfg, progress: cfg.Progress, batches: make(chan *batch, len(cfg.Sessions)), drained: make(chan bool, 1), stats: newStatusTracker(cfg)}
	// Allow enough uncommitted rows for two queries per connection: one query can run while the
	// sink commits the previous one's rows. Next holds back at most one batch per connection,
	// plus one, and each connection prefetches at most minQueryRows rows. That is below the limit,
	// so the workers cannot deadlock.
	r.readAhead = newReadAhead(int64(len(cfg.Sessions)*max(maxReadAhead, 2*cfg.Rows)), cfg.Progress.Rows)
	if err := r.scheduler.prepareTables(cfg); err != nil {
		return nil, err
	}
	r.findRepeatedTables()
	r.notifySkippedTables()
	ctx, r.cancel = context.WithCancel(ctx)
	g, workerCtx := errgroup.WithContext(ctx)
	r.age.opened = time.Now()
	gate := largebuf.NewGate()
	for _, s := range cfg.Sessions {
		w := &worker{session: s, reader: r, permit: largebuf.Permit{Gate: gate}}
		g.Go(func() (err error) {
			defer panics.Recover(workerCtx, &err)
			return w.run(workerCtx)
		})
	}
	r.wg.Go(func() {
		defer close(r.batches)
		defer panics.Recover(ctx, &r.err)
		if r.err = g.Wait(); r.err == nil && cfg.Finish != nil {
			r.err = r.runFinish(ctx)
		}
	})
	return r, nil
}

// runFinish calls Config.Finish once Next has processed every batch.
func (r *Reader) runFinish(ctx context.Context) error {
	select {
	case r.batches <- nil:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	select {
	case uncommitted := <-r.drained:
		return r.cfg.Finish(ctx, uncommitted)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Durable records that the sink has committed the snapshot up to p. This lets the workers
// continue, because they read only a limited number of uncommitted rows. It is safe for
// concurrent use.
func (r *Reader) Durable(p *event.Progress) { r.readAhead.markDurable(p.Rows) }

// Close stops the workers and waits for them.
func (r *Reader) Close() error {
	r.cancel()
	r.wg.Wait()
	// The caller may keep the Reader for its Status, which needs no connection or definition.
	r.cfg.Sessions, r.cfg.Tables, r.cfg.Same, r.cfg.Finish = nil, nil, nil, nil
	r.stats.update(func(s *Status) { s.Ended, s.Complete = time.Now(), r.finished && r.progress.IsComplete() })
	return nil
}

// Next returns the next item. After an error the Reader can only be closed.
func (r *Reader) Next(ctx context.Context) (event.Item, error) {
	for len(r.ready) == 0 {
		if r.finished {
			return nil, io.EOF
		}
		if err := r.receiveBatch(ctx); err != nil {
			return nil, err
		}
	}
	item := r.ready[0]
	r.ready = r.ready[1:]
	return item, nil
}

// Poll implements [event.Poller] without blocking. It returns more=true until the snapshot
// ends, so that a sink can commit many small tables together.
func (r *Reader) Poll(ctx context.Context, _ time.Time) (item event.Item, more bool, err error) {
	if len(r.ready) > 0 {
		item, err = r.Next(ctx)
	}
	return item, len(r.ready) > 0 || !r.finished, err
}

// receiveBatch waits for one batch and processes it.
func (r *Reader) receiveBatch(ctx context.Context) error {
	if r.consumed != nil {
		close(r.consumed)
		r.consumed = nil
	}
	select {
	case b, more := <-r.batches:
		if more && b == nil {
			r.drained <- r.uncommitted
			return nil
		}
		if more {
			r.consumed = b.consumed
			r.scheduler.releaseWorkers()
			r.handleBatch(b)
			r.updateThrottleState(b)
			return nil
		}
		if errors.Is(r.err, io.EOF) { // a closed connection, not the end of the snapshot
			return fmt.Errorf("%w: %v", io.ErrUnexpectedEOF, r.err) //nolint:errorlint // callers would mistake io.EOF for a complete snapshot
		}
		if errors.Is(r.err, ErrOld) && r.final != nil && r.throttling.wouldRestart.Load() {
			r.flushFinal(r.chooseFinalMarker()) // the next view would otherwise read the whole table again
			return nil
		}
		if r.err != nil {
			return r.err
		}
		r.finishSnapshot()
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
