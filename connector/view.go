package connector

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/panics"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// view is a consistent read view on several connections, with the bounds of its binlog
// position. It contains every transaction before low and none after high. The exception is an
// XA branch that was logged before low: it may be missing, and is then either committed before
// end or still prepared.
type view struct {
	sessions  []*source.Server
	low, high source.ServerInfo
	end       event.Position
	lock      *source.Server // the connection that holds a lock until the snapshot ends, or nil
}

// close closes the view's connections and releases its lock.
func (v *view) close() {
	for _, s := range v.sessions {
		_ = s.Close()
	}
	v.unlock()
}

// unlock releases the view's lock, if any.
func (v *view) unlock() {
	if v.lock != nil {
		_ = v.lock.Close()
		v.lock = nil
	}
}

// viewOpener opens the views of a snapshot.
type viewOpener struct {
	cfg       *config.Config
	log       *zap.Logger
	rowCounts map[schema.ID]int64
	scan      func(context.Context, *startPoint, event.Position, scanTables, func(schema.ID) bool, func(event.Item) (bool, error)) error
}

func (s *session) newViewOpener() *viewOpener {
	return &viewOpener{&s.cfg, s.deps.Logger, s.rowCounts, s.scanBinlog}
}

// dialView opens the connections of a view.
func (o *viewOpener) dialView(ctx context.Context) (v *view, err error) {
	v = &view{}
	for range o.cfg.Snapshot.Threads {
		s, err := source.Dial(ctx, o.cfg.Source())
		if err != nil {
			v.close()
			return nil, err
		}
		v.sessions = append(v.sessions, s)
		if _, err := s.Query(ctx, strings.Join(snapshot.Settings(), ";")); err != nil {
			v.close()
			return nil, err
		}
	}
	return v, nil
}

// beginTransactions starts a consistent snapshot transaction on every connection.
func (v *view) beginTransactions(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, s := range v.sessions {
		g.Go(func() (err error) {
			defer panics.Recover(ctx, &err)
			_, err = s.Query(ctx, "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY")
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return fmt.Errorf("open a consistent view: %w", err)
	}
	return nil
}

// snapshotPlan holds the tables that a session snapshots and the view that it reads them from.
type snapshotPlan struct {
	*view
	tables    []snapshot.Table
	progress  *event.Progress        // its last view is the embedded one
	skipped   []*event.TableProgress // unfinished tables that no longer need a snapshot
	sameTable func(*schema.Table, string) (bool, error)
	meta      event.Meta                   // the source metadata of the rows
	end       event.Position               // the position after all transactions that may be missing from the view, or zero
	wrap      func(Source) Source          // wraps the row source; may be nil
	signal    *string                      // the requesting signal's ID; nil for the initial snapshot
	notices   *snapshot.NotificationConfig // nil if notifications are disabled
	ordered   []schema.ID                  // tables whose statement has an ORDER BY
}

// isEmpty reports whether a quick check shows that the snapshot has no rows. It returns false
// if a table has a user-defined statement or has changed.
func (plan *snapshotPlan) isEmpty(ctx context.Context) bool {
	for _, t := range plan.tables {
		if t.Query != "" {
			return false
		}
		rows, err := plan.sessions[0].Ask(ctx, "SAVEPOINT cdcd", "SELECT 1 FROM "+schema.Backquoted(t.Table.ID)+" LIMIT 1", "ROLLBACK TO SAVEPOINT cdcd")
		if err != nil || len(rows) > 0 {
			return false
		}
	}
	return true
}

// viewRequest describes the view to open: the table definitions at a position, and the progress
// of the snapshot.
type viewRequest struct {
	from     *startPoint // the position and its tracker, which opening the view may advance
	progress *event.Progress
	// loaded means that the definitions were read from the server after the position, so any
	// DDL requires loading them again.
	loaded bool
	// blocking means that the stream is paused at the position and does not repeat earlier
	// transactions, so the view must contain all of them.
	blocking bool
	query    func(schema.ID) string // returns a table's user-defined SELECT, or ""
}

// These constants control the retries when concurrent changes invalidate a new view.
const (
	maxViewAttempts = 100
	viewRetryDelay  = 20 * time.Millisecond
)

// openView opens a view for the unfinished tables. It returns errConcurrentDDL if the table
// definitions must be loaded again.
func (o *viewOpener) openView(ctx context.Context, srv *source.Server, newRequest func() (*viewRequest, error)) (*snapshotPlan, error) {
	v, err := o.dialView(ctx)
	if err != nil {
		return nil, err
	}
	for try := 1; ; try++ {
		plan, err := o.tryView(ctx, srv, v, newRequest)
		if err == nil {
			for _, id := range plan.ordered {
				o.log.Warn("a snapshot does not follow the ORDER BY of its statement; a table with a key is read in key order", zap.Stringer("table", id))
			}
			return plan, nil
		}
		if errors.Is(err, snapshot.ErrWindow) && try < maxViewAttempts {
			v.unlock()
			err = retry.Sleep(ctx, viewRetryDelay)
		}
		if err != nil {
			v.close()
			return nil, err
		}
	}
}

func (o *viewOpener) tryView(ctx context.Context, srv *source.Server, v *view, newRequest func() (*viewRequest, error)) (*snapshotPlan, error) {
	u, err := newRequest()
	if err != nil {
		return nil, err
	}
	if err := o.beginView(ctx, srv, v, u); err != nil {
		return nil, err
	}
	w, err := o.scanToView(ctx, v, u)
	if err != nil {
		return nil, err
	}
	plan := &snapshotPlan{
		view: v, sameTable: sameTable(v.low), end: w.end,
		meta: event.Meta{File: v.low.Position.File, Pos: v.low.Position.Offset},
	}
	if plan.progress = u.progress; !u.blocking {
		plan.progress = u.progress.WithView(event.View{Low: currentPosition(v.low)}, w.streamed)
	}
	for _, p := range u.progress.Tables {
		if !p.Copied() && w.streamed[p.ID] {
			plan.skipped = append(plan.skipped, p)
		}
	}
	for _, p := range plan.progress.Tables {
		if p.Copied() {
			continue
		}
		t := snapshot.Table{Table: u.from.tracker.Table(p.ID), Parts: o.cfg.Snapshot.Parts(p.ID), Rows: o.rowCounts[p.ID]}
		if t.Table == nil {
			return nil, fmt.Errorf("snapshot table %s: %w", p.ID, schema.ErrUnknownTable)
		}
		statement := parseSelect(u.query(p.ID))
		if t.Query = o.completeSelect(t.Table, statement.text); statement.ordered {
			plan.ordered = append(plan.ordered, p.ID)
		}
		if t.Window, err = w.window.Of(p.ID); err != nil {
			return nil, err
		}
		plan.tables = append(plan.tables, t)
	}
	return plan, nil
}

// beginView starts the view, and returns ErrWindow if it is unusable. For a blocking snapshot,
// the stream already has the rows of prepared XA transactions. However, the server must not be
// in the middle of committing one, because the commit reaches the binlog before it is visible
// in a view.
func (o *viewOpener) beginView(ctx context.Context, srv *source.Server, v *view, u *viewRequest) error {
	if !u.blocking {
		return o.beginConsistent(ctx, srv, v, u.progress)
	}
	if err := source.CheckNonePrepared(ctx, srv); err != nil {
		return err
	}
	if err := o.beginConsistent(ctx, srv, v, u.progress); err != nil {
		return err
	}
	streamed, err := binlog.NewCover(u.from.state.Position)
	if err != nil {
		return err
	}
	if has, err := streamed.PassedBy(currentPosition(v.low)); has || err != nil {
		return err
	}
	return fmt.Errorf("%w: the server is still committing transactions that were already streamed", snapshot.ErrWindow)
}

// sameTable returns a function that reports whether a CREATE TABLE statement matches a known
// definition in everything that affects reading rows.
func sameTable(info source.ServerInfo) func(*schema.Table, string) (bool, error) {
	var mu sync.Mutex
	tracker := newTracker(info)
	return func(t *schema.Table, create string) (bool, error) {
		mu.Lock()
		defer mu.Unlock()
		if _, err := tracker.Apply(schema.DDL{Database: t.ID.Database, Statement: create}); err != nil {
			return false, fmt.Errorf("parse the table definition: %w", err)
		}
		found := tracker.Table(t.ID)
		tracker.Forget()
		return found != nil && found.ReadsAs(t), nil
	}
}

// scanToView reads the binlog from the position of the table definitions to the end of the
// view.
func (o *viewOpener) scanToView(ctx context.Context, v *view, u *viewRequest) (*viewWatch, error) {
	cover, err := binlog.NewCover(currentPosition(v.low))
	if err != nil {
		return nil, err
	}
	w := &viewWatch{
		Tracker: u.from.tracker, cover: cover, high: v.high.Position, loaded: u.loaded, blocking: u.blocking,
		unfinished: map[schema.ID]bool{}, streamed: map[schema.ID]bool{},
	}
	for _, p := range u.progress.Tables {
		w.unfinished[p.ID] = !p.Copied()
	}
	start := *u.from
	end := v.end
	if u.blocking { // the stream knows the prepared branches and continues to the end of the scan
		end = v.high.Position
	}
	if u.loaded && !u.blocking && !start.mayHaveAdvanced(end) {
		return w, nil
	}
	err = o.scan(ctx, &start, end, w, func(id schema.ID) bool { return w.unfinished[id] }, w.handleItem)
	return w, err
}

// viewWatch applies DDL up to a view and collects the keys that changed while the view was
// being opened.
type viewWatch struct {
	*schema.Tracker
	cover      binlog.ExecutedSet // the transactions that the view is known to contain
	loaded     bool
	blocking   bool
	unfinished map[schema.ID]bool // the unfinished tables
	streamed   map[schema.ID]bool // the tables whose rows are all in the stream
	window     snapshot.Window
	high       event.Position // the view contains nothing after this position
	certain    bool           // the current transaction is known to be in the view, or known not to be
	end        event.Position // the position after the last scanned transaction
	err        error
}

var _ scanTables = (*viewWatch)(nil)

// Unknown rejects the view if the rows of an XA branch could be lost. A branch prepared before
// the stream's start is not streamed, and if it commits after low it may be missing from the
// view too.
func (w *viewWatch) Unknown(group string) {
	switch has, err := w.cover.Has(group); {
	case err != nil:
		w.err = err
	case !has:
		w.err = fmt.Errorf("%w: a previously prepared XA transaction committed while the view was being opened", snapshot.ErrWindow)
	}
}

// Follow applies a DDL statement that the view contains. A later statement requires a new view.
// If the definitions were just loaded from the server, any statement requires loading them
// again.
func (w *viewWatch) Follow(d schema.DDL) ([]schema.Change, error) {
	has, err := w.cover.Has(d.Group)
	switch {
	case err != nil:
		return nil, err
	case w.loaded:
		return nil, errConcurrentDDL
	case !has:
		return nil, fmt.Errorf("%w: tables changed while the view was being opened", snapshot.ErrWindow)
	}
	changes, err := w.Tracker.Follow(d)
	for _, ch := range changes {
		markStreamed(w.streamed, ch)
	}
	return changes, err
}

// markStreamed marks a table that was dropped, created or truncated, because all of its current
// rows are in the stream. That does not apply to the new name of a renamed table.
func markStreamed(streamed map[schema.ID]bool, ch schema.Change) {
	switch ch.Kind {
	case schema.Truncated, schema.Dropped, schema.Created:
		streamed[ch.ID] = true
	case schema.Renamed:
		streamed[ch.Previous] = true
		delete(streamed, ch.ID)
	case schema.Altered, schema.DatabaseChanged, schema.SequenceChanged, schema.Lost:
	}
}

// isAfterView reports whether a scanned transaction is known to be later than the view.
func (w *viewWatch) isAfterView(b event.Begin) bool {
	return !w.blocking && b.Decided == "" && binlog.Reached(b.Txn.File, b.Txn.Pos, w.high)
}

// handleItem records the rows of transactions that may or may not be in the view. An XA commit
// reaches the binlog before it is visible in the tables.
func (w *viewWatch) handleItem(item event.Item) (enough bool, err error) {
	if w.err != nil {
		return true, w.err
	}
	switch i := item.(type) {
	case event.Begin:
		if w.certain, err = w.cover.Has(i.Group()); err != nil {
			return true, err
		}
		w.certain = w.certain && (!w.blocking || !i.Branch) || w.isAfterView(i)
	case event.Commit:
		w.end = i.Position
	case *event.Rows:
		if w.certain {
			return false, nil
		}
	}
	return false, w.window.Add(item)
}
