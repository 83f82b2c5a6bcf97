package schema

// ChangeKind identifies the effect of a statement on one table.
type ChangeKind uint8

// The kinds of change.
const (
	Created ChangeKind = iota + 1
	Altered
	Dropped
	Renamed // Change.Previous holds the old name
	Truncated
	// DatabaseChanged means that a database was created or dropped, or that its default charset
	// changed. ID.Name is empty. The caller only needs to add the change to the schema history,
	// so that the default charset is known after a restart.
	DatabaseChanged
	// Lost means that the table's definition is now unknown, for example because an unsupported
	// statement may have changed it. Change.Table has no columns; its Unread field holds the reason.
	Lost
	// SequenceChanged means that a MariaDB sequence was created, altered or dropped. Either the
	// Sequence or the Dropped field of Change.Table is set. The caller only needs to add the
	// change to the schema history.
	SequenceChanged
)

// Change is the effect of one DDL statement on one table.
type Change struct {
	Kind     ChangeKind
	ID       ID
	Previous ID     // the old name; set only for Renamed
	Table    *Table // the definition after the change; nil for Dropped
	Version  Version
	// Absent means that a Dropped table did not exist, as DROP TABLE IF EXISTS allows.
	Absent bool
	// MayKeepUnique means that MariaDB may have applied DROP CONSTRAINT to a foreign key, instead of the
	// unique key of the same name that Table now lacks.
	MayKeepUnique bool
	// MayUseOldCharset means that Table inherits the character set of the session's current database. A
	// MariaDB session does not notice if another one alters that database. For DatabaseChanged, it marks
	// the statement that causes this.
	MayUseOldCharset bool
}

// Stored returns the entries to add to the schema history so that [Tracker.Restore] can
// reproduce the change: the new definition and, if the old table name no longer exists, an
// entry with Dropped set.
func (c Change) Stored() []*Table {
	switch c.Kind {
	case Truncated:
		return nil
	case Dropped:
		return []*Table{{ID: c.ID, Dropped: true, Version: c.Version}}
	case Renamed:
		return []*Table{{ID: c.Previous, Dropped: true, Version: c.Version}, c.Table}
	case Created, Altered, DatabaseChanged, SequenceChanged, Lost:
	}
	return []*Table{c.Table}
}

// DDL is a statement from the binlog, with its session context.
type DDL struct {
	Database  string // default database of the MySQL session
	Statement string
	SQLMode   uint64 // the query event's sql_mode bits (ANSI_QUOTES is 4)
	// ServerCharset is the name of the server's default collation or character set, as recorded
	// in the binlog query event. It is "" if the event does not contain it.
	ServerCharset string
	// Literals converts the string DEFAULT of a binary column to its bytes in the session's
	// character set. If it is nil, UTF-8 is used.
	Literals Encoder
	// ImplicitTimestamps means that explicit_defaults_for_timestamp was off, so a TIMESTAMP
	// column is NOT NULL unless it is declared NULL. It need not be set for the output of SHOW
	// CREATE TABLE, which always states the nullability.
	ImplicitTimestamps bool
	// Failed means that the server logged the statement with an error, which it does if the
	// statement partly took effect. For example, a failed CREATE OR REPLACE TABLE on MariaDB
	// still drops the old table.
	Failed bool
	// Doubt explains why the statement might refer to a temporary table instead of the
	// permanent table of the same name. It is "" if there is no such ambiguity.
	Doubt string
	// MayUseTemporary means that the statement is applied to permanent tables, although a temporary
	// table cannot be ruled out. The tracker ignores it.
	MayUseTemporary bool
	// Printed means that the server may have generated the statement, as for SHOW CREATE TABLE.
	// See [Column.UnknownLabels].
	Printed bool
	// Executed means that the server cannot have skipped a CREATE TABLE IF NOT EXISTS. MariaDB does
	// not log a skipped one, and MySQL logs it without an XID or transaction.
	Executed bool
	// NotAtomic means that MySQL 8.0 or later logged a standalone statement without the XID of
	// atomic DDL. It is false for other servers.
	NotAtomic bool
	// RowsLeftOut allows a CREATE TABLE ... SELECT that has no row events. The caller sets it
	// if the inserted rows are not needed.
	RowsLeftOut bool
	// Group identifies the statement's transaction, and is the same each time the binlog is
	// read. It is "" if the statement is not from a binlog.
	Group string
}
