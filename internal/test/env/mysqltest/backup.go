package mysqltest

import (
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// Backup is a logical dump of a server's tables, with its GTIDs.
type Backup struct {
	statements []string
	gtids      string
}

// Backup dumps the user databases into memory. They must not be written to during the call.
func (s *Server) Backup(t testing.TB) Backup {
	t.Helper()
	db := s.DB(t)
	query := func(text string) [][]sql.NullString {
		rows, err := Query(t.Context(), db, text)
		if err != nil {
			t.Fatal(err)
		}
		return rows
	}
	variable := "gtid_executed"
	if s.Flavor == MariaDB {
		variable = "gtid_binlog_state"
	}
	b := Backup{gtids: query("SELECT @@GLOBAL." + variable)[0][0].String}
	for _, row := range query(userDatabases) {
		database := quoteIdentifier(row[0].String)
		b.statements = append(b.statements, "DROP DATABASE IF EXISTS "+database, "CREATE DATABASE "+database, "USE "+database)
		for _, row := range query("SHOW TABLES FROM " + database) {
			table := database + "." + quoteIdentifier(row[0].String)
			inserts, err := dumpRows(t.Context(), db, table)
			if err != nil {
				t.Fatal(err)
			}
			b.statements = append(append(b.statements, query("SHOW CREATE TABLE " + table)[0][1].String), inserts...)
		}
	}
	return b
}

// dumpRows returns INSERT statements for a table's rows.
func dumpRows(ctx context.Context, db *sql.DB, table string) (inserts []string, err error) {
	rows, err := Query(ctx, db, "SELECT * FROM "+table)
	for chunk := range slices.Chunk(rows, 200) {
		var tuples []string
		for _, row := range chunk {
			var values []string
			for _, value := range row {
				values = append(values, formatLiteral(value))
			}
			tuples = append(tuples, strings.Join(values, ","))
		}
		inserts = append(inserts, "INSERT INTO "+table+" VALUES ("+strings.Join(tuples, "),(")+")")
	}
	return inserts, err
}

func formatLiteral(value sql.NullString) string {
	switch {
	case !value.Valid:
		return "NULL"
	case utf8.ValidString(value.String):
		return fmt.Sprintf("_utf8mb4 x'%x'", value.String)
	}
	return fmt.Sprintf("x'%x'", value.String)
}

// Restore loads a backup and resets the binlog, so that all of the backup's GTIDs are purged.
func (s *Server) Restore(t testing.TB, b Backup) {
	t.Helper()
	variable := "gtid_purged"
	if s.Flavor == MariaDB {
		variable = "gtid_binlog_state"
	}
	s.Exec(t, slices.Concat([]string{"SET sql_log_bin=0"}, b.statements,
		[]string{s.resetStatement(), fmt.Sprintf("SET GLOBAL %s='%s'", variable, b.gtids)})...)
}
