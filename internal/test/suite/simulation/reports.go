package simulation

// report is a message with which cdcd admits that topics may be wrong.
type report struct {
	phrase  string
	defects defect
	field   string // the log field that names the tables; "" if the message is about all, or those of a signal
	through stamp  // see excuse.through
}

const (
	renameWarning      = "consumers keep the rows that were published under the old table name"
	conditionsWarning  = "any unfinished snapshots with a condition are cancelled"
	restartWarning     = "a restart will cancel the queued snapshots that have a condition"
	newSnapshotWarning = "takes a new snapshot instead, which publishes no deletes"
)

// reports lists the only messages that excuse a defect. Each excuses no more than it states.
func reports() []report {
	const neverRead = lacksRows | unfinished
	return []report{
		{"consumers keep the removed rows", lacksDeletes, "table", 0},
		{renameWarning, lacksDeletes, "table", 0},
		{"a table was renamed to a captured name", lacksRows, "table", 0},
		{"XA COMMIT of a branch that was prepared before reading began", lacksChanges, "", 0},
		{"the server lacks the last transaction of a source", lacksChanges, "", 0},
		{"the binlog archive has no rows of tables that the lists excluded", lacksChanges, "tables", 0},

		{addedTablesWarning, lacksRows, "tables", untilNextStart},
		{uncheckedEditWarning, lacksRows, "", untilNextStart},
		{"the topics of added tables lack any existing rows", lacksRows, "tables", 0},
		{"the previous include and exclude lists are unknown", lacksRows, "", 0},
		{"the existing rows of a table were not snapshotted", lacksRows, "table", 0},
		{"the new topics lack the existing rows", lacksRows, "tables", 0},

		{"the snapshot of a table is incomplete", neverRead, "table", 0},
		{"may lack rows", neverRead, "table", 0},
		{"skipping a table in a blocking snapshot", unfinished, "table", 0},
		{"blocking snapshot aborted", unfinished, "", 0},
		{"a table has no usable key for an incremental snapshot", unfinished, "error", 0},
		{"incremental snapshot of a table failed", neverRead, "table", 0},
		{"cannot start the requested incremental snapshot", unfinished, "", 0},
		{"an incremental snapshot was stopped", neverRead, "tables", 0},
		{"cannot copy the state to raft before a response", unfinished, "", 0},
		{"cannot backfill a table", neverRead, "table", 0},
		{"backfill cancelled by the configuration", neverRead, "tables", 0},
		{"backfill cancelled under the old name of a renamed table", unfinished, "tables", 0},
		{restartWarning, unfinished, "", 0},
		{"deletes may be lost if the connector restarts again", lacksDeletes, "", untilNextStart},
		{newSnapshotWarning, lacksDeletes | repeat, "", untilNextStart},

		{"the unfinished initial snapshot is cancelled", neverRead, "summary", 0},
		{"the unfinished signal snapshots are cancelled", unfinished, "", 0},
		{conditionsWarning, unfinished, "", 0},
	}
}
