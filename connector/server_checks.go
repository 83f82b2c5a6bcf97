package connector

import (
	"context"
	"fmt"
	"strings"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/cascade"
	"cdcd/connector/internal/confirm"
	"cdcd/connector/internal/plan"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/internal/base/panics"
	"cdcd/internal/contract/publish"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/source"
)

func (s *session) newChecker(b *startPoint) *confirm.Checker {
	return &confirm.Checker{
		Source: s.cfg.Source(), Binlog: s.reader.binlogConfig(b), Tracker: b.tracker, Encoder: s.encoder, Logger: s.log, Marks: s.marks,
		NewTracker: func() *schema.Tracker { return newTracker(s.info) }, IsSameServer: b.isSameServer, IsPermanent: isDefinitionUnavailable,
	}
}

// correctLabels replaces the ENUM and SET labels that the schema history stores with "?".
func (s *session) correctLabels(ctx context.Context, b *startPoint) error {
	checker := s.newChecker(b)
	added, corrected, err := checker.StoredLabels(ctx, s.srv, b.state.Position)
	if err != nil {
		return err
	}
	for i := 0; b.snapshot != nil && i < len(b.snapshot.tables); i++ {
		t := &b.snapshot.tables[i]
		if t.Table, err = checker.CurrentLabels(ctx, s.srv, t.Table); err != nil {
			return err
		}
	}
	if len(added) == 0 {
		return nil
	}
	for _, id := range corrected {
		if !b.initial {
			s.warnCorrectedLabels(id)
		}
	}
	b.state.Schema, b.reconfigured = b.tracker.Version(), true
	return s.out.storeTables(ctx, added)
}

func (s *session) warnCorrectedLabels(id schema.ID) {
	s.marks.Warn(s.log, mark.Of(mark.Values, id), "corrected the ENUM or SET labels of a table; earlier records have ? for each four-byte character",
		zap.Stringer("table", id), zap.String("fix", "run "+message.Command("verify", "--repair", s.cfg.Name)))
}

// checkedTracker adds the methods with which package binlog checks a statement on the server.
type checkedTracker struct {
	*warningTracker
	checker *confirm.Checker
	ctx     context.Context //nolint:containedctx // the reader applies a statement without a context
	keys    *publish.KeyWatch
}

// watchCascades reads the foreign keys that lead to captured tables, in the background.
func (s *session) watchCascades(ctx context.Context) (stop func()) {
	if s.plan.Action == plan.Inspect || !s.cfg.Snapshot.Streams() {
		return func() {}
	}
	info := s.info
	logged, _ := advice.LogsCascades(ctx, s.srv, &s.cfg, info) // false is the safe result
	s.cascades = cascade.NewWatch(cascade.Config{
		Connector: &s.cfg, Server: info, Tracker: s.at.tracker, Untracked: newTracker(info), Marks: s.marks, IsPermanent: isDefinitionUnavailable,
		Report: func(keys advice.CascadingKeys, err error) {
			s.deps.Metrics.cascadingKeys.Set(float64(s.advisor.WarnCascades(info, keys, err)))
		},
		Logged: logged, Start: s.at.state.Position,
	})
	return panics.Go(ctx, s.cascades.Run)
}

// addChecks makes the stream's dump check its statements and set marks.
func (s *session) addChecks(ctx context.Context, info source.ServerInfo, cfg *binlog.Config) error {
	if s.plan.Action == plan.Inspect { // which reads definitions on demand instead of tracking them
		return nil
	}
	tracker, err := s.newWarningTracker(ctx, info)
	cfg.Tables, cfg.Marks = &checkedTracker{tracker, s.newChecker(s.at), ctx, publish.NewKeyWatch(&s.cfg, s.encoder, s.log, s.marks)}, s.marks
	cfg.Cascades = s.cascades
	return err
}

// WatchesExcluded reports whether InspectExcluded needs the changes of a table.
func (t *checkedTracker) WatchesExcluded(table *schema.Table) bool {
	return t.s.inbox.IsReading(table.ID) && t.keys.Watches(table)
}

// InspectExcluded receives the changes of excluded GTID sources.
func (t *checkedTracker) InspectExcluded(r *event.Rows) { t.keys.CheckExcluded(r) }

// CheckRename calls [confirm.Checker.Rename].
func (t *checkedTracker) CheckRename(d *schema.DDL, before event.Position) (bool, error) {
	return t.checker.Rename(t.ctx, d, before)
}

// CheckSkippedDML calls [confirm.Checker.SkippedDML].
func (t *checkedTracker) CheckSkippedDML(id schema.ID, before event.Position) error {
	return t.checker.SkippedDML(t.ctx, id, before)
}

// errTableQuery ends a session after a temporary failure. The next session applies the DDL again.
var errTableQuery = problem.Kind{Code: "table.query", Retry: problem.Always, Class: problem.Source}.
	New("cannot query the definition of a changed table")

// CheckChanges checks the labels, definitions and foreign keys after a statement. An error restarts
// the session. It does not wrap its cause, for which the reader would reconnect and apply the statement twice.
func (t *checkedTracker) CheckChanges(d schema.DDL, before event.Position, changes []schema.Change) error {
	if err := t.checker.ChangedLabels(t.ctx, d, before, changes); err != nil {
		return fmt.Errorf("%w: %w", errTableQuery, problem.Quote(err))
	}
	if err := t.checker.ChangedTables(t.ctx, d, before, changes); err != nil {
		return fmt.Errorf("%w: %w", errTableQuery, problem.Quote(err))
	}
	t.s.cascades.Follow(d, before, changes)
	t.queueLabelChecks(changes, before, d.Group)
	return nil
}

// newLabelWatch returns a function that runs [confirm.Checker.WatchLabels] until its context ends.
func (s *session) newLabelWatch(tables []*schema.Table) func(context.Context) {
	for _, t := range tables {
		if routing.PublishesRows(s.cfg.Filter, t.ID) {
			s.labels.Add(t, s.at.state.Position, "")
		}
	}
	checker, release := s.newChecker(new(*s.at)), s.info.Release // the session changes s.at
	checker.Tracker = checker.NewTracker()
	return func(ctx context.Context) {
		checker.WatchLabels(ctx, &s.labels, release, func(id schema.ID, columns []string) { warnDamagedLabels(s.log, s.marks, id, columns) })
	}
}

// inspectStatementTable checks whether a write to a table may also change other tables, for
// example through triggers. It is used for writes logged with binlog_format=STATEMENT. It
// queries the table's current definition, normally soon after the write.
func (r *binlogReader) inspectStatementTable(ctx context.Context, id schema.ID) (binlog.TableLookup, error) {
	srv, info, err := inspectServer(ctx, r.cfg.Source())
	if err != nil {
		return binlog.TableLookup{}, err
	}
	defer func() { _ = srv.Quit() }()
	lookup, err := queryStatementTable(ctx, srv, info, id)
	if err == nil && lookup.There && lookup.Doubt == "" && info.LogsCascades { // otherwise the children get a mark
		lookup.Cascade, err = advice.FindCascade(ctx, srv, id, r.cfg.Filter.Table)
	}
	return lookup, err
}

func queryStatementTable(ctx context.Context, s source.Querier, info source.ServerInfo, id schema.ID) (binlog.TableLookup, error) {
	tables, err := s.Query(ctx, fmt.Sprintf("SELECT TABLE_TYPE, ENGINE FROM information_schema.TABLES WHERE TABLE_SCHEMA = %s AND TABLE_NAME = %s",
		hexText(id.Database), hexText(id.Name)))
	if err != nil {
		return binlog.TableLookup{}, fmt.Errorf("look up the table in information_schema: %w", err)
	}
	grant := fmt.Sprintf("GRANT SELECT, TRIGGER ON %s TO %s", schema.Backquoted(id), info.Account)
	switch {
	case len(tables) == 0 && info.Grants.HasOn(source.PrivilegeSelect, id):
		return binlog.TableLookup{}, nil
	case len(tables) == 0:
		return binlog.TableLookup{There: true, Doubt: "the account lacks the privileges to see the table", Grant: grant}, nil
	case strings.Contains(tables[0][0].String, "VIEW"):
		return binlog.TableLookup{There: true, Doubt: "it is a view"}, nil
	case strings.EqualFold(tables[0][1].String, "MRG_MyISAM"):
		return binlog.TableLookup{There: true, Doubt: "it is a MERGE table"}, nil
	case !info.Grants.HasOn(source.PrivilegeTrigger, id):
		return binlog.TableLookup{There: true, Doubt: "the account lacks the privilege to list its triggers", Grant: grant}, nil
	}
	triggers, err := s.Query(ctx, fmt.Sprintf("SELECT 1 FROM information_schema.TRIGGERS WHERE EVENT_OBJECT_SCHEMA = %s AND EVENT_OBJECT_TABLE = %s LIMIT 1",
		hexText(id.Database), hexText(id.Name)))
	if err != nil {
		return binlog.TableLookup{}, fmt.Errorf("look up triggers: %w", err)
	}
	if len(triggers) > 0 {
		return binlog.TableLookup{There: true, Doubt: "it has triggers"}, nil
	}
	return binlog.TableLookup{There: true}, nil
}

// hexText returns an SQL string expression for s that needs no escaping.
func hexText(s string) string { return fmt.Sprintf("CONVERT(x'%x' USING utf8mb4)", s) }
