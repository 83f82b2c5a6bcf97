package schema

// ChangeKind identifies the effect of a statement on one table.
type ChangeKind uint8

// The kinds of change.
const (
	Created ChangeKind = iota + 1
	Altered
	Dropped
	Renamed // Previous is the old name and Table is the new version
	Truncated
	// DatabaseChanged means that a database was created or dropped, or that its default charset
	// changed. ID.Name is empty. The change only needs to be stored, so that the default is
	// available after a restart.
	DatabaseChanged
	// Lost means that the table's definition is now unknown, because an unsupported statement
	// may have changed it. Table is a marker version that records this.
	Lost
	// SequenceChanged means that a sequence was created or dropped. Table is a marker version
	// that records this. The change only needs to be stored.
	SequenceChanged
)

// Change is the effect of one DDL statement on one table.
type Change struct {
	Kind     ChangeKind
	ID       ID
	Previous ID     // the old name; set only for Renamed
	Table    *Table // nil for Dropped
	Version  Version
}

// Stored returns the versions that [Tracker.Restore] needs to reproduce the change: the new
// version, and a Dropped marker if the old name no longer exists.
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
	Database  string // default database of the session
	Statement string
	SQLMode   uint64 // the query event's sql_mode bits (ANSI_QUOTES is 4)
	// ServerCharset is the name of the collation_server or charset_server id in
	// the query event, "" when it carries none.
	ServerCharset string
	// Literals encodes string defaults of binary columns. If it is nil, UTF-8 is used.
	Literals Encoder
	// ImplicitTimestamps means that explicit_defaults_for_timestamp was off, so a TIMESTAMP
	// column is NOT NULL unless it is declared NULL. SHOW CREATE TABLE is explicit regardless
	// of the setting.
	ImplicitTimestamps bool
	// Failed means that the server logged the statement with an error, which it does if the
	// statement partly took effect. A failed CREATE OR REPLACE TABLE on MariaDB has dropped the
	// old table.
	Failed bool
	// Doubt is the reason why the named table may be a temporary table, or "" if it is not one.
	Doubt string
	// RowsLeftOut means that the caller does not need the rows that CREATE TABLE ... SELECT
	// inserts.
	RowsLeftOut bool
	// Group identifies the statement's transaction and is stable across replays. It is "" if
	// the statement is not from a binlog.
	Group string
}
