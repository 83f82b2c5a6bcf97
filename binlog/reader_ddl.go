package binlog

import (
	"errors"
	"strings"

	"cdcd/binlog/internal/column"
	"cdcd/event"
	"cdcd/schema"
)

// buildDDL converts a QUERY event to the input of the schema tracker.
func (r *reader) buildDDL(q queryEvent) (schema.DDL, error) {
	text, err := q.utf8Text()
	charset, _ := schema.CollationCharset(uint64(q.vars.serverCollation))
	executed := q.vars.atomic || r.inTxn || r.cfg.flavor == event.MariaDB
	return schema.DDL{
		Database: q.database, Statement: text, SQLMode: q.vars.sqlMode, ServerCharset: charset,
		Literals:           column.Literals{Client: q.vars.clientCharset, Connection: q.vars.connection},
		ImplicitTimestamps: r.implicitTimestamps(q.vars), Failed: q.failed,
		Executed: executed,
		// An unknown status variable hides the XID that follows it.
		NotAtomic: !executed && q.vars.unknown == 0 && !strings.HasPrefix(r.format.serverVersion, "5."),
	}, err
}

// onDDL applies a DDL statement to the table definitions. A standalone statement is committed
// immediately. CREATE TABLE ... SELECT is logged inside a transaction and commits with it.
func (r *reader) onDDL(h *header, start uint64, d schema.DDL, s dbSession, target targetKind) error {
	if r.action == actionReread {
		return errNotPrepared
	}
	if r.txn == nil {
		r.txn = &event.Txn{File: r.file, Pos: start}
	}
	d.Group = r.txn.ID()
	// The server generates the text of CREATE TABLE ... SELECT, of CREATE TABLE ... LIKE a temporary
	// table, and of a table with a generated invisible primary key.
	d.Printed = strings.HasPrefix(d.Statement, "CREATE ") &&
		(r.inTxn || h.Flags&flagThreadSpecific != 0 || strings.Contains(d.Statement, "`my_row_id`"))
	var changes []schema.Change
	if target != targetTemporary {
		clear(r.lookups)
		var err error
		if changes, err = r.followDDL(d); err != nil {
			return err
		}
		r.tempTables.noteCreated(s, changes)
		r.noteIsolated(d, changes)
	}
	if len(changes) > 0 && r.xa.current != nil {
		return errors.New("unexpected DDL in an XA branch of the binlog; the binlog is corrupt or cdcd has a bug: check this position with mysqlbinlog")
	}
	if parts := r.ddlParts(d); len(changes)+len(parts) > 0 {
		r.yieldOrBuffer(event.DDL{Meta: r.eventMeta(h, start), Database: d.Database, Text: d.Statement, Changes: changes, Parts: parts})
	}
	return r.endStatement()
}

// serverChecker is an optional extension of [Tables] that queries the server for details that a
// statement omits. The position precedes the statement's transaction.
type serverChecker interface {
	// CheckRename reports whether d renamed only temporary tables. It may set d.Doubt.
	CheckRename(d *schema.DDL, before event.Position) (temporary bool, err error)
	// CheckChanges corrects the definitions that d created, such as their unknown ENUM and SET labels.
	// Its error must not be [Retryable], because d has been applied.
	CheckChanges(d schema.DDL, before event.Position, changes []schema.Change) error
	// CheckSkippedDML warns if a [TableLookup] may not describe the table as it was at the position.
	CheckSkippedDML(id schema.ID, before event.Position) error
}

// skipper is an optional extension of [Tables]; see [schema.Tracker.Skip].
type skipper interface {
	Skip(d schema.DDL, cause error, needed func(schema.ID) bool) ([]schema.Change, error)
}

// followDDL applies a statement that is not known to refer to a temporary table.
func (r *reader) followDDL(d schema.DDL) ([]schema.Change, error) {
	checker, checks := r.cfg.tables.(serverChecker)
	if checks {
		if temporary, err := checker.CheckRename(&d, r.beforeTransaction()); temporary || err != nil {
			return nil, err
		}
	}
	changes, err := r.cfg.tables.Follow(d)
	if s, ok := r.cfg.tables.(skipper); ok && err != nil {
		changes, err = s.Skip(d, err, r.cfg.capture)
	}
	if err != nil {
		return nil, r.wrapSchemaError(schema.ID{}, nil, err)
	}
	if checks {
		err = checker.CheckChanges(d, r.beforeTransaction(), changes)
	}
	return changes, err
}

// endStatement commits a standalone statement. It does nothing inside a transaction or XA
// branch.
func (r *reader) endStatement() error {
	if r.inTxn || r.xa.current != nil {
		return nil
	}
	return r.commitGroup()
}

// ddlParts splits a DDL statement into one entry per affected object, for schema change
// records. It returns nil unless Config.Parts is set.
func (r *reader) ddlParts(d schema.DDL) []schema.Part {
	if !r.cfg.parts {
		return nil
	}
	return schema.Outline(d, r.cfg.flavor.Dialect())
}

// implicitTimestamps reports whether explicit_defaults_for_timestamp was off. MySQL logs the
// setting since 8.0. MariaDB logs it in the session flags since 10.8.4, when it became a
// session variable. In earlier versions of both, the default was off.
func (r *reader) implicitTimestamps(v statusVars) bool {
	const mariaExplicit = 1 << 24 // OPTION_EXPLICIT_DEF_TIMESTAMP
	switch {
	case r.cfg.flavor == event.MariaDB:
		return v.flags2&mariaExplicit == 0
	case v.timestamps == timestampsUnknown:
		return strings.HasPrefix(r.format.serverVersion, "5.")
	default:
		return v.timestamps == timestampsImplicit
	}
}
