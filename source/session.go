package source

import (
	"context"
	"fmt"
)

// SessionSettings is what every session begins with, whatever it is for: a global variable that
// somebody has set for others must not change what our statements answer, nor how long
// they may take. Only what the server has is read of the comments; all of it may be set
// by any account. What belongs to a user's own statements is left as the server has it:
// sql_mode and time_zone.
func SessionSettings() []string {
	return []string{
		// Statements that change rows are committed, and COMMIT opens no transaction.
		"SET SESSION autocommit = 1, completion_type = 0" +
			// All rows are answered, also where many are read, and none is made a file of first.
			", sql_select_limit = 18446744073709551615, sql_big_selects = 1, sql_buffer_result = 0" +
			// Marks are deleted from a signal table without a key, too.
			", sql_safe_updates = 0" +
			// Definitions are whole, can be read, and are published as they are anywhere.
			", sql_quote_show_create = 1 /*!80030 , show_gipk_in_create_table_and_information_schema = 1 */" +
			" /*!50722 , show_create_table_verbosity = 0 */" +
			// The rows of now are read, and not those of another day.
			" /*M!100304 , system_versioning_asof = DEFAULT */" +
			// Statements take as long as they take. Rows wait as long as Kafka does, and a
			// session until it is needed again: 24 days, the most that every server takes.
			" /*!50708 , max_execution_time = 0 */ /*M!100101 , max_statement_time = 0 */" +
			", lock_wait_timeout = 86400, wait_timeout = 2147483, net_write_timeout = 31536000" +
			" /*M!100300 , idle_transaction_timeout = 0, idle_readonly_transaction_timeout = 0, idle_write_transaction_timeout = 0 */",
		"SET SESSION TRANSACTION READ WRITE",
		"SET NAMES utf8mb4",
	}
}

// begin makes a session neutral, and then runs the initial statements.
//
// The settings go one by one. The first still runs under the server's max_statement_time. Where
// that runs out just as one of several statements ends, MariaDB announces the answer to the next
// and never sends it.
func (s *Server) begin(ctx context.Context, cfg Config) error {
	for _, statement := range SessionSettings() {
		switch _, err := s.Query(ctx, statement); {
		case HasCode(err, codeTimedOutMaria): // the next session may be faster
			return fmt.Errorf("%w: %w", ErrRefused, err)
		case err != nil:
			return err
		}
	}
	return s.initialise(ctx, cfg.InitialStatements)
}
