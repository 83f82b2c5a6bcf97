package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/internal/jobs"
	"cdcd/connector/internal/load"
	"cdcd/connector/internal/routing"
	"cdcd/connector/internal/userselect"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// A blocking snapshot reads rows while streaming is paused:
//   - The stream stops after the signal, and the connector opens a consistent read view.
//   - The connector streams past every transaction that the view may contain. This publishes
//     the rows that changed meanwhile.
//   - All other rows are the same in the view as at the new binlog position. The snapshot
//     publishes each of them once, at that position.
//   - Streaming resumes from that position.
//
// After a crash the remaining rows are read in a new view, so the positions of earlier views
// need not be stored.

// runNextBlockingSnapshot takes the first requested blocking snapshot, or aborts it if it
// cannot succeed. If DDL runs while the read view is being opened, it leaves
// the request pending, so that the caller retries.
func (s *session) runNextBlockingSnapshot(ctx context.Context) (outcome, error) {
	// The delay applies to each snapshot, as in AbstractSnapshotChangeEventSource.execute.
	if s.at.state.Signals.NextBlocking().Progress == nil && !s.memory.delayed {
		if err := retry.Sleep(ctx, s.cfg.Snapshot.Delay); err != nil {
			return outcome{}, err
		}
		s.memory.delayed = true
	}
	task := stall.New(ctx, stall.Snapshot, "")
	task.Wait(source.ErrNoResponse)
	srv, info, err := s.at.reinspect(ctx, s.cfg.Source())
	task.Done()
	if err != nil {
		return outcome{}, err
	}
	defer func() { _ = srv.Close() }()
	if result, err := s.catchUp(ctx, info); err != nil || result.restarts() {
		return result, err
	}
	task.Wait(source.ErrNoResponse)
	s.at.snapshot, err = s.openBlockingView(ctx, srv, info)
	task.Done()
	if source.IsNoSuchTable(err) {
		err = s.memory.retries.limitBlocking(err, s.memory.retries.rows, s.at.state.Schema)
	}
	switch {
	case errors.Is(err, load.ErrConcurrentDDL): // stream the DDL statement, then retry
		return outcome{}, nil
	case err != nil && shouldAbortSnapshot(ctx, err):
		s.suspendMissingTables()
		return outcome{}, s.abortBlockingSnapshot(ctx, err)
	case err != nil:
		return outcome{}, err
	}
	for _, conn := range s.at.snapshot.sessions {
		conn.SetSignalSQL(hasSelect(s.at.state.Signals.NextBlocking()))
	}
	if result, err := s.streamTo(ctx, info, s.at.snapshot.end); err != nil || result.restarts() {
		return result, err
	}
	planned, current := s.at.snapshot.progress, s.at.state.Signals.NextBlocking().Progress
	if slices.ContainsFunc(planned.Tables, func(t *event.TableProgress) bool { return t.Begun() && !t.IsComplete() && !current.PartlyRead(t.ID) }) {
		s.at.snapshot.close() // the stream has restarted a table, so the plan is outdated
		s.at.snapshot = nil
		return outcome{}, nil
	}
	s.suspendMissingTables()
	return s.publishBlockingSnapshot(ctx)
}

// catchUp streams to the end of the binlog in info.
func (s *session) catchUp(ctx context.Context, info source.ServerInfo) (outcome, error) {
	// Only a dump detects a restored server, and streamTo opens none if the binlog ends before the position.
	if !hasReached(info.Position, s.at.state.Position) {
		if result, err := s.streamChanges(ctx, info, s.newBound(info.Position)); err != nil || result.restarts() {
			return result, err
		}
	}
	if err := s.checkInterruptedView(ctx, info); err != nil {
		return outcome{}, err
	}
	return s.streamTo(ctx, info, info.Position)
}

// checkInterruptedView calls checkSwaps if the first blocking snapshot has read rows in an earlier view.
// The stream paused when that view was opened.
func (s *session) checkInterruptedView(ctx context.Context, info source.ServerInfo) error {
	request := s.at.state.Signals.NextBlocking()
	if request.Progress == nil || hasReached(s.at.state.Position, info.Position) {
		return nil
	}
	return s.checkSwaps(ctx, s.at, info, func(id schema.ID) bool {
		return slices.ContainsFunc(request.Tables, func(t event.BlockingTable) bool { return t.ID == id }) && hasBegun(request.Progress, id)
	})
}

// suspendMissingTables suspends the unfinished tables of the first blocking snapshot that have no
// definition, and reports the excluded ones. The stream has done so for a backfill.
func (s *session) suspendMissingTables() {
	request := s.at.state.Signals.NextBlocking()
	for _, j := range jobs.OfView(request) {
		captured := s.cfg.Filter.Table(j.Table)
		lost := captured && s.at.tracker.Table(j.Table) == nil
		excluded := !captured && request.Progress != nil // otherwise newBlockingProgress reports it
		if j.Cause != jobs.Backfill && j.Phase != jobs.Done && (lost || excluded) {
			s.queueIn(&s.at.state).Suspend(j, captured)
		}
	}
}

// abortView removes the next blocking snapshot from a state, after it has failed.
func (s *session) abortView(state *event.State, cause error) {
	cause, s.memory.retries = explainSelect(cause), snapshotRetries{}
	if b, waits := s.queueIn(state).AbortView(cause); waits && s.at.tracker.Table(b.Table) != nil { // otherwise loadBackfillTables decides
		s.backfill.Fail(b.Table, cause)
	}
}

// abortBlockingSnapshot removes the snapshot request from the connector's state, and commits
// that state to the sink. The binlog position does not change.
func (s *session) abortBlockingSnapshot(ctx context.Context, cause error) error {
	request := s.at.state.Signals.NextBlocking()
	s.abortView(&s.at.state, cause)
	types := []string{event.Started, event.Aborted}
	if request.Progress != nil {
		types = types[1:]
	}
	if err := s.notify(ctx, nil, types...); err != nil {
		return err
	}
	s.memory.delayed = false
	if jobs.HasReceipt(s.at.state.Signals, request.Signal) { // cdcd snapshot waits for the outcome
		return s.out.storeState(ctx, s.at.state)
	}
	return s.out.commit(ctx, s.at.state)
}

// openBlockingView opens a consistent read view for the first requested blocking snapshot.
func (s *session) openBlockingView(ctx context.Context, srv *source.Server, info source.ServerInfo) (*snapshotPlan, error) {
	request := s.at.state.Signals.NextBlocking()
	var err error
	if s.rowCounts, s.tableBytes, err = estimateTables(ctx, srv, routing.SelectIDs(s.at.tracker.Tables(), s.cfg.Filter.Table)); err != nil {
		return nil, err
	}
	progress := request.Progress
	if progress == nil {
		if progress, err = s.newBlockingProgress(request, info, s.at.tracker); err != nil {
			return nil, err
		}
	}
	if err := s.validateStatements(ctx, request, progress); err != nil {
		return nil, err
	}
	history, err := s.out.loadHistory(ctx, s.at.state.Schema)
	if err != nil {
		return nil, err
	}
	outputs := s.newOutputs().Requested(request.Backfills())
	if request.Signal == event.InitialSignal {
		outputs = afterStream(s.newOutputs().Initial(s.at.state.Signals))
	}
	return s.newViewOpener().openView(ctx, srv, func() (*viewRequest, error) {
		from, err := s.at.cloneWithTracker(info, trackerOptions(&s.cfg), history)
		return &viewRequest{from: from, progress: progress, loaded: true, blocking: true, query: s.blockingQueries(request), outputs: outputs}, err
	})
}

// afterStream adapts the outputs of an initial snapshot for rows that follow streamed records.
func afterStream(initial snapshot.OutputsFunc) snapshot.OutputsFunc {
	return func(t *schema.Table) (*snapshot.Outputs, error) {
		outputs, err := initial(t)
		if outputs == nil {
			return nil, err
		}
		later := slices.Clone(*outputs)
		for i := range later {
			later[i].InitialViews = 0
		}
		return &later, err
	}
}

// errTableMissing means that a blocking snapshot cannot read the rest of a table.
var errTableMissing = problem.New("snapshot.table-missing", "the table was dropped or renamed during the snapshot, or its definition is unknown, or it is no longer captured")

// errNoSnapshotTables means that every table in a signal was skipped.
var errNoSnapshotTables = problem.New("signal.no-table", "none of the requested tables can be snapshotted")

// newBlockingProgress returns the initial progress of a blocking snapshot. It logs and skips
// tables that cannot be snapshotted.
func (s *session) newBlockingProgress(request *event.Blocking, info source.ServerInfo, tracker *schema.Tracker) (*event.Progress, error) {
	known := map[schema.ID]bool{}
	for _, t := range tracker.Tables() {
		known[t.ID] = true
	}
	unread := tracker.Unread()
	var ids []schema.ID
	for _, t := range request.Tables {
		reason := ""
		switch {
		case !s.cfg.Filter.Table(t.ID):
			reason = "the table is not captured"
		case s.cfg.Filter.Signals(t.ID):
			reason = "the table is the signal table"
		case unread[t.ID] != "":
			reason = "cannot parse the table definition: " + unread[t.ID]
		case !known[t.ID]:
			reason = "the table does not exist"
		case !slices.Contains(ids, t.ID):
			ids = append(ids, t.ID)
		}
		if reason != "" {
			s.log.Warn("skipping a table in a blocking snapshot", zap.String("signal", request.Signal), zap.Stringer("table", t.ID), zap.String("reason", reason))
		}
	}
	if len(ids) == 0 {
		return nil, errNoSnapshotTables
	}
	p, err := s.newProgress(info, ids)
	p.Views = []event.View{{}}
	return p, err
}

// blockingQueries returns a function that looks up the signal's SELECT statement for a table,
// or "" if there is none. A backfill and the rest of an initial snapshot use
// snapshot.select.statement.overrides.
func (s *session) blockingQueries(request *event.Blocking) func(schema.ID) string {
	if _, ok := request.Backfills(); ok || request.Signal == event.InitialSignal {
		return func(id schema.ID) string { return userselect.Parse(s.cfg.Snapshot.Select(id)).Text }
	}
	selects := map[schema.ID]string{}
	for _, t := range slices.Backward(request.Tables) {
		selects[t.ID] = t.Select
	}
	return func(id schema.ID) string { return userselect.Parse(selects[id]).Text }
}

// hasSelect reports whether a blocking snapshot's signal contains a SELECT statement.
func hasSelect(request *event.Blocking) bool {
	return slices.ContainsFunc(request.Tables, func(t event.BlockingTable) bool { return t.Select != "" })
}

// validateStatements checks the signal's SELECT statements on the server, skipping tables that
// are already finished. It uses a separate connection that rejects multi-statement queries. The
// snapshot's own connections would execute such a query.
func (s *session) validateStatements(ctx context.Context, request *event.Blocking, progress *event.Progress) error {
	for _, t := range request.Tables {
		if t.Condition != 0 && s.cfg.Filter.Table(t.ID) && slices.ContainsFunc(progress.Tables, func(p *event.TableProgress) bool { return p.ID == t.ID && !p.IsComplete() }) {
			return fmt.Errorf("snapshot table %s: %w", t.ID, event.ErrConditionLost)
		}
	}
	query := s.blockingQueries(request)
	if !slices.ContainsFunc(progress.Tables, func(p *event.TableProgress) bool { return query(p.ID) != "" }) {
		return nil
	}
	srv, err := source.DialUser(ctx, s.cfg.Source(), snapshot.Settings()...)
	if err != nil {
		return err
	}
	defer func() { _ = srv.Close() }()
	srv.SetSignalSQL(hasSelect(request))
	for _, p := range progress.Tables {
		statement := query(p.ID)
		if statement == "" || p.IsComplete() || s.at.tracker.Table(p.ID) == nil || !s.cfg.Filter.Table(p.ID) {
			continue
		}
		switch _, err := srv.Query(ctx, "SELECT 1 FROM ("+statement+") AS given LIMIT 0"); {
		case errors.Is(err, source.ErrSlowFilter):
			return fmt.Errorf("snapshot table %s: %w", p.ID, err)
		case err != nil:
			return fmt.Errorf("snapshot table %s: %w", p.ID, &snapshot.SelectError{Err: err})
		}
	}
	return nil
}

// publishBlockingSnapshot publishes the rows of the open blocking snapshot, labelled with the
// binlog position at which streaming paused.
func (s *session) publishBlockingSnapshot(ctx context.Context) (outcome, error) {
	request := *s.at.state.Signals.NextBlocking()
	if s.at.lastTxn != nil {
		request.GTID, request.Thread = s.at.lastTxn.GTID, s.at.lastTxn.Thread
	}
	s.at.snapshot.meta = s.at.snapshot.blockingMeta(s.at.state.Position, &request)
	if request.Progress == nil {
		request.Tables = slices.DeleteFunc(slices.Clone(request.Tables), func(t event.BlockingTable) bool { return !s.at.snapshot.hasTable(t.ID) })
		if err := errors.Join(s.notify(ctx, nil, event.Started), s.notifyResolved(ctx, s.at, s.at.snapshot.hasTable), s.publishBlockingSchema(ctx)); err != nil {
			return outcome{}, err
		}
	}
	request.Progress = s.at.snapshot.progress
	var ids []schema.ID
	for _, t := range request.Tables {
		ids = append(ids, t.ID)
	}
	s.at.snapshot.signal, s.at.snapshot.notices = &request.Signal, s.newNotices(ids, nil)
	var missing error
	repair := s.beginRepair(jobs.OfView(&request))
	if i := slices.IndexFunc(ids, func(id schema.ID) bool { return s.at.snapshot.missing[id] && request.Needs(id) }); i >= 0 {
		missing = &snapshot.TableError{ID: ids[i], Err: errTableMissing}
	}
	abort := func(state *event.State, err error) bool {
		if err = s.memory.retries.limitBlocking(err, request.Progress.Rows, s.at.state.Schema); !shouldAbortSnapshot(ctx, err) {
			return false
		}
		s.abortView(state, err)
		return true
	}
	s.at.snapshot.wrap = func(rows Source) Source {
		return &blockingRows{Source: rows, state: s.at.state, request: request, missing: missing, abort: abort}
	}
	log := s.log.With(zap.String("signal", request.Signal))
	log.Info("starting a blocking snapshot", zap.Stringer("position", s.at.state.Position), zap.Int("tables", len(s.at.snapshot.tables)))
	if result, err := s.publishSnapshotRows(ctx); err != nil || result.restarts() {
		return result, err
	}
	s.memory.delayed, s.memory.retries = false, snapshotRetries{}
	status := s.status.snapshot.Load().Status()
	log.Info("the blocking snapshot has ended", zap.Bool("complete", status.Complete), zap.Int64("rows", status.Rows), zap.Duration("took", status.Took()))
	if !status.Complete {
		return outcome{}, nil
	}
	return outcome{}, s.endRepair(ctx, repair)
}

// hasTable reports whether the snapshot includes a table.
func (plan *snapshotPlan) hasTable(id schema.ID) bool {
	return slices.ContainsFunc(plan.tables, func(t snapshot.Table) bool { return t.Table.ID == id })
}

// blockingMeta returns the source metadata for the rows of a blocking snapshot. As in Debezium,
// it contains the GTID and thread ID of the last transaction before the snapshot.
func (v *view) blockingMeta(at event.Position, request *event.Blocking) event.Meta {
	if at.File == "" {
		at = v.high.Position
	}
	m := event.Meta{ServerID: v.low.ReplicaID, File: at.File, Pos: at.Offset}
	if request.GTID != "" || request.Thread != 0 {
		m.Txn = &event.Txn{GTID: request.GTID, Thread: request.Thread, HasThread: request.Thread != 0}
	}
	return m
}

// shouldAbortSnapshot reports whether err is permanent and affects only the snapshot, not the
// stream. A failed snapshot request must not stop the connector.
func shouldAbortSnapshot(ctx context.Context, err error) bool {
	if ctx.Err() != nil || isOwnershipLost(err) || errors.Is(err, source.ErrAccess) {
		return false
	}
	if isSelectError(err) { // the signal's SELECT is at fault, not the table
		return isInvalidSelect(err)
	}
	return !problem.IsRetryable(err)
}
