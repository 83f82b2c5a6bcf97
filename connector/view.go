package connector

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/internal/userselect"
	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/contract/publish"
	"cdcd/internal/mark"
	"cdcd/internal/position/errant"
	"cdcd/internal/problem"
	"cdcd/offsets"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// view is a consistent read view (START TRANSACTION WITH CONSISTENT SNAPSHOT) on several
// connections. It contains every transaction before the binlog position low.Position and none
// after high.Position.
//
// There is one exception: an XA transaction logged before low.Position may be missing. Such a
// transaction is either still prepared, or its XA COMMIT precedes view.end.
type view struct {
	sessions  []*source.Server
	low, high source.ServerInfo
	end       event.Position
	lock      *source.Server // the connection that holds a lock until the snapshot ends, or nil
}

// close closes the snapshot's connections and releases its read lock.
func (v *view) close() {
	for _, s := range v.sessions {
		_ = s.Close()
	}
	v.unlock()
}

// unlock releases the lock that blocks writes during the snapshot, if it is held.
func (v *view) unlock() {
	if v.lock != nil {
		_ = v.lock.Close()
		v.lock = nil
	}
}

// viewOpener opens the consistent read views from which a snapshot reads rows.
type viewOpener struct {
	cfg           *config.Config
	log           *zap.Logger
	rowCounts     map[schema.ID]int64
	tableBytes    map[schema.ID]int64
	reader        *binlogReader
	storesDetails bool // the cluster can store a view's fingerprint and omitted tables
	keys          *publish.KeyWatch
}

func (s *session) newViewOpener() *viewOpener {
	return &viewOpener{&s.cfg, s.log, s.rowCounts, s.tableBytes, &s.reader, s.out.hasLevel(offsets.Level4), publish.NewKeyWatch(&s.cfg, s.encoder, s.log, s.marks)}
}

// dialView opens one server connection for each snapshot thread.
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

// snapshotPlan holds the tables to snapshot and the consistent read view from which they are
// read.
type snapshotPlan struct {
	*view
	tables    []snapshot.Table
	progress  *event.Progress        // the snapshot's progress for each table
	skipped   []*event.TableProgress // unfinished tables that no longer need a snapshot
	vacated   []schema.ID            // the skipped tables that were dropped or renamed
	replaced  map[schema.ID]bool     // the new names of tables renamed after the previous view
	deferred  map[schema.ID]bool     // the names that a table has taken after a TRUNCATE that the stream will publish
	missing   map[schema.ID]bool     // the tables in progress that have no definition, or are no longer captured
	replays   bool                   // the sink may already have rows that this view reads or lacks
	sameTable func(*schema.Table, string) (bool, error)
	meta      event.Meta // the source metadata of the rows
	// end is the binlog position after the last transaction that scanToView read, or zero if
	// there was none. A blocking snapshot streams up to this position before it reads any rows.
	end     event.Position
	wrap    func(Source) Source          // wraps the row source; may be nil
	signal  *string                      // the requesting signal's ID; nil for the initial snapshot
	notices *snapshot.NotificationConfig // notification settings; nil if disabled
	ordered []schema.ID                  // tables whose user-defined SELECT has ORDER BY

	otherDDL []schema.DDL // see viewWatch

	repair viewRepair
}

// tablesPerQuery is the maximum number of tables that are inspected in one round trip.
const tablesPerQuery = 32

// isEmpty reports whether all of plan.changeTables are known to be empty. It returns false
// if a table has a user-defined SELECT or a query fails.
func (plan *snapshotPlan) isEmpty(ctx context.Context) bool {
	// The batches start small, because the first table usually has rows and MariaDB keeps each
	// table's metadata lock.
	for rest, n := plan.changeTables(), 1; len(rest) > 0; n = min(2*n, tablesPerQuery, len(rest)) {
		statements := []string{"SAVEPOINT cdcd"}
		for _, t := range rest[:n] {
			if t.Query != "" {
				return false
			}
			statements = append(statements, "SELECT 1 FROM "+schema.Backquoted(t.Table.ID)+" LIMIT 1", "ROLLBACK TO SAVEPOINT cdcd")
		}
		rest = rest[n:]
		rows, err := plan.sessions[0].Ask(ctx, statements...)
		if err != nil || len(rows) > 0 {
			return false
		}
	}
	return true
}

// viewRequest holds the inputs for opening a snapshot's read view: a binlog position, the table
// definitions at that position, and the snapshot's progress.
type viewRequest struct {
	// from holds the binlog position at which the scan starts, and the table definitions at
	// that position. Opening the read view may apply later DDL to these definitions.
	from     *startPoint
	progress *event.Progress
	// loaded is true if the table definitions were just queried from the server. If the binlog
	// has DDL on a captured table after the start position, the definitions must be queried again.
	loaded bool
	// blocking is set for a blocking snapshot. Its read view must contain every transaction
	// that was already streamed, because the stream does not repeat them.
	blocking bool
	// previous is the position of the progress's last view, if the progress has an earlier one; see
	// replayChanges.
	previous *event.Position
	query    func(schema.ID) string // returns a table's user-defined SELECT, or ""
	outputs  snapshot.OutputsFunc
}

// These constants control the retries when concurrent DDL or XA commits make a snapshot's new
// read view unusable.
const (
	maxViewAttempts = 100
	viewRetryDelay  = 20 * time.Millisecond
)

// openView opens a consistent read view for the tables that the snapshot has yet to read. It
// returns load.ErrConcurrentDDL if the table definitions must be loaded again.
func (o *viewOpener) openView(ctx context.Context, srv *source.Server, newRequest func() (*viewRequest, error)) (*snapshotPlan, error) {
	v, err := o.dialView(ctx)
	if err != nil {
		return nil, err
	}
	for try := 1; ; try++ {
		plan, err := o.tryView(ctx, srv, v, newRequest)
		if err == nil {
			for _, id := range plan.ordered {
				o.log.Warn("the snapshot ignores ORDER BY in a user-defined SELECT; a table with a key is read in key order", zap.Stringer("table", id))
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
		view: v, sameTable: sameTable(v.low, o.log, o.reader.marks), end: w.end, replaced: w.replaced, missing: map[schema.ID]bool{}, otherDDL: w.otherDDL,
		deferred: w.deferred, meta: event.Meta{File: v.low.Position.File, Pos: v.low.Position.Offset},
	}
	plan.progress = u.progress
	if !u.blocking {
		restarted := map[schema.ID]bool{}
		if !o.cfg.Snapshot.Streams() {
			restarted = w.reclaimStreamed()
		}
		maps.Copy(restarted, w.reorderedTables())
		plan.progress = u.progress.Restarted(restarted).WithView(o.describeView(v, w, u.progress), w.streamed)
		plan.replays = len(restarted) > 0
	}
	for _, p := range u.progress.Tables {
		excluded := u.blocking && !o.cfg.Filter.Table(p.ID)
		if w.Table(p.ID) == nil || excluded {
			plan.missing[p.ID] = true
		}
		if p.IsComplete() || !w.streamed[p.ID] {
			continue
		}
		renamedAway := w.renamed[p.ID] && !w.deferred[p.ID]
		plan.skipped = append(plan.skipped, p)
		if renamedAway || plan.missing[p.ID] {
			plan.vacated = append(plan.vacated, p.ID)
		}
	}
	return plan, o.planTables(plan, u, &w.window)
}

// planTables adds the unfinished tables to plan. Those that only contracts receive come last.
func (o *viewOpener) planTables(plan *snapshotPlan, u *viewRequest, window *snapshot.Window) (err error) {
	var contractsOnly []snapshot.Table
	for _, p := range plan.progress.Tables {
		abortsLater := u.blocking && plan.missing[p.ID]
		if p.IsComplete() || abortsLater { // see blockingRows.missing
			continue
		}
		t := snapshot.Table{Table: u.from.tracker.Table(p.ID), Parts: o.cfg.Snapshot.Parts(p.ID), Rows: o.rowCounts[p.ID], Bytes: o.tableBytes[p.ID]}
		if t.Table == nil {
			return problem.Kind{Advice: problem.StartOver("")}.Errorf("snapshot table %s: %w", p.ID, schema.ErrUnknownTable)
		}
		statement := userselect.Parse(u.query(p.ID))
		t.Query = userselect.Complete(o.cfg, t.Table, statement.Text)
		if statement.Ordered {
			plan.ordered = append(plan.ordered, p.ID)
		}
		if t.Window, err = window.Of(p.ID); err != nil {
			return err
		}
		switch t.Outputs, err = u.outputs(t.Table); {
		case err != nil:
			return err
		case t.Outputs.ContractsOnly():
			contractsOnly = append(contractsOnly, t)
		default:
			plan.tables = append(plan.tables, t)
		}
	}
	plan.tables = append(plan.tables, contractsOnly...)
	return nil
}

// changeTables returns the tables whose change topics receive rows.
func (plan *snapshotPlan) changeTables() []snapshot.Table {
	return slices.DeleteFunc(slices.Clone(plan.tables), func(t snapshot.Table) bool { return t.Outputs.ContractsOnly() })
}

// describeView returns the stored form of a view whose binlog scan has ended.
func (o *viewOpener) describeView(v *view, w *viewWatch, p *event.Progress) event.View {
	stored, drops := event.View{Low: currentPosition(v.low)}, o.cfg.DropOptions()
	for _, t := range p.Tables {
		if o.storesDetails && drops != "" && w.window.Touched(t.ID).OmitsRows() {
			stored.Omitted, stored.Drops = append(stored.Omitted, t.ID), drops
		}
	}
	if o.storesDetails {
		stored.Low.Fingerprint = w.end.Fingerprint
	}
	if w.end.GTIDs != nil {
		stored.Window = w.end.GTIDs.String()
	}
	return stored
}

// beginView starts the consistent read view. It returns [snapshot.ErrWindow] if the caller must
// retry.
//
// A blocking snapshot's view must contain every transaction that was already streamed. That is
// not guaranteed, because a transaction reaches the binlog before reads can see it. beginView
// therefore checks that the view has reached the streamed position, and that no XA transaction
// is still prepared.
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
	at := errant.Required(u.from.state.Position, v.low.ServerID)
	// A position in the archive may have excluded transactions that this server lacks.
	if o.cfg.Archive != nil && o.cfg.Sources.IsSet() && at.File == "" && v.low.Position.GTIDs != nil {
		var err error
		if at.GTIDs, err = binlog.GTIDsAfterFailover(o.cfg.Flavor, at.GTIDs, v.low.Position.GTIDs, event.GTIDText(""), o.cfg.Sources.Allows); err != nil {
			return err
		}
	}
	streamed, err := binlog.NewCover(at)
	if err != nil {
		return err
	}
	if has, err := streamed.PassedBy(currentPosition(v.low)); has || err != nil {
		return err
	}
	return fmt.Errorf("%w: the server is still committing transactions that were already streamed", snapshot.ErrWindow)
}

// sameTable returns a function that reports whether a CREATE TABLE statement matches a known
// definition in everything that affects reading rows. If not, it returns a [snapshot.DefinitionError].
// It warns of damaged labels once per table version.
func sameTable(info source.ServerInfo, log *zap.Logger, marks *mark.Recorder) func(*schema.Table, string) (bool, error) {
	var mu sync.Mutex
	tracker, warned := newTracker(info), map[schema.Version]bool{}
	return func(t *schema.Table, create string) (bool, error) {
		mu.Lock()
		defer mu.Unlock()
		if _, err := tracker.Apply(schema.DDL{Database: t.ID.Database, Statement: create}); err != nil {
			return false, fmt.Errorf("parse the table definition: %w", err)
		}
		found := tracker.Table(t.ID)
		tracker.Forget()
		if found == nil {
			return false, nil
		}
		if err := snapshot.CompareDefinition(found, t); err != nil {
			return false, err
		}
		if columns := found.DamagedLabels(t); columns != nil && !warned[t.Version] {
			warned[t.Version] = true
			warnDamagedLabels(log, marks, t.ID, columns)
		}
		return true, nil
	}
}
