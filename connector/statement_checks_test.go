package connector

import (
	"errors"
	"strings"
	"testing"

	"cdcd/binlog"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
)

// The server shows only the current triggers of a table that was changed in statement format.
func TestStatementDML_DroppedTrigger(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011) // the statements would stop the connectors of other tests
	db := server.Database(t)
	server.Exec(t, "USE "+db, "CREATE TABLE t (id INT)", "CREATE TABLE u (id INT)")
	l, cfg := newLive(), liveConfig(t, server, db+`\.t`, "snapshot.mode", "no_data", "include.schema.changes", "false")
	l.run(t, cfg, 0, "", nil)
	const (
		trigger = "CREATE TRIGGER g AFTER INSERT ON u FOR EACH ROW INSERT INTO t VALUES (1); "
		insert  = "SET binlog_format=STATEMENT; INSERT INTO u VALUES (1); SET binlog_format=ROW; "
	)
	for i, c := range []struct {
		script   string
		warnings int
	}{
		{insert + "ALTER TABLE u ADD INDEX (id); CREATE DATABASE IF NOT EXISTS " + db + "; " + insert, 0},
		{trigger + insert + "DROP TRIGGER IF EXISTS g; " + insert, 1},
		{trigger + insert + "DROP TABLE u; CREATE TABLE u (id INT); " + insert, 1},
		{"DROP TABLE u; CREATE TABLE u (id INT); " + insert + "DROP TABLE u; ", 0},
	} {
		server.Exec(t, strings.Split("USE "+db+"; "+c.script+"INSERT INTO t VALUES (2)", "; ")...)
		l.run(t, cfg, i+1, "", nil)
		if l.logs.FilterMessageSnippet("a trigger that no longer exists").Len() != c.warnings {
			t.Errorf("%s: got %v, want %d warnings", c.script, l.logs.All(), c.warnings)
		}
		l.wantMark(t, "t", mark.Skipped, c.warnings > 0)
	}
	var err error
	l.failure = &err
	server.Exec(t, strings.Split("USE "+db+"; CREATE TABLE u (id INT); "+trigger+insert+"DROP TABLE u; INSERT INTO t VALUES (2)", "; ")...)
	l.run(t, cfg, 5, "", nil)
	if !errors.Is(err, binlog.ErrStatementUnsure) {
		t.Errorf("got %v, want a stop at the dropped table that had a trigger", err)
	}
}

// MySQL 9.6 and later log cascaded changes only in row format.
func TestStatementDML_Cascade(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97)
	db, other := server.Database(t), server.Database(t)
	child := func(parent string) string {
		return " (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES " + other + "." + parent + " (id) ON DELETE CASCADE)"
	}
	server.Exec(t, "USE "+other, "CREATE TABLE p (id INT PRIMARY KEY)", "CREATE TABLE c"+child("p"), "CREATE TABLE "+db+".t"+child("c"),
		"INSERT INTO p VALUES (1), (2)", "INSERT INTO c TABLE p", "INSERT INTO "+db+".t VALUES (1)")
	defer server.Exec(t, "DROP TABLE "+db+".t")
	l, cfg := newLive(), liveConfig(t, server, db+`\.t`, "snapshot.mode", "no_data", "include.schema.changes", "false")
	l.run(t, cfg, 0, "", nil)
	server.Exec(t, "USE "+other, "SET binlog_format=STATEMENT", "INSERT INTO p VALUES (3)", "INSERT INTO c VALUES (3)", "SET binlog_format=ROW", "INSERT INTO "+db+".t VALUES (3)")
	l.run(t, cfg, 1, "", nil)
	server.Exec(t, "SET binlog_format=STATEMENT", "DELETE FROM "+other+".p WHERE id = 1", "SET binlog_format=ROW", "INSERT INTO "+db+".t VALUES (2)")
	var err error
	l.failure = &err
	l.run(t, cfg, 2, "", nil)
	if err == nil || !strings.Contains(err.Error(), "cascade to "+db+".t") {
		t.Errorf("got %v, want a stop", err)
	}
}

// After a procedure has used a temporary table, its TRUNCATE looks like that of another one.
func TestTruncate_AfterTemporaryTable(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	db := server.Database(t)
	server.Exec(t, "USE "+db, "CREATE TABLE t (id INT PRIMARY KEY)",
		"CREATE PROCEDURE reload() BEGIN CREATE OR REPLACE TEMPORARY TABLE s (id INT); INSERT INTO s VALUES (1); TRUNCATE t; INSERT INTO t SELECT * FROM s; END")
	l, cfg := newLive(), liveConfig(t, server, db+`\.t`, "snapshot.mode", "no_data", "include.schema.changes", "false")
	l.run(t, cfg, 0, "", nil)
	server.Exec(t, "CALL "+db+".reload()")
	l.run(t, cfg, 1, "", nil)
	l.wrote(t, `{"id":1}`)
	if l.logs.FilterMessageSnippet("changed rows without row events").Len() != 1 {
		t.Errorf("got %v, want a warning of the truncation", l.logs.All())
	}

	// A truncate record would empty the consumers' tables.
	var err error
	l.failure, cfg.Format.Skip = &err, nil
	server.Exec(t, "CALL "+db+".reload()")
	l.run(t, cfg, 2, "", nil)
	if err == nil || !strings.Contains(err.Error(), "may have a temporary table") {
		t.Fatalf("got %v, want a stop", err)
	}

	// The printed remedy skips the statement.
	_, from, _ := strings.Cut(err.Error(), " --from ")
	supplied, err := schema.New().Define(schema.ID{Database: db, Name: "t"}, "CREATE TABLE t (id INT PRIMARY KEY)")
	if err != nil {
		t.Fatal(err)
	}
	l.store.state.Schema++
	l.store.tables, l.failure = append(l.store.tables, schema.Given(supplied, strings.Fields(from)[0], l.store.state.Schema)), nil
	l.run(t, cfg, 2, "", nil)
	if l.logs.FilterMessageSnippet("changed rows without row events").Len() != 1 {
		t.Errorf("got %v, want a warning of the skipped truncation", l.logs.All())
	}
}

func TestDelete_OnlyGeneratedColumns(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB118)
	db := server.Database(t)
	server.Exec(t, "USE "+db, "CREATE TABLE t (a INT AS (1) STORED)", "INSERT INTO t VALUES (), ()")
	l, cfg := newLive(), liveConfig(t, server, db+`\.t`, "snapshot.mode", "no_data", "include.schema.changes", "false")
	l.run(t, cfg, 0, "", nil)
	server.Exec(t, "DELETE FROM "+db+".t")
	l.run(t, cfg, 1, "", nil)
	if l.logs.FilterMessageSnippet("how many rows were deleted").Len() != 1 {
		t.Errorf("got %v, want a warning", l.logs.All())
	}
}
