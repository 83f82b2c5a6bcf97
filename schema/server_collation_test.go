package schema_test

import (
	"cmp"
	"testing"

	"cdcd/schema"
)

// compareColumnCollations adds and modifies a column with each kind of collation clause, while the
// statement sets the table's default or converts the table. It expects the server's collations.
func (s *session) compareColumnCollations(t *testing.T) {
	columns := []string{
		"CHAR(1)", "CHAR(1) BINARY", "TEXT BINARY", "ENUM('a') BINARY", "NCHAR(1)", "NCHAR(1) BINARY", "CHAR(1) ASCII BINARY",
		"CHAR(1) CHARSET latin1", "CHAR(1) CHARSET latin1 BINARY", "CHAR(1) CHARSET binary", "CHAR(1) CHARSET latin1 COLLATE latin1_bin",
		"CHAR(1) COLLATE latin1_bin", "CHAR(1) COLLATE utf8mb4_czech_ci", "CHAR(1) COLLATE DEFAULT", "CHAR(1) CHARSET latin1 COLLATE DEFAULT",
		"CHAR(1) COLLATE uca1400_as_cs", "CHAR(1) CHARSET ucs2 COLLATE uca1400_as_cs",
		"CHAR(1) BINARY COLLATE utf8mb4_czech_ci", "CHAR(1) BINARY COLLATE utf8mb4_bin", "CHAR(1) BINARY COLLATE DEFAULT",
	}
	encodings := []string{
		"utf8mb4", "utf8mb4 COLLATE utf8mb4_unicode_ci", "utf8mb4 COLLATE utf8mb4_unicode_nopad_ci",
		"utf8mb4 COLLATE utf8mb4_nopad_bin", "utf8mb4 COLLATE utf8mb4_0900_bin",
	}
	s.exec(t, "SET SESSION sql_log_bin=0")
	s.exec(t, "CREATE DATABASE collations")
	accepted := 0
	for _, clause := range []string{"CHARACTER SET ", "CONVERT TO CHARACTER SET "} {
		for _, encoding := range encodings {
			for _, column := range columns {
				if s.compareAlteredCollations(t, "ALTER TABLE collations.t ADD a "+column+", "+clause+encoding+", MODIFY m "+column) {
					accepted++
				}
			}
		}
	}
	s.exec(t, "DROP DATABASE collations")
	s.exec(t, "SET SESSION sql_log_bin=1")
	if accepted < 50 {
		t.Errorf("the server accepted only %d statements", accepted)
	}
}

// compareAlteredCollations reports whether the server accepts the statement.
func (s *session) compareAlteredCollations(t *testing.T, alter string) bool {
	t.Helper()
	const create = "CREATE TABLE collations.t (m INT) ENGINE=MyISAM COLLATE greek_general_ci"
	s.exec(t, create)
	defer s.exec(t, "DROP TABLE collations.t")
	if _, err := s.conn.ExecContext(t.Context(), alter); err != nil {
		return false // each server lacks some of the collations
	}
	rows, err := s.Ask(t.Context(), `SELECT COLUMN_NAME, COLLATION_NAME, DEFAULT_COLLATE_NAME
		FROM information_schema.COLUMNS LEFT JOIN information_schema.CHARACTER_SETS USING (CHARACTER_SET_NAME)
		WHERE TABLE_SCHEMA = 'collations' AND TABLE_NAME = 't'`)
	if err != nil || len(rows) != 2 {
		t.Fatal(rows, err)
	}
	tracker := newServerTracker(t, s.maria, s.version)
	apply(t, tracker, create)
	apply(t, tracker, alter)
	table := tracker.Table(schema.ID{Database: "collations", Name: "t"})
	for _, row := range rows {
		got := cmp.Or(table.Columns[table.Column(row[0].String)].Collation, row[2].String)
		if want := row[1].String; got != want && got != "utf8mb3"+want[min(len("utf8"), len(want)):] {
			t.Errorf("%s: column %s has the collation %q, want %q", alter, row[0].String, got, want)
		}
	}
	return true
}
