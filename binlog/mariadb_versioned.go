package binlog

import (
	"cdcd/event"
	"cdcd/schema"
)

// statementDMLError returns the error for a change to t that was logged in statement format.
func (r *reader) statementDMLError(t *schema.Table) error {
	if r.cfg.flavor == event.MariaDB && t.NumbersTransactions() {
		return txnVersionedError{}
	}
	return ErrStatementDML
}

// txnVersionedError is the ErrStatementDML for a table that is system-versioned by transaction
// id. MariaDB never logs such a table in row format.
type txnVersionedError struct{}

func (txnVersionedError) Error() string {
	return "the table is system-versioned by transaction id, so MariaDB logs its changes as statements regardless of binlog_format; " +
		"exclude it with table.exclude.list, or version it by time (ALTER TABLE ... DROP SYSTEM VERSIONING together with the ROW START and ROW END columns, then ADD SYSTEM VERSIONING) and take a new snapshot"
}

func (txnVersionedError) Is(target error) bool { return target == ErrStatementDML }
