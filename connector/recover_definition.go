package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/hide/ledger"
	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
	"cdcd/internal/problem/frozen"
	"cdcd/schema"
	"cdcd/source"
)

// errDefinitionRead explains the restart after the server was queried for a missing table
// definition. The next session uses that definition. If the definition was unusable, it
// skips the table, as configured.
var errDefinitionRead = problem.Kind{Code: "table.reloaded", Retry: problem.Always, Class: problem.Schema}.
	New("restarting after a missing table definition was requested from the server")

// recoverDefinition handles an error caused by binlog rows whose table definition is unknown.
// It reads the table's current definition from the server.
//
// If that definition provably fits the rows, the connector restarts and uses it from the rows'
// transaction onward. Otherwise the returned error explains how an operator can supply a
// definition.
//
// A recovered definition is kept only in memory until it is used, so it is read again after a
// crash. instance identifies the MariaDB server that sent the rows.
func (r *binlogReader) recoverDefinition(ctx context.Context, instance string, err error) (outcome, error) {
	u, ok := errors.AsType[*binlog.SchemaError](err)
	switch {
	case !ok, r.deps.Earliest, errors.Is(err, schema.ErrRows), errors.Is(err, ledger.ErrExposed), errors.Is(err, errTableQuery):
		return outcome{}, err
	case u.Map == nil:
		advice := problem.Advise("Cannot determine which tables the statement changes, so set the new definition of each with %s "+
			"(if it changes no table, pass the current definition of any table)", problem.SetSchema("DB.TABLE", u.Group))
		return outcome{}, problem.Kind{Advice: advice}.Wrap(err)
	case slices.ContainsFunc(r.memory.recovered, func(t *schema.Table) bool { return t.ID == u.Table && t.From == u.Group }):
		return outcome{}, fmt.Errorf("%w. This definition was already read from the server for transaction %s and later", err, u.Group)
	}
	r.status.setPhase(Starting, err)
	if errors.Is(err, schema.ErrMismatch) {
		r.marks.Add(mark.Of(mark.Values, u.Table).At(u.Group), "DDL that the binlog lacks has changed the table, and may have changed its existing values")
	}
	t, rejection, queryErr := r.verifyDefinition(ctx, instance, u)
	setSchema := problem.SetSchema(u.Table.String(), u.Group)
	switch {
	case queryErr != nil:
		return outcome{}, queryErr
	case rejection == nil:
		r.memory.recovered = append(r.memory.recovered, schema.Given(t, u.Group, 0))
		r.log.Warn("read a missing table definition from the server and verified it against the binlog",
			zap.Stringer("table", u.Table), zap.Stringer("position", u.Before), zap.String("transaction", u.Group), zap.Error(err))
		r.warnNotSnapshotted(u)
	case r.maySkip(u.Table, err):
		r.memory.unrecoverable[u.Table] = true
	case source.IsNoSuchTable(rejection):
		advice := problem.Advise("The table no longer exists on the server, so stop capturing it, or supply its definition at that binlog position with %s", setSchema)
		return outcome{}, problem.Kind{Advice: advice}.Wrap(err)
	case source.IsDenied(rejection):
		return outcome{}, problem.Errorf("table.definition-denied", "%w. The account lacks the privilege to read the table definition: %w", err, rejection)
	default:
		advice := problem.Advise("Supply the table's definition at that binlog position with %s", setSchema)
		return outcome{}, problem.Kind{Advice: advice}.Errorf("%w, and the server's current definition cannot be used: %w", err, rejection)
	}
	return outcome{fmt.Errorf("%w: %s", errDefinitionRead, u.Table)}, nil
}

// maySkip reports whether the configuration allows skipping the rows of a table after err. That does
// not apply if only a reset has made the table unknown, because its later rows would be skipped too.
func (r *binlogReader) maySkip(id schema.ID, err error) bool {
	unknown := errors.Is(err, schema.ErrUnknownTable) && !frozen.QuotesForgotten(err)
	return unknown && r.cfg.UnknownTables.Skips() && !r.memory.unrecoverable[id] && !r.cfg.Filter.HasContract(id)
}

// verifyDefinition reads the current definition of u.Table from the server, and checks that it
// matches the row event that could not be decoded. Unless the event was logged with
// binlog_row_metadata=FULL, it also checks that no later DDL changed the table.
//
// The second result explains why the definition is unusable. The third reports a failure to
// query the server.
func (r *binlogReader) verifyDefinition(ctx context.Context, instance string, u *binlog.SchemaError) (t *schema.Table, rejection, err error) {
	srv, info, err := inspectServer(ctx, r.cfg.Source())
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = srv.Close() }()
	if sender := (startPoint{server: u.Before.Server, instance: instance}); !sender.isSameServer(info) {
		return nil, nil, fmt.Errorf("%w: got %s, expected %s", binlog.ErrMoved, info.ServerID, u.Before.Server)
	}
	t, rejection, err = readTable(ctx, srv, newTracker(info), u)
	if source.IsDenied(rejection) {
		return nil, fmt.Errorf("%w; fix: %s Then restart the connector", rejection, grantSelect(u.Table, info)), nil
	}
	if rejection != nil || err != nil || u.Map.IsFull() {
		return t, rejection, err
	}
	end, err := srv.Inspect(ctx)
	if err != nil {
		return nil, nil, err
	}
	rejection, err = r.checkUnchanged(ctx, srv, u, end)
	return t, rejection, err
}

// readTable returns the server's current definition of u.Table if it matches the table map
// event in u.
func readTable(ctx context.Context, q schema.Querier, tracker *schema.Tracker, u *binlog.SchemaError) (t *schema.Table, rejection, err error) {
	switch err := schema.LoadTable(ctx, q, tracker, u.Table); {
	case err == nil:
		t, rejection = tracker.Resolve(u.Map)
		return t, rejection, nil
	case isDefinitionUnavailable(err):
		return nil, err, nil
	default:
		return nil, nil, err
	}
}

// isDefinitionUnavailable reports whether err means that the table has no readable definition,
// as opposed to a transient query failure.
func isDefinitionUnavailable(err error) bool {
	return !problem.IsRetryable(err) || source.IsNoSuchTable(err)
}

// checkUnchanged verifies that no DDL changed u.Table between the binlog positions u.Before and
// end.Position. If a statement may have changed the table, the first result describes that
// statement.
func (r *binlogReader) checkUnchanged(ctx context.Context, srv *source.Server, u *binlog.SchemaError, end source.ServerInfo) (rejection, err error) {
	flavor := r.cfg.Flavor.Dialect()
	b := &startPoint{server: u.Before.Server, instance: end.Instance, tls: srv.TLS(), state: event.State{Position: u.Before}}
	passed := true // the scan has reached the rows
	// An error in a row's value or in a reread XA branch contains only a file and offset, which may be
	// those of another binlog in the archive. The scan then starts at the stored position. On MySQL, it
	// omits the transactions between a prepared branch and that position, which is safe because the branch's
	// locks blocked DDL in that range.
	if stored := r.status.get().State.Position; r.cfg.Archive != nil && u.Before.GTIDs == nil && stored.GTIDs != nil && !strings.HasPrefix(u.Group, u.Before.File) {
		stored.File, stored.Offset, passed = "", 0, false
		if b.state.Position, err = position.Needed(stored); err != nil {
			return nil, err
		}
	}
	watch := &ddlWatch{match: func(d schema.DDL) bool {
		return passed && schema.Touches(d, flavor, u.Table) && !schema.MayBeSkipped(d, flavor)
	}}
	err = r.scanBinlog(ctx, b, end.Position, watch, func(schema.ID) bool { return false }, func(item event.Item) (_ bool, err error) {
		if commit, ok := item.(event.Commit); ok && !passed {
			passed, err = position.Covers(commit.Position, event.Position{Flavor: r.cfg.Flavor, GTIDs: event.GTIDText(u.Group)})
		}
		return watch.found != nil, err
	})
	found := watch.found
	if found == nil || err != nil {
		return nil, err
	}
	return fmt.Errorf("%s (transaction %s) may have changed the table after the rows were logged, and the definition cannot be verified without binlog_row_metadata=FULL",
		schema.Describe(*found, flavor), found.Group), nil
}

// warnNotSnapshotted warns that the initial snapshot missed u.Table. It does so only if the
// table was never in the schema history.
func (r *binlogReader) warnNotSnapshotted(u *binlog.SchemaError) {
	// A bare ErrUnknownTable, with no reason appended, means that the table was never in the
	// schema history.
	if r.cfg.Snapshot.EverCopies() && r.cfg.Name != "" && u.Err == schema.ErrUnknownTable { //nolint:errorlint // see above
		r.log.Warn("the existing rows of a table were not snapshotted; run the given command to publish them",
			zap.Stringer("table", u.Table), zap.String("command", snapshotCommand(r.cfg.Name, false, u.Table)))
		r.marks.Add(mark.Of(mark.Incomplete, u.Table).At(u.Group), "the table was unknown during the initial snapshot")
	}
}

// shouldSkip reports whether to skip rows that failed with err, and logs and counts them if so.
// An unknown table is skipped only after recovering its definition has failed. As in Debezium,
// rows that do not match their table's definition are never skipped: the definition is stale,
// so later rows would fail too. Neither are the rows of a contract's table. Workers call it concurrently.
func (r *binlogReader) shouldSkip(rows *event.Rows, err error) bool {
	var mode config.FailureMode
	var reason string
	switch {
	case errors.Is(err, schema.ErrUnknownTable) && r.memory.unrecoverable[rows.Table.ID]:
		mode, reason = r.cfg.UnknownTables, "unknown_table"
	case errors.Is(err, event.ErrDamaged):
		mode, reason = r.cfg.DamagedRows, "damaged"
	}
	if !mode.Skips() || r.cfg.Filter.HasContract(rows.Table.ID) {
		return false
	}
	level := zap.WarnLevel
	if mode == config.SkipOnFailure {
		level = zap.InfoLevel
	}
	at := fmt.Sprintf("%s:%d", rows.Meta.File, rows.Meta.Pos)
	r.marks.Add(mark.Cause{Reason: mark.Skipped, Tables: []schema.ID{rows.Table.ID}, Position: at, Recurs: true}, "a row event that cannot be read was skipped")
	r.deps.Metrics.countSkipped(reason)
	r.log.Log(level, "row event skipped: its changes are not published", zap.String("reason", reason),
		zap.String("file", rows.Meta.File), zap.Uint64("pos", rows.Meta.Pos), zap.String("gtid", gtid.Of(rows.Meta)),
		zap.Stringer("table", rows.Table.ID), zap.Error(err))
	return true
}

// skipFunc returns the function that decides whether to skip an unreadable row event, or nil if
// every such event stops the connector.
func (r *binlogReader) skipFunc() func(*event.Rows, error) bool {
	if !r.cfg.UnknownTables.Skips() && !r.cfg.DamagedRows.Skips() {
		return nil
	}
	return r.shouldSkip
}
