package binlog

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// ErrStatementUnsure means that DML in statement format may have changed captured tables. It is
// wrapped with the reason.
var ErrStatementUnsure = problem.Kind{Code: "binlog.statement-format", Link: problem.BinlogLink}.
	New("statement-format DML may have changed captured tables; set binlog_format=ROW in all sessions")

// TableLookup is the result of looking up a table that statement-format DML refers to.
type TableLookup struct {
	There bool   // the table or view exists
	Doubt string // why DML on this table may change others; "" if it cannot
	// Grant is the statement that would let the account resolve Doubt, or "".
	Grant string
	// Cascade is a captured table to which updates or deletes cascade, or zero.
	Cascade schema.ID
}

// catalog is an optional extension of [Tables], implemented by *schema.Tracker. If it is not
// implemented, the reader checks only the tables that statement-format DML names, and misses
// indirect changes such as those by triggers.
type catalog interface {
	// Stored returns a table name in the letter case that the server stores
	// (lower_case_table_names).
	Stored(schema.ID) schema.ID
	// Holds reports whether the match function returns true for any table in the database.
	Holds(database string, match func(schema.ID) bool) bool
}

// onDMLOrDDL handles all statements except transaction control.
func (r *reader) onDMLOrDDL(h *header, start uint64, q queryEvent) error {
	if r.noOpAlter {
		return r.commitGroup()
	}
	d, err := r.buildDDL(q)
	if err != nil {
		return err
	}
	e := schema.EffectsOf(d, r.cfg.flavor.Dialect())
	r.normalizeNames(&e)
	s := dbSession{server: h.ServerID, thread: q.thread, threadSpecific: h.Flags&flagThreadSpecific != 0}
	if e.Rows || e.Calls {
		if err := r.checkStatementDML(s, q, e); err != nil {
			return err
		}
	}
	if e.Rows {
		if r.txn == nil {
			return nil
		}
		r.checkStatementCascades(s, d, e.Tables)
		return r.endStatement()
	}
	onBaseTable := q.vars.atomic && !e.Truncates && e.Like == (schema.ID{})
	opensNoTable := len(e.Tables) == 0 && e.Like == (schema.ID{}) // such as DROP TABLE, which always has the flag
	explained := onBaseTable || opensNoTable || e.ThreadSpecific || (e.Fills && r.inTxn)
	d.MayUseTemporary = s.threadSpecific && !onBaseTable && !opensNoTable && !e.Fills && !r.tempTables.complete
	s.threadSpecific = r.tempTables.isFlagUnexplained(s, e, explained) && !onBaseTable
	d.RowsLeftOut = e.Fills && (r.excludedSource || !r.cfg.capture(e.Tables[0]))
	if e.Drops {
		r.warnShadowed(s, e.Tables)
	}
	target := r.tempTables.trackStatement(s, e)
	if target == targetUncertain && r.keepsRowFormat(d, e) {
		target = targetBase // the rows are read alike in both cases
	}
	if target == targetUncertain && (!e.Truncates || r.cfg.capture(e.Tables[0])) {
		d.Doubt = "the session may have a temporary table of that name, created before cdcd started reading"
	}
	r.origin.tags = r.cfg.tagger.extractTags(q.text, r.session)
	return r.onDDL(h, start, d, s, target)
}

// affectsRows matches the statements that keep all columns, but may change how rows are logged.
var affectsRows = regexp.MustCompile(`(?i)(\b|\d)(ENGINE|UNIQUE|REPLACE)\b`)

// keepsRowFormat reports whether a statement changes no column, unique key or engine of a known table.
func (r *reader) keepsRowFormat(d schema.DDL, e schema.Effects) bool {
	if !schema.KeepsColumns(d, r.cfg.flavor.Dialect()) || affectsRows.MatchString(d.Statement) {
		return false
	}
	t, text := r.cfg.tables.Table(e.Tables[0]), strings.ToLower(d.Statement)
	removes := strings.Contains(text, "drop") || strings.Contains(text, "rename")
	return t != nil && t.PrimaryKey && !slices.ContainsFunc(t.Indexes, func(ix schema.Index) bool {
		return removes && ix.Unique && strings.Contains(text, strings.ToLower(ix.Name))
	})
}

// mayLinkTables matches every statement after which DML on one table may change another.
var mayLinkTables = regexp.MustCompile(`(?i)(\b|\d)(TRIGGER|REFERENCES|UNION)\b`)

// noteIsolated maintains r.isolated after a DDL statement.
func (r *reader) noteIsolated(d schema.DDL, changes []schema.Change) {
	if len(r.isolated) >= maxLookups {
		clear(r.isolated)
	}
	for _, c := range changes {
		delete(r.isolated, c.Previous)
		switch {
		case c.Kind == schema.Created && c.Table.Engine != "MRG_MyISAM" && !schema.MayBeSkipped(d, r.cfg.flavor.Dialect()):
			r.isolated[c.ID] = true
		case c.Kind != schema.Altered && c.Kind != schema.Truncated:
			delete(r.isolated, c.ID)
		}
	}
	if len(r.isolated) > 0 && mayLinkTables.MatchString(d.Statement) {
		clear(r.isolated)
	}
}

// warnShadowed warns if a dropped temporary table has the name of a base table, and was created before
// the Tailer started. The server logs the drop of every temporary table whose statements it has logged.
func (r *reader) warnShadowed(s dbSession, dropped []schema.ID) {
	for _, id := range dropped {
		if r.cfg.logger != nil && !r.tempTables.complete && !r.tempTables.contains(s, id) && r.cfg.tables.Table(id) != nil && !slices.Contains(r.tempTables.reported, id) {
			r.tempTables.reported = append(r.tempTables.reported, id)
			r.cfg.marks.Warn(r.cfg.logger, mark.Of(mark.Values, id), "a temporary table has shadowed a base table of the same name, so cdcd may have applied DDL to the wrong one; run cdcd verify",
				zap.Stringer("table", id), zap.String("file", r.file))
		}
	}
}

// normalizeNames converts the table names in e to the letter case that the server stores
// (lower_case_table_names).
func (r *reader) normalizeNames(e *schema.Effects) {
	c, ok := r.cfg.tables.(catalog)
	if !ok {
		return
	}
	for _, ids := range [][]schema.ID{e.Tables, e.To} {
		for i := range ids {
			ids[i] = c.Stored(ids[i])
		}
	}
	e.Like = c.Stored(e.Like)
}

// checkStatementDML returns an error if statement-format DML may have changed a captured table.
func (r *reader) checkStatementDML(s dbSession, q queryEvent, e schema.Effects) error {
	c, hasCatalog := r.cfg.tables.(catalog)
	if r.excludedSource || (hasCatalog && !r.changesCaptured(c, q.vars.databases)) {
		return nil
	}
	if e.Rows {
		for _, id := range e.Tables {
			if err := r.checkDMLTarget(s, id, hasCatalog); err != nil {
				return err
			}
			if child := r.lookups[id].Cascade; child.Name != "" && !r.tempTables.contains(s, id) && mayCascade.MatchString(q.text) {
				return fmt.Errorf("table %s: its changes cascade to %s: %w", id, child, ErrStatementUnsure)
			}
		}
	}
	if e.Calls && hasCatalog {
		return fmt.Errorf("the statement calls a stored function: %w", ErrStatementUnsure)
	}
	return nil
}

// mayCascade matches all DML that can change existing rows.
var mayCascade = regexp.MustCompile(`(?i)(\b|\d)(UPDATE|DELETE|REPLACE)\b`)

// changesCaptured reports whether a statement changes a database that contains a captured
// table. It returns true if the event does not list the changed databases, as on MariaDB.
func (r *reader) changesCaptured(c catalog, databases []byte) bool {
	if databases == nil {
		return true
	}
	return slices.ContainsFunc(strings.Split(string(databases), "\x00"), func(name string) bool {
		return name != "" && c.Holds(c.Stored(schema.ID{Database: name}).Database, r.cfg.capture)
	})
}

// checkDMLTarget returns an error if the table that a statement changes is captured, or if
// changing it may affect a captured table.
func (r *reader) checkDMLTarget(s dbSession, id schema.ID, hasCatalog bool) error {
	t := r.cfg.tables.Table(id)
	switch {
	case r.tempTables.contains(s, id):
		return nil
	case t != nil && r.cfg.capture(t.ID) && !r.isUnchanged(t):
		return problem.Locatef("table %s: %w", t.ID, r.statementDMLError(t))
	case !hasCatalog || id.IsSystem(), t != nil && r.isUnchanged(t) && r.capturesOnlyTransactional():
		return nil
	case id.Name == "":
		return fmt.Errorf("cannot determine which table the statement changes: %w", ErrStatementUnsure)
	}
	named, cached := r.lookups[id]
	switch {
	case !cached && r.cfg.lookupTable != nil:
		return &lookupNeededError{id}
	case !cached:
		named.Doubt = "the statement may also change other tables"
	case named.Doubt == "" && t != nil && (r.isUnchanged(t) || r.isolated[id]):
		return nil
	case !named.There && s.threadSpecific:
		return nil // assume a temporary table, which is never captured
	case !named.There:
		named.Doubt = "the table no longer exists"
	case named.Doubt == "" && t == nil && r.cfg.capture(id):
		return problem.Locatef("table %s: %w", id, ErrStatementDML)
	}
	if named.Doubt == "" {
		return nil
	}
	if named.Grant != "" {
		return &privilegeError{id, named.Grant}
	}
	return fmt.Errorf("table %s: %s: %w", id, named.Doubt, ErrStatementUnsure)
}

// privilegeError is an [ErrStatementUnsure] that a privilege probably ends, so no transaction needs to be skipped.
type privilegeError struct {
	table schema.ID
	grant string
}

func (e *privilegeError) Error() string {
	return fmt.Sprintf("table %s was written in statement format, as by pt-table-checksum, and the account cannot see whether it has triggers; run %s", e.table, e.grant)
}

func (*privilegeError) Is(target error) bool { return target == ErrStatementUnsure }

func (*privilegeError) Problem() problem.Kind {
	return problem.Kind{Code: "binlog.statement-privilege", Link: problem.BinlogLink, Advice: problem.Advise("then run %s", problem.Resume())}
}

// isUnchanged reports whether t is system-versioned, and the GTID event proves that the transaction
// changed none of its rows. In row format too, MariaDB logs the text of a statement that only adds a
// history partition. The triggers of t may still have changed non-transactional tables.
func (r *reader) isUnchanged(t *schema.Table) bool {
	transactional, _ := t.Transactional()
	_, versioned := t.RowTimes()
	return r.lastGTID.readOnly && transactional && versioned
}

// capturesOnlyTransactional reports whether all captured tables are transactional.
func (r *reader) capturesOnlyTransactional() bool {
	c, ok := r.cfg.tables.(interface{ Tables() []*schema.Table })
	return ok && !slices.ContainsFunc(c.Tables(), func(t *schema.Table) bool {
		transactional, _ := t.Transactional()
		return !transactional && r.cfg.capture(t.ID)
	})
}

// lookupNeededError means that a table must be looked up on the server before the event can be
// handled.
type lookupNeededError struct{ table schema.ID }

func (q *lookupNeededError) Error() string {
	return "table " + q.table.String() + " has not been looked up on the server"
}

// deferredEvent is a statement-format DML event that must be retried, because the lookup of its
// table on the server failed or was canceled. No other event is read until the lookup succeeds,
// so the body field and reader.header stay valid.
type deferredEvent struct {
	lookup *lookupNeededError
	start  uint64
	body   []byte
}

// maxLookups limits the number of cached table lookups.
const maxLookups = 1 << 10

// handleEventError handles an error from the current event. For a lookupNeededError it looks up
// the table and retries the event. Any other error ends the stream.
func (r *reader) handleEventError(ctx context.Context, err error, start uint64, body []byte) error {
	for ; err != nil; err = r.handleEvent(&r.header, start, body) {
		q, ok := errors.AsType[*lookupNeededError](err)
		if !ok {
			return r.failAt(start, r.adviseSkip(err))
		}
		named, err := r.cfg.lookupTable(ctx, q.table)
		if checker, ok := r.cfg.tables.(serverChecker); ok && err == nil && named.Doubt == "" && !r.isolated[q.table] {
			err = checker.CheckSkippedDML(q.table, r.beforeStatement(start))
		}
		if err != nil {
			r.deferred = &deferredEvent{q, start, body}
			return r.annotateError(start, fmt.Errorf("cannot look up table %s on the server: %w", q.table, err))
		}
		if len(r.lookups) >= maxLookups {
			clear(r.lookups)
		}
		r.lookups[q.table] = named
	}
	return nil
}

// beforeStatement returns the position before the transaction of the statement at an offset.
func (r *reader) beforeStatement(start uint64) event.Position {
	if r.txn == nil { // the server logs no GTID events
		return event.Position{Flavor: r.cfg.flavor, Server: r.cfg.server, File: r.file, Offset: start}
	}
	return r.beforeTransaction()
}

// skippableError is an error in a transaction whose changes cannot be determined, with the
// command that skips it.
type skippableError struct{ error }

func (e skippableError) Unwrap() error { return e.error }

// Skippable asks the consumer to deliver all earlier transactions before it reports the error,
// because the command would skip them too.
func (skippableError) Skippable() {}

// adviseSkip adds the command that skips the current transaction to err, if that is the remedy.
func (r *reader) adviseSkip(err error) error {
	skippable := slices.ContainsFunc([]error{ErrStatementDML, ErrStatementUnsure, ErrEngine, ErrSavepoint}, func(known error) bool { return errors.Is(err, known) })
	if _, needsGrant := errors.AsType[*privilegeError](err); !skippable || needsGrant || errors.Is(err, txnVersionedError{}) {
		return err
	}
	advice := problem.Advise("To skip the transaction, run %s with the position at which it ends, then run %s", problem.ResetOffsets("FILE:OFFSET"), problem.Repair())
	if r.gtids != nil && r.pendingGTID != nil {
		advice = problem.Advise("To skip the transaction, run %s, then run %s", problem.ResetToPosition(r.gtids.Add(r.pendingGTID).String()), problem.Repair())
	}
	return skippableError{problem.Kind{Advice: advice}.Wrap(err)}
}

// statementDMLError returns the error for a change to t that was logged in statement format.
func (r *reader) statementDMLError(t *schema.Table) error {
	_, versioned := t.RowTimes()
	switch {
	case r.cfg.flavor == event.MariaDB && t.NumbersTransactions():
		return txnVersionedError{}
	case r.cfg.flavor == event.MariaDB && versioned:
		return fmt.Errorf("%w (in ROW format, adding an AUTO history partition also causes this)", ErrStatementDML)
	}
	return ErrStatementDML
}

// txnVersionedError is the ErrStatementDML for a table that is system-versioned by transaction
// id. MariaDB never logs such a table in row format.
type txnVersionedError struct{}

func (txnVersionedError) Error() string {
	return "the table is system-versioned by transaction id, so MariaDB logs no rows for it"
}

func (txnVersionedError) Problem() problem.Kind {
	return problem.Kind{Code: "binlog.versioned-table", Link: problem.BinlogLink, Advice: problem.StartOver("add it to table.exclude.list, or version it by time and")}
}

func (txnVersionedError) Is(target error) bool { return target == ErrStatementDML }
