package connector

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
)

// In row format, MariaDB logs the rename of a temporary table like that of a base table.
func TestRename_TemporaryTables(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	db := server.Database(t)
	server.Exec(t, "USE "+db, "CREATE TABLE t (id INT PRIMARY KEY, price INT)", "CREATE TABLE u (id INT PRIMARY KEY, stock INT)", "INSERT INTO t VALUES (0, 0)")
	l, cfg := newLive(), liveConfig(t, server, db+`\..*`, "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7815")
	want := []string{`{"id":0,"price":0}`}
	l.run(t, cfg, 1, "", nil)
	f := func(row string, statements ...string) {
		t.Helper()
		server.Exec(t, append([]string{"USE " + db}, statements...)...)
		want = append(want, row)
		l.run(t, cfg, len(want), "", nil)
		l.wrote(t, want...)
	}
	const (
		shadowT, shadowU = "CREATE TEMPORARY TABLE t (x INT)", "CREATE TEMPORARY TABLE u (x INT)"
		swap, drop       = "RENAME TABLE t TO w, u TO t, w TO u", "DROP TEMPORARY TABLE IF EXISTS t, u, w"
	)
	f(`{"id":1,"price":5}`, shadowT, shadowU, swap, drop, "INSERT INTO t VALUES (1, 5)")
	f(`{"id":2,"price":5}`, shadowT, "RENAME TABLE t TO w", drop, "INSERT INTO t VALUES (2, 5)")
	if n := l.logs.FilterMessageSnippet("missing table definition").Len(); n > 0 {
		t.Errorf("the rename made the base table unknown: %v", l.logs.All())
	}
	f(`{"id":3,"price":5}`, shadowT, shadowU, "RENAME TABLE t TO w", "RENAME TABLE u TO t", "RENAME TABLE w TO u", drop, "INSERT INTO t VALUES (3, 5)")
	f(`{"id":4,"stock":5}`, "INSERT INTO u VALUES (4, 5)")
	// The name w cannot have been taken, because it is created later.
	f(`{"id":5,"size":5}`, shadowT, "RENAME TABLE t TO w", drop, "CREATE TABLE IF NOT EXISTS w (id INT PRIMARY KEY, size INT)", "INSERT INTO w VALUES (5, 5)")
}

// The server no longer shows the result of a rename if later DDL has changed the same tables.
func TestRename_BeforeUnreadDDL(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	const (
		shadow  = "CREATE TEMPORARY TABLE t (x INT); CREATE TEMPORARY TABLE u (x INT); "
		swap    = "RENAME TABLE t TO w, u TO t, w TO u; "
		replace = "RENAME TABLE t TO w, u TO t; "
		insert  = "DROP TEMPORARY TABLE IF EXISTS t, u, v, w; INSERT INTO t VALUES (1, 5); "
		alter   = "ALTER TABLE t ADD x INT; ALTER TABLE u ADD x INT"
		reload  = "DROP TABLE IF EXISTS w, u; CREATE TABLE u (id INT PRIMARY KEY); RENAME TABLE t TO w, u TO t"
		stock   = `{"id":1,"stock":5}`
		stops   = ""
	)
	migrate := func(next, old, change string) string {
		return fmt.Sprintf("DROP TABLE IF EXISTS _t_%[1]s; CREATE TABLE _t_%[1]s LIKE t; ALTER TABLE _t_%[1]s %[3]s; "+
			"RENAME TABLE t TO _t_%[2]s, _t_%[1]s TO t; DROP TABLE IF EXISTS _t_%[2]s; ", next, old, change)
	}
	for name, c := range map[string]struct{ script, want string }{
		"temporary swap":               {shadow + swap + insert + alter, stops},
		"temporary, then base":         {shadow + swap + insert + swap, stops},
		"temporary, 3 statements":      {shadow + "RENAME TABLE t TO w; RENAME TABLE u TO t; RENAME TABLE w TO u; " + insert + alter, stops},
		"temporary, 4 statements":      {shadow + "RENAME TABLE t TO w; RENAME TABLE u TO v; RENAME TABLE w TO u; RENAME TABLE v TO t; " + insert + alter, stops},
		"temporary, other database":    {shadow + "RENAME TABLE t TO other.w; RENAME TABLE u TO t; RENAME TABLE other.w TO u; " + insert + alter, stops},
		"temporary, other name intact": {shadow + swap + insert + "ALTER TABLE t ADD x INT", `{"id":1,"price":5}`},
		"base, other database":         {"RENAME TABLE t TO other.w; RENAME TABLE u TO t; " + insert + "DROP TABLE IF EXISTS other.w; ALTER TABLE t ADD x INT", stock},
		"base, other name intact":      {swap + insert + "ALTER TABLE t ADD x INT", stock},
		"base, 2 statements":           {"RENAME TABLE t TO w; RENAME TABLE u TO t; " + insert + "DROP TABLE IF EXISTS w; ALTER TABLE t ADD x INT", stock},
		"base, old table dropped":      {replace + insert + "DROP TABLE w; " + reload, stock},
		"base, source is recreated":    {replace + insert + "CREATE TABLE u LIKE t; " + reload, stock},
		"base, other column count":     {"ALTER TABLE t ADD x INT; " + replace + insert + reload, stock},
		"base, other type":             {"ALTER TABLE u MODIFY stock BIGINT; " + replace + insert + reload, stock},
		"base, other charset":          {"ALTER TABLE t MODIFY price VARCHAR(9) CHARSET latin1; ALTER TABLE u MODIFY stock VARCHAR(9) CHARSET utf8mb4; " + replace + insert + reload, `{"id":1,"stock":"5"}`},
		"gh-ost twice":                 {migrate("gho", "del", "CHANGE price stock INT") + insert + migrate("gho", "del", "ADD x INT"), stock},
		"pt-osc twice":                 {migrate("new", "old", "CHANGE price stock INT") + insert + migrate("new", "old", "ADD x INT"), stock},
		"temporary, other type":        {"ALTER TABLE u MODIFY stock BIGINT; " + shadow + swap + insert + alter, stops},
		"base, unknown name is created": {"RENAME TABLE t TO other.w; CREATE TABLE v (t INT); DROP TABLE IF EXISTS other.w; " +
			"CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY, stock INT); " + insert + "DROP TABLE t", stock},
		"base, wider column": {"ALTER TABLE u CHANGE stock price BIGINT; " + replace + insert + reload, `{"id":1,"price":5}`},
	} {
		if !daemontest.Everything() && name != "temporary swap" && name != "gh-ost twice" {
			continue
		}
		t.Run(name, func(t *testing.T) {
			db, script := server.Database(t), strings.ReplaceAll(c.script, "other", server.Database(t))
			server.Exec(t, "USE "+db, "CREATE TABLE t (id INT PRIMARY KEY, price INT)", "CREATE TABLE u (id INT PRIMARY KEY, stock INT)", "INSERT INTO t VALUES (0, 0)")
			l, cfg := newLive(), liveConfig(t, server, db+`\.t`, "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7818",
				"schema.history.internal.store.only.captured.tables.ddl", "true")
			l.run(t, cfg, 1, "", nil)
			server.Exec(t, strings.Split(strings.TrimSuffix("USE "+db+"; "+script, "; "), "; ")...)
			want := []string{`{"id":0,"price":0}`}
			var err error
			if c.want == stops {
				l.failure = &err
			} else {
				want = append(want, c.want)
			}
			l.run(t, cfg, 2, "", nil)
			l.wrote(t, want...)
			if c.want == stops && (err == nil || !strings.Contains(err.Error(), " --table "+db+".t --from ")) {
				t.Errorf("got %v, want the command that sets the definition", err)
			}
		})
	}
}

// The server's table corrects the result of DDL that the binlog does not determine.
func TestAmbiguousDDL(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	db := server.Database(t)
	server.Exec(t, "ALTER DATABASE "+db+" CHARSET latin1", "USE "+db, "CREATE TABLE t (id INT PRIMARY KEY, price INT)", "INSERT INTO t VALUES (0, 0)")
	old, err := server.DB(t).Conn(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer old.Close()
	inOldSession := func(statements ...string) {
		t.Helper()
		for _, q := range statements {
			if _, err := old.ExecContext(t.Context(), q); err != nil {
				t.Fatalf("%s: %v", q, err)
			}
		}
	}
	inOldSession("USE "+db, "CREATE TABLE s LIKE t", "SET binlog_format=STATEMENT",
		"CREATE TEMPORARY TABLE t (id INT PRIMARY KEY, stock INT)", "CREATE TEMPORARY TABLE s LIKE t")
	l, cfg := newLive(), liveConfig(t, server, db+`\..*`, "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7829")
	want := []string{`{"id":0,"price":0}`}
	l.run(t, cfg, 1, "", nil)
	f := func(row string, replaced, unconfirmed int, statements ...string) {
		t.Helper()
		server.Exec(t, append([]string{"USE " + db}, statements...)...)
		want = append(want, row)
		l.run(t, cfg, len(want), "", nil)
		l.wrote(t, want...)
		if l.logs.FilterMessageSnippet("replaced the result").Len() != replaced || l.logs.FilterMessageSnippet("cannot confirm the result").Len() != unconfirmed {
			t.Errorf("%s: got %v, want %d replaced and %d unconfirmed definitions", row, l.logs.All(), replaced, unconfirmed)
		}
	}
	stored := func(name string) (last *schema.Table) {
		t.Helper()
		tables, err := l.store.Tables(t.Context(), math.MaxInt32)
		if err != nil {
			t.Fatal(err)
		}
		for _, tb := range tables {
			if tb.ID == (schema.ID{Database: db, Name: name}) && (last == nil || tb.Version > last.Version) {
				last = tb
			}
		}
		return last
	}

	inOldSession("CREATE OR REPLACE TABLE a LIKE t", "ALTER TABLE t CHANGE id n INT DEFAULT (CONNECTION_ID())")
	f(`{"id":1,"stock":5}`, 2, 0, "INSERT INTO a VALUES (1, 5)")
	f(`{"id":2,"price":5}`, 0, 0, "INSERT INTO t VALUES (2, 5)")
	f(`{"id":3,"price":5}`, 0, 0, "CREATE OR REPLACE TABLE b LIKE t", "INSERT INTO b VALUES (3, 5)")
	// Later DDL delays the correction. The end of the temporary table reveals the risk.
	inOldSession("CREATE OR REPLACE TABLE b LIKE s", "DROP TEMPORARY TABLE s")
	f(`{"id":4,"stock":5,"x":6}`, 1, 0, "ALTER TABLE b ADD x INT", "INSERT INTO b VALUES (4, 5, 6)")
	l.wantMark(t, "s", mark.Values, true)
	if l.logs.FilterMessageSnippet("has shadowed a base table").Len() != 1 {
		t.Errorf("got %v, want a warning of the temporary table", l.logs.All())
	}

	// Ordinary migrations and reloads cause no warning, although the connector lags.
	f(`{"id":4,"price":5}`, 0, 0, "CREATE TABLE o (s TEXT, CONSTRAINT c CHECK (s > ''))", "ALTER TABLE o DROP CONSTRAINT c", "ALTER TABLE o CONVERT TO CHARSET utf8mb4",
		"CREATE OR REPLACE TABLE b LIKE o", "RENAME TABLE o TO old, b TO o", "DROP TABLE old", "INSERT INTO t VALUES (4, 5)")

	server.Exec(t, "ALTER DATABASE "+db+" CHARSET cp1251")
	inOldSession("CREATE TABLE c (s VARCHAR(9))")
	inOldSession("CREATE TABLE hidden (s VARCHAR(9))", "ALTER TABLE hidden CONVERT TO CHARSET cp1251")
	f(`{"s":"é"}`, 1, 1, "INSERT INTO c VALUES ('é')")
	l.wantMark(t, "hidden", mark.Values, true)
	l.wantMark(t, "c", mark.Values, false)
	inOldSession("CREATE TABLE d (s VARCHAR(9), ok BOOL)") // the connector has restarted since ALTER DATABASE
	f(`{"s":"è","ok":true}`, 1, 0, "INSERT INTO d VALUES ('è', 1)")
	inOldSession("CREATE TABLE g (s TEXT)")
	f(`{"s":"à","n":1}`, 1, 1, "ALTER TABLE g ADD n INT", "INSERT INTO g VALUES ('à', 1)")
	inOldSession("CREATE TABLE h (s TEXT, n INT)", "SET binlog_format=ROW", "INSERT INTO h VALUES ('a', 1)")
	want = append(want, `{"s":"a","n":1}`)
	f(`{"s":"à"}`, 1, 0, "ALTER TABLE h DROP n", "INSERT INTO h VALUES ('à')")
	if got := l.logs.FilterMessageSnippet("replaced the result").All(); len(got) != 1 || got[0].ContextMap()["needs_repair"] != true {
		t.Errorf("got %v, want a request to repair the earlier row", got)
	}
	l.wantMark(t, "h", mark.Values, true)
	// Unlogged DDL does not apply to the rows before it.
	f(`{"s":"é"}`, 0, 1, "ALTER TABLE h MODIFY s TEXT NOT NULL", "INSERT INTO h VALUES ('é')",
		"SET sql_log_bin=0", "ALTER TABLE h CONVERT TO CHARSET utf8mb4", "SET sql_log_bin=1")

	f(`{"id":5}`, 1, 0, "SET sql_mode=''", "CREATE TABLE e (id INT) ENGINE=TokuDB", "CREATE TABLE m (id INT) ENGINE=MyISAM", "INSERT INTO e VALUES (5)")
	if got := stored("e").Engine; got != "" {
		t.Errorf("the engine is %s, want InnoDB", got)
	}

	f(`{"id":6,"a":2}`, 1, 0, "CREATE TABLE k (id INT PRIMARY KEY, a INT NOT NULL, UNIQUE n (a), CONSTRAINT n FOREIGN KEY (a) REFERENCES t (id))",
		"ALTER TABLE k DROP CONSTRAINT n", "INSERT INTO k VALUES (6, 2)")
	f(`{"id":7,"a":4}`, 0, 0, "ALTER TABLE k DROP PRIMARY KEY", "INSERT INTO k VALUES (7, 4)")
	if got := stored("k").Key; !slices.Equal(got, []int{1}) {
		t.Errorf("the key is %v, want column a", got)
	}

	other := server.Database(t) + ".u" // not captured
	f(`{"a":2,"ok":true}`, 1, 1, "CREATE TABLE "+other+" (a INT NOT NULL, ok BOOL, UNIQUE u (a), CONSTRAINT u FOREIGN KEY (a) REFERENCES "+db+".t (id))",
		"ALTER TABLE "+other+" DROP CONSTRAINT u", "RENAME TABLE "+other+" TO u", "INSERT INTO u VALUES (2, 1)")
	if got := stored("u").Key; !slices.Equal(got, []int{0}) {
		t.Errorf("the key is %v, want column a", got)
	}
}

// The server's current binlog_row_metadata does not apply to the rows that it has already logged.
func TestRename_RowMetadataChanges(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011)
	for _, metadata := range []string{"NO_LOG", "FULL"} {
		db := server.Database(t)
		server.Exec(t, "USE "+db, "CREATE TABLE t (id INT PRIMARY KEY, price INT)", "CREATE TABLE u (id INT PRIMARY KEY, stock INT)", "INSERT INTO t VALUES (0, 0)")
		l, cfg := newLive(), liveConfig(t, server, db+`\.t`, "snapshot.mode", "initial", "include.schema.changes", "false")
		l.run(t, cfg, 1, "", nil)
		server.Exec(t, "USE "+db, "SET GLOBAL binlog_row_metadata="+metadata)
		want := []string{`{"id":0,"price":0}`}
		var shadows []string
		var err error
		if metadata == "FULL" {
			want = append(want, `{"id":1,"stock":5}`)
		} else {
			shadows, l.failure = []string{"CREATE TEMPORARY TABLE t (x INT)", "CREATE TEMPORARY TABLE u (x INT)"}, &err
		}
		server.Exec(t, slices.Concat([]string{"USE " + db}, shadows, []string{
			"RENAME TABLE t TO w, u TO t, w TO u", "DROP TEMPORARY TABLE IF EXISTS t, u", "INSERT INTO t VALUES (1, 5)",
			"ALTER TABLE t ADD x INT", "ALTER TABLE u ADD x INT", "SET GLOBAL binlog_row_metadata=FULL",
		})...)
		l.run(t, cfg, 2, "", nil)
		l.wrote(t, want...)
		if l.failure != nil && (err == nil || !strings.Contains(err.Error(), " --table "+db+".t --from ")) {
			t.Errorf("got %v, want the command that sets the definition", err)
		}
	}
}

// MySQL logs CREATE TABLE IF NOT EXISTS even if the table exists.
func TestCreateIfNotExists_UnseenTable(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	for _, version := range []mysqltest.Version{mysqltest.MySQL80, mysqltest.MySQL97, mysqltest.MySQL57} {
		t.Run(string(version), func(t *testing.T) {
			server := mysqltest.Shared(t, version)
			db, untracked, empty := server.Database(t), server.Database(t), server.Database(t)
			const actual, ignored = " (id INT PRIMARY KEY, price INT)", " (id INT PRIMARY KEY, stock INT)"
			server.Exec(t, "USE "+db, "CREATE TABLE first"+actual, "INSERT INTO first VALUES (0, 5)", "CREATE TABLE "+untracked+".t"+actual, "CREATE TABLE "+untracked+".added"+actual)
			configure := func(database string) config.Config {
				return liveConfig(t, server, database+`\..*`, "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7819",
					"schema.history.internal.store.only.captured.tables.ddl", "true")
			}
			l, cfg := newLive(), configure(db)
			want := []string{`{"id":0,"price":5}`}
			l.run(t, cfg, 1, "", nil)
			f := func(table string, statements ...string) {
				t.Helper()
				server.Exec(t, slices.Concat([]string{"USE " + db}, statements, []string{"CREATE TABLE IF NOT EXISTS " + table + ignored, "INSERT INTO " + table + " VALUES (0, 5)"})...)
				want = append(want, want[0])
				l.run(t, cfg, len(want), "", nil)
				l.wrote(t, want...)
			}
			f("copied", "CREATE TABLE copied LIKE "+untracked+".t")
			f("renamed", "RENAME TABLE "+untracked+".t TO renamed")
			if version != mysqltest.MySQL57 {
				f("unlogged", "SET sql_log_bin=0", "CREATE TABLE unlogged"+actual, "SET sql_log_bin=1")
			}
			// A statement that creates its table needs no definition from the server.
			server.Exec(t, "USE "+db, "CREATE TABLE IF NOT EXISTS i"+actual, "CREATE TABLE IF NOT EXISTS m"+actual+" ENGINE=MyISAM", "CREATE TABLE IF NOT EXISTS l LIKE i",
				"INSERT INTO i VALUES (0, 5)", "INSERT INTO m VALUES (0, 5)", "INSERT INTO l VALUES (0, 5)", "DROP TABLE i, m, l")
			want = append(want, slices.Repeat(want[:1], 3)...)
			if version != mysqltest.MySQL57 { // it rejects the statement with GTIDs
				server.Exec(t, "USE "+db, "CREATE TABLE IF NOT EXISTS s SELECT * FROM first", "DROP TABLE s")
				want = append(want, want[0])
			}
			l.run(t, cfg, len(want), "", nil)
			l.wrote(t, want...)

			// The statement is still unread when the database is first captured.
			// Its repetition does not prevent reading the definition from the server.
			const skipped = "CREATE TABLE IF NOT EXISTS added" + ignored + " ENGINE=MyISAM"
			server.Exec(t, "USE "+untracked, skipped, "INSERT INTO added VALUES (0, 5)", "CREATE DATABASE IF NOT EXISTS "+untracked, skipped)
			want = append(want, want[0])
			l.run(t, configure(untracked), len(want), "", nil)
			l.wrote(t, want...)

			// The binlog proves that the table of a newly captured database is new.
			created := empty
			if version == mysqltest.MySQL57 {
				created = server.Database(t)
			}
			server.Exec(t, "CREATE DATABASE IF NOT EXISTS "+created)
			server.Exec(t, "USE "+created, "CREATE TABLE IF NOT EXISTS t"+actual, "INSERT INTO t VALUES (0, 5)", "ALTER TABLE t ADD x INT")
			l.run(t, configure(created), len(want)+1, "", nil)
			l.wrote(t, append(want, want[0])...)
		})
	}
}

// MariaDB logs a CREATE DATABASE that it has skipped. Snapshot signals need the existing tables.
func TestCreateIfNotExists_AddedDatabase(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	db, added := server.Database(t), server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)", "INSERT INTO "+db+".t VALUES (1)", "CREATE TABLE "+added+".idle (id INT PRIMARY KEY)")
	l := newLive()
	run := func(databases string, records int) {
		l.run(t, liveConfig(t, server, databases+`\..*`, "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7820",
			"schema.history.internal.store.only.captured.tables.ddl", "true"), records, "", nil)
	}
	run(db, 1)
	server.Exec(t, "CREATE DATABASE IF NOT EXISTS "+added, "INSERT INTO "+db+".t VALUES (2)")
	run("("+db+"|"+added+")", 2)
	tables, err := l.store.Tables(t.Context(), math.MaxInt32)
	if err != nil || !slices.ContainsFunc(tables, func(t *schema.Table) bool { return t.ID.Name == "idle" && !t.Dropped }) {
		t.Errorf("got %v and %v, want the definition of table idle", tables, err)
	}
}
