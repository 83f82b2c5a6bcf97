package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/pipeline"
	"cdcd/connector/internal/publish"
	"cdcd/event"
	"cdcd/internal/panics"
	"cdcd/offsets"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// maxViewAge returns how long a snapshot's consistent read view may stay open. An open view
// prevents the server from purging old row versions. MariaDB also holds the metadata lock of
// each table that was read until the view ends, which blocks DDL.
func (s *session) maxViewAge() time.Duration {
	if s.cfg.Flavor == event.MariaDB {
		return time.Minute
	}
	return 30 * time.Minute
}

// newInitialProgress returns the empty progress of an initial snapshot of the captured tables.
func (s *session) newInitialProgress(ctx context.Context, tracker *schema.Tracker) (_ *event.Progress, err error) {
	for id, reason := range tracker.Unread() {
		if s.snapshotsRows(id) {
			return nil, fmt.Errorf("snapshot table %s: cannot parse its definition: %s; exclude it with table.exclude.list", id, reason)
		}
	}
	var ids, known []schema.ID
	for _, t := range tracker.Tables() {
		known = append(known, t.ID)
		if s.snapshotsRows(t.ID) {
			ids = append(ids, t.ID)
		}
	}
	if err := s.checkHiddenTables(ctx, known); err != nil {
		return nil, err
	}
	if s.rowCounts, s.tableBytes, err = estimateTables(ctx, s.srv, ids); err != nil {
		return nil, err
	}
	return s.newProgress(s.info, ids)
}

// newProgress returns the initial progress for a snapshot of the given tables. It sorts the
// tables in the order in which Debezium reads them.
func (s *session) newProgress(info source.ServerInfo, ids []schema.ID) (*event.Progress, error) {
	s.cfg.Snapshot.Arrange(s.cfg.Filter, ids, s.rowCounts)
	p, rows := &event.Progress{}, int64(0)
	for _, id := range ids {
		p.Tables = append(p.Tables, &event.TableProgress{ID: id})
		rows += s.rowCounts[id]
	}
	return p, checkRetention(info, rows)
}

// snapshotsRows reports whether the snapshot reads a table's rows. It never reads the signal
// table.
// Source: RelationalSnapshotChangeEventSource.prepareTables.
func (c *Connector) snapshotsRows(id schema.ID) bool {
	return c.inSnapshot(id) && !c.cfg.Filter.Signals(id)
}

// inSnapshot reports whether a table is captured and selected for the initial snapshot. Unlike
// snapshotsRows, it does not exclude the signal table.
func (c *Connector) inSnapshot(id schema.ID) bool {
	return c.cfg.Filter.HasChangeTopic(id) && c.cfg.Snapshot.Table(id) || len(publish.Backfills(c.cfg.Format.Contracts, id)) > 0
}

func (s *session) newOutputs() *publish.Outputs { return publish.NewOutputs(&s.cfg, s.encoder) }

// minRowsPerSecond is a conservative estimate of the snapshot speed on a busy machine.
const minRowsPerSecond = 20_000

// checkRetention returns an error if the server may purge the stream's start position before
// the snapshot completes.
func checkRetention(info source.ServerInfo, rows int64) error {
	takes := time.Duration(rows/minRowsPerSecond) * time.Second
	if info.Retention == 0 || takes < info.Retention {
		return nil
	}
	return fmt.Errorf("%w: a snapshot of about %d rows may take %v, but the server keeps binlog files for only %v, so the start position for streaming could be purged; "+
		"raise binlog_expire_logs_seconds ('binlog retention hours' on RDS and Aurora), or select fewer tables with snapshot.include.collection.list", source.ErrNoView, rows, takes, info.Retention)
}

// estimateTables returns the server's estimates of the tables' rows and bytes. A short list is
// queried by table name, because the server opens every table that the query matches. A long
// list is queried by database, so the result may contain other tables too.
func estimateTables(ctx context.Context, srv *source.Server, tables []schema.ID) (rows, bytes map[schema.ID]int64, err error) {
	const maxByName = 100
	var statements []string
	for _, id := range tables {
		statement := "SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_ROWS, DATA_LENGTH FROM information_schema.TABLES WHERE TABLE_ROWS > 0 AND TABLE_SCHEMA = " + schema.QuoteText(id.Database)
		if len(tables) <= maxByName {
			statement += " AND TABLE_NAME = " + schema.QuoteText(id.Name)
		}
		statements = append(statements, statement)
	}
	slices.Sort(statements)
	if statements = slices.Compact(statements); len(statements) == 0 {
		return nil, nil, nil
	}
	result, err := srv.Ask(ctx, statements...)
	rows, bytes = make(map[schema.ID]int64, len(result)), make(map[schema.ID]int64, len(result))
	for _, row := range result {
		estimate, _ := strconv.ParseFloat(row[2].String, 64) // 0 for NULL
		size, _ := strconv.ParseFloat(row[3].String, 64)
		id := schema.ID{Database: row[0].String, Name: row[1].String}
		rows[id], bytes[id] = int64(estimate), int64(size)
	}
	return rows, bytes, err
}

// runInitialSnapshot publishes the existing rows before streaming starts.
func (s *session) runInitialSnapshot(ctx context.Context) error {
	if err := probeTables(ctx, s.srv, s.info, s.at.snapshot); err != nil {
		return addSnapshotFix(explainSelect(err), s.info)
	}
	s.deps.Logger.Info("starting the initial snapshot", zap.Stringer("position", s.at.state.Position), zap.Int("tables", len(s.at.snapshot.tables)))
	s.at.snapshot.notices = s.initialNotices()
	if err := s.flushSnapshot(ctx, s.publishSnapshotRows(ctx)); err != nil {
		return s.limitSnapshotRetries(addSnapshotFix(err, s.info), s.at.state.Snapshot.Rows)
	}
	s.deps.Logger.Info("initial snapshot completed", zap.Int64("rows", s.at.state.Snapshot.Rows), zap.Duration("took", s.snapshot.Load().Status().Took()))
	return retry.Sleep(ctx, s.cfg.Snapshot.StreamDelay)
}

// flushSnapshot makes the initial snapshot's progress durable if its view has ended with the result
// nil or [snapshot.ErrOld]. Without Kafka transactions, this proves that the stored progress covers
// every published row; see mustReplay. It returns the result, or the error of the flush.
func (s *session) flushSnapshot(ctx context.Context, result error) error {
	s.renewsView = false
	if s.isTransactional() || result != nil && !errors.Is(result, snapshot.ErrOld) {
		return result
	}
	if err := errors.Join(s.out.Flush(ctx), s.deps.Store.Flush(ctx)); err != nil {
		return err
	}
	s.renewsView = result != nil && !slices.ContainsFunc(s.at.state.Snapshot.Tables, func(t *event.TableProgress) bool {
		return !t.Copied() && (t.Begun() || t.Rows > 0)
	})
	return result
}

// publishSnapshotRows writes the rows of the open snapshot to the sink and stores the resulting
// connector state in s.at.
func (s *session) publishSnapshotRows(ctx context.Context) error {
	if err := s.raiseSnapshotRevision(ctx); err != nil {
		return err
	}
	cfg := snapshot.Config{
		Sessions: s.at.snapshot.snapshotSessions(), Tables: s.at.snapshot.tables, Progress: s.at.snapshot.progress,
		Position: s.at.state.Position, Meta: s.at.snapshot.meta, Renew: s.maxViewAge(),
		Same: s.at.snapshot.sameTable, Rows: s.cfg.Snapshot.FetchSize, Floats: s.cfg.WholeFloats(),
		Repeats: s.cfg.Snapshot.Keyless == config.KeylessAtLeastOnce, Before: s.previousSnapshotStatus(s.at.snapshot.progress),
		Notices: s.at.snapshot.notices, Throttle: s.snapshotThrottle(), Transactional: s.isTransactional(),
		Missing: s.at.snapshot.missing, Finish: s.newFinishFunc(*s.at),
	}
	hazards := s.findThrottleHazards(&cfg)
	reader, err := snapshot.Open(ctx, cfg)
	if err != nil {
		return err
	}
	s.snapshot.Store(&snapshotRun{
		Reader: reader, signal: s.at.snapshot.signal, hazards: hazards,
		replays: s.at.snapshot.replays, low: currentPosition(s.at.snapshot.low), rowsBefore: cfg.Progress.Rows,
	})
	hazards.warn(s.deps.Logger, s.throttle.Limits(), reader.Status())
	s.deps.Metrics.setSnapshot(newSnapshotMetrics(s.cfg, reader.Status, s.at.snapshot.lock != nil))
	source := Source(reader)
	if s.at.snapshot.wrap != nil {
		source = s.at.snapshot.wrap(reader)
	}
	s.updateStatus(func(st *Status) { st.Phase, st.Err, st.State = Running, nil, s.at.state })
	stopLogging := s.logProgress(ctx, reader)
	result, err := pipeline.Run(ctx, s.snapshotPipeline(source))
	err = errors.Join(err, source.Close())
	stopLogging()
	s.at.snapshot.close()
	s.at.snapshot = nil
	s.at.state = result.State
	if result.Ended {
		return nil
	}
	return explainSelect(err)
}

// maxUncommittedCheck limits checkLastView while a Kafka transaction is open, as after a keyless table.
const maxUncommittedCheck = 5 * time.Second

// newFinishFunc returns the [snapshot.Config.Finish] function for the view of b.
func (s *session) newFinishFunc(b startPoint) func(context.Context, bool) error {
	b.state.Position = currentPosition(b.snapshot.low)
	return func(ctx context.Context, uncommitted bool) error {
		if !uncommitted || !s.isTransactional() {
			return s.checkLastView(ctx, &b)
		}
		limited, cancel := context.WithTimeout(ctx, min(maxUncommittedCheck, cmp.Or(s.cfg.TransactionTimeout/10, maxUncommittedCheck)))
		defer cancel()
		if err := s.checkLastView(limited, &b); err == nil || ctx.Err() != nil || limited.Err() == nil {
			return err
		}
		s.warnUnchecked(limited.Err())
		return nil
	}
}

// checkLastView calls checkSwaps for the view of b, after its last query.
func (s *session) checkLastView(ctx context.Context, b *startPoint) error {
	srv, err := source.Dial(ctx, s.cfg.Source())
	if err != nil {
		return err
	}
	info, err := srv.Inspect(ctx)
	_ = srv.Close()
	switch {
	case err != nil:
		return err
	case !b.isSameServer(info):
		return binlog.ErrMoved
	case hasReached(b.snapshot.high.Position, info.Position): // scanToView has read this far
		return nil
	}
	for _, session := range b.snapshot.sessions {
		_ = session.Close() // releases MariaDB's metadata locks
	}
	return s.checkSwaps(ctx, b, info, b.snapshot.hasTable)
}

// checkSwaps scans the binlog from b to its end in info, and warns of each rename to a name that a
// snapshot has read.
//
// If a table is replaced while a view is open, a query reads the new table as it was when the view was
// opened, which may be before an online schema change has filled it. The server reports no error, and
// the definition can be the same. So that a crash cannot lose the warning, every view is checked before
// the stored state moves past it: the last one by checkLastView, and an earlier one when the snapshot
// resumes.
func (s *session) checkSwaps(ctx context.Context, b *startPoint, info source.ServerInfo, wasRead func(schema.ID) bool) error {
	parser := newTracker(info)
	_, err := s.firstDDL(ctx, b, info.Position, func(d schema.DDL) bool {
		for _, rename := range parser.Renames(d) {
			if wasRead(rename.To) {
				s.warnSwapped(rename.To)
			}
		}
		return false
	})
	if err == nil || !shouldAbortSnapshot(ctx, err) {
		return err
	}
	s.warnUnchecked(err)
	return nil
}

func (s *session) warnUnchecked(err error) {
	s.deps.Logger.Warn("cannot check whether a table was replaced before a snapshot ended", zap.Error(err),
		zap.String("fix", "if a table was renamed during the snapshot, run cdcd verify --repair"))
}

func (s *session) warnSwapped(id schema.ID) {
	s.deps.Logger.Warn("a table was replaced before a snapshot ended, so its topic may lack rows",
		zap.Stringer("table", id), zap.String("fix", "run cdcd verify --repair, or snapshot the table"))
}

// encodeDropOptions returns the value of [event.View.Drops], or "" if the cluster cannot store it.
func (s *session) encodeDropOptions() string {
	if store, ok := s.deps.Store.(Clustered); ok && store.Level() < offsets.Level4 {
		return ""
	}
	return s.cfg.DropOptions()
}

// warnOmittedRows warns if the initial snapshot has left rows to the stream, which may now drop them.
func (s *session) warnOmittedRows(p *event.Progress) {
	if p == nil || !publish.DropsChanges(&s.cfg) && s.cfg.Sources.Published() == nil {
		return
	}
	for _, v := range p.Views {
		if v.Drops == s.cfg.DropOptions() {
			continue
		}
		for _, id := range v.Omitted {
			s.deps.Logger.Warn("an option that drops changes was edited during the initial snapshot, so the topic of a table may lack rows",
				zap.Stringer("table", id), zap.String("fix", "snapshot the table again"))
		}
	}
}

// hasBegun reports whether a snapshot has read any part of one of its tables. The progress omits
// some finished tables.
func hasBegun(p *event.Progress, id schema.ID) bool {
	return !slices.ContainsFunc(p.Tables, func(t *event.TableProgress) bool { return t.ID == id && !t.Begun() })
}

// snapshotRun is the reader of an initial or blocking snapshot.
type snapshotRun struct {
	*snapshot.Reader
	signal  *string // the signal's ID; nil for the initial snapshot
	hazards throttleHazards
	replays bool // see snapshotPlan.replays

	low        event.Position // the position of the view
	rowsBefore int64          // the rows that earlier views have read
}

// markDurable notifies the snapshot reader of the progress that the sink has committed. The
// reader uses this only to limit its read-ahead.
//
// A blocking snapshot is identified by its signal ID. If an ID is reused, the new snapshot
// receives the old snapshot's final progress, and merely reads further ahead.
func (r *snapshotRun) markDurable(s event.State) {
	p := s.Snapshot
	if r.signal != nil {
		p = nil
		if b := s.Signals.Asked(); b != nil && b.Signal == *r.signal {
			p = b.Progress
		}
	}
	if p != nil {
		r.Durable(p)
	}
}

// explainSelect adds the server's error code and SQL state to the error of a user-defined
// SELECT. It omits the server's message, which may quote the statement.
func explainSelect(err error) error {
	if !isSelectError(err) {
		return err
	}
	serverErr, _ := errors.AsType[*mysql.MyError](err)
	return fmt.Errorf("%w (error %d, SQL state %s)", err, serverErr.Code, serverErr.State)
}

// isSelectError reports whether the server rejected a user-defined SELECT.
func isSelectError(err error) bool {
	_, userDefined := errors.AsType[*snapshot.SelectError](err)
	_, fromServer := errors.AsType[*mysql.MyError](err)
	return userDefined && fromServer
}

// previousSnapshotStatus returns the statistics of the interrupted snapshot that is being
// resumed, or the zero Status if that snapshot did not run in this process.
func (s *session) previousSnapshotStatus(p *event.Progress) snapshot.Status {
	if r := s.snapshot.Load(); r != nil && p.Rows > 0 {
		if status := r.Status(); !status.Complete {
			return status
		}
	}
	return snapshot.Status{}
}

// probeTables tests the snapshot queries that the server might reject, before any row is read.
// It tests user-defined SELECT statements, and tables for which the account may lack the SELECT
// privilege.
func probeTables(ctx context.Context, srv *source.Server, info source.ServerInfo, plan *snapshotPlan) error {
	readable := func(t snapshot.Table) bool { return t.Query == "" && info.Grants.Has(source.PrivilegeSelect) }
	return snapshot.Probe(ctx, source.SnapshotSession{Server: srv}, slices.DeleteFunc(slices.Clone(plan.tables), readable))
}

// addSnapshotFix appends a suggested fix to a snapshot error that was caused by an invalid
// SELECT override or a missing SELECT privilege.
func addSnapshotFix(err error, info source.ServerInfo) error {
	table, ok := errors.AsType[*snapshot.TableError](err)
	if isSelectError(err) {
		return fmt.Errorf("%w: correct the SELECT in snapshot.select.statement.overrides", err)
	}
	if !ok || !source.IsDenied(err) {
		return err
	}
	return fmt.Errorf("%w; fix: %s", err, grantSelect(table.ID, info))
}

// isInvalidSelect reports whether a user-defined SELECT failed in a way that a retry cannot
// fix.
func isInvalidSelect(err error) bool {
	return isSelectError(err) && !source.IsTransient(err) && !source.HasCode(err, mysql.ER_TABLE_DEF_CHANGED)
}

// progressLogInterval is how often snapshot progress is logged.
const progressLogInterval = 10 * time.Second

// logProgress logs snapshot progress periodically until the returned function is called.
func (s *session) logProgress(ctx context.Context, r *snapshot.Reader) (end func()) {
	ended := make(chan struct{})
	var done sync.WaitGroup
	done.Go(func() {
		defer panics.Recover(ctx, nil)
		tick := time.NewTicker(progressLogInterval)
		defer tick.Stop()
		for {
			select {
			case <-ended:
				return
			case <-tick.C:
				status := r.Status()
				s.deps.Logger.Info("snapshot progress", zap.Int64("rows", status.Rows), zap.Int64("bytes", status.Bytes), zap.Int("percent", int(100*status.Share())),
					zap.Float64("rows_per_second", math.Round(status.Speed())), zap.Duration("left", status.Left()),
					zap.Int("tables", status.Tables), zap.Int("tables_left", status.Remaining))
			}
		}
	})
	return func() { close(ended); done.Wait() }
}

// maxSnapshotAttempts limits how often a snapshot may fail on a changed table definition
// without making progress.
const maxSnapshotAttempts = 20

// limitSnapshotRetries makes [snapshot.ErrChanged] fatal after maxSnapshotAttempts failures
// without progress.
func (s *session) limitSnapshotRetries(err error, rows int64) error {
	if !errors.Is(err, snapshot.ErrChanged) {
		return err
	}
	if s.rowsAtFailure != rows {
		s.rowsAtFailure, s.snapshotFailures = rows, 0
	}
	if s.snapshotFailures++; s.snapshotFailures < maxSnapshotAttempts {
		return err
	}
	return fmt.Errorf("failed after %d attempts: %v", s.snapshotFailures, err) //nolint:errorlint // not wrapped, so that it is not retried
}

// snapshotSessions returns v's server connections as [snapshot.Session] values.
func (v *view) snapshotSessions() []snapshot.Session {
	out := make([]snapshot.Session, len(v.sessions))
	for i, s := range v.sessions {
		out[i] = source.SnapshotSession{Server: s}
	}
	return out
}

func progressTableIDs(p *event.Progress) (ids []schema.ID) {
	for _, t := range p.Tables {
		ids = append(ids, t.ID)
	}
	return ids
}

// resumeSnapshot opens a new consistent read view for the rows that an interrupted snapshot has
// not read.
func (s *session) resumeSnapshot(ctx context.Context, b *startPoint, history []*schema.Table) (err error) {
	replay, err := s.mustReplay(ctx)
	if err != nil {
		return err
	}
	// The pending backfills determine the snapshot's outputs, so they must be requested first.
	if b.tracker.Contracts() != "" || s.cfg.ContractText != "" {
		if err := s.applyConfig(ctx, b); err != nil {
			return err
		}
		if history, err = s.loadHistory(ctx, b.state.Schema); err != nil {
			return err
		}
	}
	var previous *event.Position
	if last := s.snapshot.Load(); last != nil && last.replays && !s.isFinalized() && b.state.Snapshot.Rows > last.rowsBefore {
		previous = &last.low // otherwise each new view would restart a table for the same DDL
	}
	newRequest := func() (*viewRequest, error) {
		from, err := b.cloneWithTracker(s.info, s.trackerOptions(), history)
		if err != nil {
			return nil, err
		}
		for _, t := range s.recovered {
			from.tracker.Give(t)
		}
		return &viewRequest{
			from: from, progress: b.state.Snapshot, previous: previous, query: s.cfg.Snapshot.Select, outputs: s.newOutputs().Initial(b.state.Signals),
		}, nil
	}
	if s.rowCounts, s.tableBytes, err = estimateTables(ctx, s.srv, progressTableIDs(b.state.Snapshot)); err != nil {
		return err
	}
	if b.snapshot, err = s.newViewOpener().openView(ctx, s.srv, newRequest); err != nil {
		return err
	}
	if replay || b.snapshot.replays {
		b.replayChanges(s.isFinalized())
		if last := s.snapshot.Load(); !s.isFinalized() && s.isTransactional() && (last == nil || !last.replays) {
			s.deps.Logger.Warn("deletes may be lost if the connector restarts again before the initial snapshot ends, because the cluster is not finalized",
				zap.String("fix", "if it restarts, run cdcd verify --repair after the snapshot"))
		}
	}
	s.handleChangedTables(b)
	return nil
}

// handleChangedTables reports or requeues the tables that DDL changed while the initial snapshot was
// interrupted.
func (s *session) handleChangedTables(b *startPoint) {
	s.backfillSkipped(b)
	for id := range b.snapshot.replaced {
		if b.snapshot.progress.PartlyRead(id) {
			s.suspender().WarnReplaced(id)
		}
		if b.tracker.Table(id) != nil && s.snapshotsRows(id) && hasBegun(b.snapshot.progress, id) {
			s.warnSwapped(id) // the previous view may still have been open; see checkSwaps
		}
	}
	for _, id := range b.snapshot.vacated {
		suspended := event.Suspended{ID: id, Signal: event.InitialSignal, Blocking: true}
		b.state.Signals = s.suspender().Suspend(b.state.Signals, suspended)
	}
	if !s.mayDropInserts() {
		return
	}
	// These rows must follow the stream's record of a TRUNCATE, so they need a blocking snapshot.
	for _, t := range b.snapshot.skipped {
		if b.snapshot.missing[t.ID] {
			continue
		}
		var next event.Signals
		if b.state.Signals != nil {
			next = *b.state.Signals
		}
		if !slices.ContainsFunc(next.Blocking, func(r *event.Blocking) bool { return r.Signal == event.InitialSignal && r.Needs(t.ID) }) {
			next.Blocking = append(slices.Clone(next.Blocking), &event.Blocking{Signal: event.InitialSignal, Tables: []event.BlockingTable{{ID: t.ID}}})
			b.state.Signals = &next
		}
	}
}

// mayDropInserts reports whether the stream may omit an inserted row that a snapshot would publish.
// A snapshot then cannot leave a created or truncated table to the stream.
func (c *Connector) mayDropInserts() bool {
	return slices.Contains(c.cfg.Format.Skip, event.Create) || c.cfg.Format.Transforms.DropsRows()
}

// mustReplay reports whether the sink may have rows that the initial snapshot's stored progress lists
// as unread. Only progress that was committed together with its rows is exact. Raft's copy is not: it
// has no row keys, and may be older than the sink's records.
func (s *session) mustReplay(ctx context.Context) (bool, error) {
	if last := s.snapshot.Load(); last != nil && last.replays {
		return true, nil
	}
	if !s.isTransactional() {
		return !s.renewsView, nil
	}
	// Raft's state replaces Kafka's only if a command or an at-least-once session has stored it.
	stored, err := s.deps.Store.Load(ctx)
	return stored.Writer > 0 && !stored.Fenced && stored.State.Snapshot != nil, err
}

// replayChanges makes the stream publish every change since the snapshot began, including those that
// the new view contains. Otherwise a row that was published and then deleted would get no delete.
func (b *startPoint) replayChanges(finalized bool) {
	p := b.snapshot.progress
	if b.snapshot.replays = true; finalized {
		b.state.Snapshot = new(*b.state.Snapshot) // the start may store it before the first row
		b.state.Snapshot.Replay, p.Replay = true, true
	} else { // Progress.Replay cannot be stored, so the new view claims no more than the first
		p.Views[len(p.Views)-1].Low = p.Views[0].Low
	}
}

func (s *session) suspender() incremental.Suspender {
	store, ok := s.deps.Store.(Clustered)
	return incremental.Suspender{Logger: s.deps.Logger, LogOnly: ok && store.Level() < offsets.Level4}
}

// cloneWithTracker returns a copy of b with a new schema tracker, restored from the schema
// history.
func (b *startPoint) cloneWithTracker(info source.ServerInfo, opts []schema.Option, history []*schema.Table) (*startPoint, error) {
	from := *b
	from.tracker = newTracker(info, opts...)
	if err := from.tracker.Restore(history, b.state.Schema); err != nil {
		return nil, fmt.Errorf("restore table definitions from the schema history: %w", err)
	}
	return &from, nil
}

// startSnapshot opens the first consistent read view of the initial snapshot. Streaming later
// starts at the binlog position of that view.
func (s *session) startSnapshot(ctx context.Context, b *startPoint) (err error) {
	if err := retry.Sleep(ctx, s.cfg.Snapshot.Delay); err != nil {
		return err
	}
	request := &viewRequest{from: b, loaded: true, query: s.cfg.Snapshot.Select, outputs: s.newOutputs().Initial(nil)}
	if request.progress, err = s.newInitialProgress(ctx, b.tracker); err != nil {
		return err
	}
	if b.snapshot, err = s.newViewOpener().openView(ctx, s.srv, func() (*viewRequest, error) { return request, nil }); err != nil {
		return err
	}
	b.state.Position, b.state.Snapshot = currentPosition(b.snapshot.low), b.snapshot.progress
	b.loadedAt = b.snapshot.low.Position
	return nil
}
