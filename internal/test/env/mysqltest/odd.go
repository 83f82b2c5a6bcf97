package mysqltest

import (
	"database/sql"
	"errors"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
)

// unknownVariable is the MySQL error ER_UNKNOWN_SYSTEM_VARIABLE.
const unknownVariable = 1193

// MakeOdd sets the server's global variables to unusual but valid values, to test that a client
// does not rely on session defaults. The values last until the server restarts. Variables that
// the server lacks are skipped. The test's own connections, opened through s, keep the original
// values.
func (s *Server) MakeOdd(t testing.TB) {
	t.Helper()
	original := map[string]string{}
	var odd []string
	for _, setting := range oddVariables(s.Flavor) {
		name, value, _ := strings.Cut(setting, "=")
		rows, err := Query(t.Context(), s.DB(t), "SELECT @@GLOBAL."+name)
		if my, ok := errors.AsType[*mysql.MySQLError](err); ok && my.Number == unknownVariable {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(name, "character_set") { // no need to restore: clients set character sets at login
			original[name] = sqlLiteral(rows[0][0])
		}
		odd = append(odd, "GLOBAL "+name+" = "+value)
	}
	s.Exec(t, "SET "+strings.Join(odd, ", "))
	s.session = original
}

// sqlLiteral formats a variable's value for a SET statement.
func sqlLiteral(value sql.NullString) string {
	text := value.String
	if text == "DEFAULT" || (text != "" && strings.Trim(text, "0123456789.") == "") {
		return text
	}
	return "'" + text + "'"
}

// oddVariables returns the settings for MakeOdd, as name=value.
func oddVariables(f Flavor) []string {
	all := []string{
		// Variables that change query results.
		"sql_select_limit=0", "sql_auto_is_null=1", "sql_quote_show_create=0", "time_zone='+05:45'",
		"div_precision_increment=0", "group_concat_max_len=4", "max_sort_length=64", "default_week_format=7",
		"character_set_client='latin2'", "character_set_results='latin2'", "max_error_count=0", "sql_notes=0",
		// Variables that make the server reject some statements.
		"sql_big_selects=0", "max_join_size=1", "sql_safe_updates=1", "updatable_views_with_limit=0",
		// Transaction variables. Both the transaction_* and the tx_* names are listed, because
		// some server versions know only one of them.
		"transaction_isolation='SERIALIZABLE'", "tx_isolation='SERIALIZABLE'", "transaction_read_only=1", "tx_read_only=1",
		"autocommit=0", "completion_type=1", "foreign_key_checks=0", "unique_checks=0",
		// Timeouts and resource usage.
		"wait_timeout=1", "interactive_timeout=1", "net_write_timeout=1", "net_read_timeout=1", "lock_wait_timeout=1", "innodb_lock_wait_timeout=1",
		"sql_buffer_result=1", "big_tables=1", "low_priority_updates=1",
	}
	const modes = "ANSI_QUOTES,NO_BACKSLASH_ESCAPES,PAD_CHAR_TO_FULL_LENGTH,HIGH_NOT_PRECEDENCE,PIPES_AS_CONCAT,REAL_AS_FLOAT,IGNORE_SPACE,NO_UNSIGNED_SUBTRACTION"
	if f == MariaDB {
		return append(all, "sql_mode='"+modes+",ORACLE,EMPTY_STRING_IS_NULL'",
			"max_statement_time=0.0001", "idle_transaction_timeout=1", "idle_readonly_transaction_timeout=1", "idle_write_transaction_timeout=1",
			"system_versioning_asof='2001-01-01'", "old_mode='ZERO_DATE_TIME_CAST'", "sql_if_exists=1", "standard_compliant_cte=0",
			"in_predicate_conversion_threshold=2")
	}
	return append(all, "sql_mode='"+modes+"'",
		"max_execution_time=1", "show_gipk_in_create_table_and_information_schema=0", "show_create_table_verbosity=1",
		"information_schema_stats_expiry=0", "session_track_gtids='ALL_GTIDS'", "session_track_transaction_info='CHARACTERISTICS'",
		"session_track_state_change=1", "explain_format='JSON'", "end_markers_in_json=1", "cte_max_recursion_depth=0",
		"default_collation_for_utf8mb4='utf8mb4_general_ci'")
}
