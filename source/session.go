package source

import (
	"context"
	"fmt"
)

// SessionSettings returns the statements that initialize every database session, so that global
// variables cannot change query results or timeouts. Versioned comments hide variables from
// servers that lack them, and no setting needs a privilege. sql_mode and time_zone keep the
// server's values, because user-supplied statements depend on them.
func SessionSettings() []string {
	return []string{
		// Commit each write, and do not let COMMIT start another transaction.
		"SET SESSION autocommit = 1, completion_type = 0" +
			// Return all rows of large results, without buffering them in a temporary table.
			", sql_select_limit = 18446744073709551615, sql_big_selects = 1, sql_buffer_result = 0" +
			// Allow deleting watermarks from a signal table that has no key.
			", sql_safe_updates = 0" +
			// Make SHOW CREATE TABLE complete, parseable and the same on every server.
			", sql_quote_show_create = 1 /*!80030 , show_gipk_in_create_table_and_information_schema = 1 */" +
			" /*!50722 , show_create_table_verbosity = 0 */" +
			// Read the current rows of system-versioned tables, not historical ones.
			" /*M!100304 , system_versioning_asof = DEFAULT */" +
			// Disable or raise timeouts: a result may stall while Kafka is unavailable, and a
			// session may be idle for long. 24 days is the largest wait_timeout that every
			// server accepts.
			" /*!50708 , max_execution_time = 0 */ /*M!100101 , max_statement_time = 0 */" +
			", lock_wait_timeout = 86400, wait_timeout = 2147483, net_write_timeout = 31536000" +
			" /*M!100300 , idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0, idle_write_transaction_timeout = 0 */",
		"SET SESSION TRANSACTION READ WRITE",
		"SET NAMES utf8mb4",
	}
}

// initSession applies [SessionSettings] and then runs database.initial.statements.
//
// It sends one statement at a time, because a multi-statement query can hang on MariaDB. If
// max_statement_time expires just as a statement ends, MariaDB announces the next result but
// never sends it. SessionSettings disables that timeout, but the global value still applies to
// the first statement.
func (s *Server) initSession(ctx context.Context, cfg Config) error {
	for _, statement := range SessionSettings() {
		switch _, err := s.Query(ctx, statement); {
		case HasCode(err, codeTimedOutMaria): // a retry may finish within max_statement_time
			return fmt.Errorf("%w: %w", ErrRefused, err)
		case err != nil:
			return err
		}
	}
	return s.runInitialStatements(ctx, cfg.InitialStatements)
}
