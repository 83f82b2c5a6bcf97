package connector

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
)

// wantLabelRows compares the key and the row of each record that l has published.
func wantLabelRows(t *testing.T, l *live, want ...string) {
	t.Helper()
	var got []string
	for line := range strings.Lines(l.out.String()) {
		var r struct {
			Key   struct{ Payload struct{ K string } }
			Value struct{ After struct{ V string } }
		}
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			t.Fatal(err)
		}
		got = append(got, r.Key.Payload.K+" "+r.Value.After.V)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q\nlog %v", got, want, l.logs.All())
	}
}

const labelColumns = "(k ENUM('👍','👎','?') PRIMARY KEY, v SET('a','🙂','x𠮷')) COLLATE utf8mb4_bin"

// storePrintedLabels replaces the stored labels with those that release 0.3 stored.
func storePrintedLabels(l *live, db string) {
	for _, table := range l.store.tables {
		if table.ID.Name == "t" && table.ID.Database == db {
			table.Columns[0].Members, table.Columns[1].Members = []string{"?", "?", "?"}, []string{"a", "?", "x?"}
			table.Columns[0].ExactLabels, table.Columns[1].ExactLabels = false, false
		}
	}
}

func forLabelServers(t *testing.T, test func(t *testing.T, server *mysqltest.Server, db string)) {
	t.Helper()
	for _, version := range daemontest.Variants(mysqltest.MySQL80, mysqltest.MariaDB1011, mysqltest.MySQL97, mysqltest.MariaDB118) {
		t.Run(string(version), func(t *testing.T) {
			server := mysqltest.Shared(t, version)
			test(t, server, server.Database(t))
		})
	}
}

func TestLabels_SnapshotAndStream(t *testing.T) {
	t.Parallel()
	forLabelServers(t, func(t *testing.T, server *mysqltest.Server, db string) {
		t.Helper()
		server.Exec(t, "USE "+db, "CREATE TABLE t "+labelColumns, "INSERT INTO t VALUES ('👍', 'a,🙂'), ('?', 'x𠮷')")
		l, cfg := newLive(), liveConfig(t, server, db+".*", "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7811")
		l.run(t, cfg, 2, "", nil)
		// The server logs the second statement as SHOW CREATE TABLE prints it.
		server.Exec(t, "USE "+db, "INSERT INTO t VALUES ('👎', '🙂,x𠮷')", "CREATE TABLE u (PRIMARY KEY (k)) SELECT * FROM t WHERE k = '👎'")
		l.run(t, cfg, 4, "", nil)
		wantLabelRows(t, l, "👍 a,🙂", "? x𠮷", "👎 🙂,x𠮷", "👎 🙂,x𠮷")
	})
}

func TestLabels_FullMetadata(t *testing.T) {
	t.Parallel()
	daemontest.SkipUnlessEverything(t)
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		server := mysqltest.Shared(t, version, mysqltest.FullMetadata())
		db := server.Database(t)
		server.Exec(t, "USE "+db, "CREATE TABLE t "+labelColumns, "INSERT INTO t VALUES ('👍', 'a')")
		l, cfg := newLive(), liveConfig(t, server, db+".t", "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7812")
		l.run(t, cfg, 1, "", nil)
		server.Exec(t, "INSERT INTO "+db+".t VALUES ('👎', '🙂')")
		l.run(t, cfg, 2, "", nil)
		wantLabelRows(t, l, "👍 a", "👎 🙂")

		// The binlog has this label in latin1.
		server.Exec(t, "USE "+db, "DROP TABLE t", "CREATE TABLE t (k CHAR(1) PRIMARY KEY, v ENUM('a','née')) CHARSET latin1",
			"ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4", "INSERT INTO t VALUES ('x', 2)")
		l.run(t, cfg, 3, "", nil)
		wantLabelRows(t, l, "👍 a", "👎 🙂", "x née")
	}
}

func TestLabels_StoredByOlderRelease(t *testing.T) {
	t.Parallel()
	forLabelServers(t, func(t *testing.T, server *mysqltest.Server, db string) {
		t.Helper()
		server.Exec(t, "USE "+db, "CREATE TABLE t "+labelColumns, "INSERT INTO t VALUES ('?', 'a')")
		l, cfg := newLive(), liveConfig(t, server, db+".t", "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7813")
		l.run(t, cfg, 1, "", nil)
		storePrintedLabels(l, db)
		server.Exec(t, "INSERT INTO "+db+".t VALUES ('👎', '🙂')")
		l.run(t, cfg, 2, "", nil)
		wantLabelRows(t, l, "? a", "👎 🙂")
		l.wantMark(t, "t", mark.Values, true)
		if l.logs.FilterMessageSnippet("corrected the ENUM or SET labels").Len() != 1 {
			t.Errorf("log %v", l.logs.All())
		}

		// The server's labels do not apply to a row that precedes DDL.
		storePrintedLabels(l, db)
		server.Exec(t, "USE "+db, "INSERT INTO t VALUES ('👍', 'a')", "ALTER TABLE t MODIFY k ENUM('👎','👍','?')")
		var err error
		l.failure = &err
		l.run(t, cfg, 3, "", nil)
		if err == nil || !strings.Contains(err.Error(), "labels of a key column") || !strings.Contains(err.Error(), " --table "+db+".t --from ") ||
			!strings.Contains(err.Error(), "cdcd schema set ") || !strings.Contains(err.Error(), " --file definition.sql && cdcd connectors resume shop, then run cdcd verify ") {
			t.Errorf("got %v", err)
		}
		wantLabelRows(t, l, "? a", "👎 🙂")
		if l.logs.FilterMessageSnippet("cannot read the real ENUM or SET labels").Len() != 1 {
			t.Fatalf("log %v", l.logs.All())
		}

		// A supplied definition corrects the labels too.
		_, from, _ := strings.Cut(err.Error(), " --from ")
		supplied, err := schema.New().Define(schema.ID{Database: db, Name: "t"}, "CREATE TABLE t "+labelColumns)
		if err != nil {
			t.Fatal(err)
		}
		l.store.state.Schema++
		l.store.tables, l.failure = append(l.store.tables, schema.Given(supplied, strings.Fields(from)[0], l.store.state.Schema)), nil
		l.logs.TakeAll()
		l.run(t, cfg, 3, "", nil)
		wantLabelRows(t, l, "? a", "👎 🙂", "👍 a")
		if l.logs.FilterMessageSnippet("corrected the ENUM or SET labels").Len() != 1 {
			t.Errorf("log %v", l.logs.All())
		}
	})
}

// MySQL 5.7 reveals a label only in a row.
func TestLabels_FromRows(t *testing.T) {
	t.Parallel()
	daemontest.SkipUnlessEverything(t)
	server := mysqltest.Shared(t, mysqltest.MySQL57)
	db := server.Database(t)
	server.Exec(t, "USE "+db, "CREATE TABLE t "+labelColumns, "INSERT INTO t VALUES ('👍', 'a,🙂'), ('?', 'a,🙂,x𠮷')")
	l, cfg := newLive(), liveConfig(t, server, db+".t", "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7814", "message.key.columns", db+".t:k,v")
	var err error
	l.failure = &err
	l.run(t, cfg, 2, "", nil)
	if err == nil || !strings.Contains(err.Error(), "add a row with each such label") {
		t.Fatalf("got %v", err)
	}
	server.Exec(t, "INSERT INTO "+db+".t VALUES ('👎', '')")
	l.failure = nil
	l.run(t, cfg, 3, "", nil)
	wantLabelRows(t, l, "👍 a,🙂", "👎 ", "? a,🙂,x𠮷")
}

// A real question mark is confirmed once, so it stops no connector that lags behind a DROP TABLE.
func TestLabels_QuestionMarkStaysConfirmed(t *testing.T) {
	t.Parallel()
	forLabelServers(t, func(t *testing.T, server *mysqltest.Server, db string) {
		t.Helper()
		server.Exec(t, "USE "+db, "CREATE TABLE t (k ENUM('y','?') PRIMARY KEY, v CHAR(1)) CHARSET utf8mb4", "INSERT INTO t VALUES ('y', 'a')")
		l, cfg := newLive(), liveConfig(t, server, db+".t", "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7816")
		l.run(t, cfg, 1, "", nil)
		server.Exec(t, "USE "+db, "INSERT INTO t VALUES ('?', 'b')", "DROP TABLE t")
		l.run(t, cfg, 2, "", nil)
		wantLabelRows(t, l, "y a", "? b")
	})
}

func TestLabels_DDLInAnotherDatabase(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	forLabelServers(t, func(t *testing.T, server *mysqltest.Server, db string) {
		t.Helper()
		server.Exec(t, "USE "+db, "CREATE TABLE t "+labelColumns, "INSERT INTO t VALUES ('?', 'a')")
		l, cfg := newLive(), liveConfig(t, server, db+".t", "snapshot.mode", "initial", "include.schema.changes", "false", "database.server.id", "7817")
		l.run(t, cfg, 1, "", nil)
		storePrintedLabels(l, db)
		other := server.Database(t)
		server.Exec(t, "USE "+db, "CREATE TABLE "+other+".t (a INT)", "USE "+other, "DROP TABLE t", "INSERT INTO "+db+".t VALUES ('👎', '🙂')")
		l.run(t, cfg, 2, "", nil)
		wantLabelRows(t, l, "? a", "👎 🙂")
	})
}

func snapshotSignal(t *testing.T, tables, kind string) signal.Signal {
	t.Helper()
	s, err := signal.Parse(kind, "execute-snapshot", `{"type": "`+kind+`", "data-collections": ["`+tables+`"]}`)
	if err != nil {
		t.Error(err)
	}
	return s
}

// runSnapshotSignal requests a snapshot of table t, and runs the connector until it has ended.
func runSnapshotSignal(t *testing.T, l *live, cfg config.Config, db, kind string) {
	t.Helper()
	s := snapshotSignal(t, db+".t", kind)
	signals := func() *event.Signals { return cmp.Or(l.state().Signals, new(event.Signals)) }
	taken := signals().Taken
	l.inbox = func(c *Connector) { _ = c.Signal(t.Context(), s) } // the run may end before the reply
	l.until(t, cfg, func() bool { return signals().Taken > taken && len(signals().Tables)+len(signals().Blocking) == 0 })
}

func TestSnapshot_SilentlyChangedDefinition(t *testing.T) {
	t.Parallel()
	forLabelServers(t, func(t *testing.T, server *mysqltest.Server, db string) {
		t.Helper()
		server.Exec(t, "USE "+db, "CREATE TABLE t (k ENUM('a','née') PRIMARY KEY, v VARCHAR(20000)) CHARSET latin1", "INSERT INTO t VALUES ('a', 'x')")
		l, cfg := newLive(), liveConfig(t, server, db+".t", "snapshot.mode", "no_data", "include.schema.changes", "false")
		l.run(t, cfg, 0, "", nil)
		server.Exec(t, "USE "+db, "SET sql_mode = ''", "ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4", "ALTER TABLE t ADD j JSON NOT NULL", "SET sql_mode = DEFAULT")
		runSnapshotSignal(t, l, cfg, db, "blocking")
		runSnapshotSignal(t, l, cfg, db, "incremental")
		wantLabelRows(t, l, "a x", "a x")

		server.Exec(t, "USE "+db, "SET sql_log_bin = 0", "ALTER TABLE t CHANGE v w MEDIUMTEXT", "SET sql_log_bin = 1")
		const want = "the table's definition differs from the connector's: the name of column 2 is w on the server but v in the connector; the binlog has no DDL"
		for kind, message := range map[string]string{"blocking": "blocking snapshot aborted", "incremental": "incremental snapshot of a table failed"} {
			runSnapshotSignal(t, l, cfg, db, kind)
			if got := l.logged(message); len(got) != 1 || !strings.Contains(got[0], want) || l.logs.FilterMessage("starting a blocking snapshot").Len() > 2 {
				t.Errorf("%s: log %v", kind, l.logs.All())
			}
		}
		wantLabelRows(t, l, "a x", "a x")
	})
}

// SELECT and the topic disagree on these values, which the stream and each snapshot must report.
func TestLabels_WarnsOfChangedValues(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	db := server.Database(t)
	server.Exec(t, "USE "+db, "CREATE TABLE t (k ENUM('a','née') PRIMARY KEY) CHARSET latin1")
	l, cfg := newLive(), liveConfig(t, server, db+".t", "snapshot.mode", "no_data", "include.schema.changes", "false")
	want := func(labels, documents int) {
		t.Helper()
		if l.logs.FilterMessageSnippet("labels may differ").Len() != labels || l.logs.FilterMessageSnippet("in a new JSON column").Len() != documents {
			t.Errorf("want %d warnings of labels and %d of JSON: %v", labels, documents, l.logs.All())
		}
		if labels > 0 {
			l.wantMark(t, "t", mark.Values, true)
		}
	}
	l.run(t, cfg, 0, "", nil)
	server.Exec(t, "USE "+db, "ALTER TABLE t ADD s SET('ü'), ADD n JSON, ADD o JSON NOT NULL DEFAULT '1'", "INSERT INTO t (k) VALUES ('a')")
	l.run(t, cfg, 1, "", nil)
	want(0, 0)
	server.Exec(t, "USE "+db, "SET sql_mode = ''", "CREATE TABLE u (e ENUM('日')) CHARSET latin1", "SET sql_mode = DEFAULT",
		"ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4", "UPDATE t SET n = '1'")
	l.run(t, cfg, 2, "", nil)
	want(2, 0)
	for _, kind := range []string{"blocking", "incremental"} {
		runSnapshotSignal(t, l, cfg, db, kind)
		want(1, 0)
	}
	server.Exec(t, "USE "+db, "ALTER TABLE t ADD j JSON NOT NULL", "UPDATE t SET j = '1'")
	l.inbox = nil
	l.run(t, cfg, 5, "", nil)
	want(0, 1)
}

// SHOW CREATE TABLE reveals neither a label that was damaged before the first start, nor swapped emoji.
func TestLabels_WarnsOfHiddenDifferences(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MySQL80)
	db, moved := server.Database(t), server.Database(t)+".moved"
	server.Exec(t, "CREATE TABLE "+moved+" (moved ENUM('née')) CHARSET latin1", "ALTER TABLE "+moved+" CONVERT TO CHARACTER SET utf8mb4")
	server.Exec(t, "USE "+db, "CREATE TABLE t (k INT PRIMARY KEY, swapped ENUM('👍','👎'), intact SET('👍','é')) COLLATE utf8mb4_bin",
		"CREATE TABLE early (damaged ENUM('a','née'), intact ENUM('','b')) CHARSET latin1", "ALTER TABLE early CONVERT TO CHARACTER SET utf8mb4")
	const done = "the test has ended"
	l := newLive()
	waitFor := func(want ...string) {
		var got []string
		if !wait.Within(wait.Timeout/4, func() bool {
			got = nil
			for _, e := range l.logs.FilterMessageSnippet("labels may differ").All() {
				got = append(got, fmt.Sprint(e.ContextMap()["columns"]))
			}
			slices.Sort(got)
			return slices.Equal(slices.Compact(slices.Clone(got)), want)
		}) {
			t.Errorf("got warnings of %s, want %s", got, want)
		}
	}
	l.inbox = func(c *Connector) {
		defer c.deps.Logger.Info(done)
		waitFor("[damaged]")
		server.Exec(t, "USE "+db, "SET sql_log_bin = 0", "ALTER TABLE t MODIFY swapped ENUM('👎','👍')", "SET sql_log_bin = 1", "RENAME TABLE "+moved+" TO moved")
		if err := c.Signal(t.Context(), snapshotSignal(t, db+".t", "blocking")); err != nil {
			t.Error(err)
		}
		waitFor("[damaged]", "[moved]", "[swapped]")
	}
	l.start(t, liveConfig(t, server, db+".*", "snapshot.mode", "no_data", "include.schema.changes", "false"), done, func() bool { return false }, nil)
}

func TestLabels_WarnsOfDamagedRows(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MySQL57)
	db := server.Database(t)
	server.Exec(t, "USE "+db, "CREATE TABLE t (e ENUM('a','née'), s SET('a','b','née'), intact SET('a','b','c')) CHARSET latin1",
		"ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4", "INSERT INTO t VALUES (2, 4, 4), (1, 3, 7), (NULL, 0, 0)")
	const warning = "the published ENUM or SET labels may differ from those that the server stores"
	l := newLive()
	l.run(t, liveConfig(t, server, db+".t", "snapshot.mode", "initial", "include.schema.changes", "false"), 4, warning, nil)
	if got := l.logs.FilterMessage(warning).All(); len(got) != 1 || fmt.Sprint(got[0].ContextMap()["columns"]) != "[e s]" {
		t.Errorf("got %v, want a warning of columns e and s", l.logs.All())
	}
}

// MariaDB prints "?" for each invalid byte of a binary label.
func TestLabels_InvalidBytes(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011, mysqltest.FullMetadata())
	db := server.Database(t)
	server.Exec(t, "USE "+db, "CREATE TABLE t (k ENUM(0xFF,'?') PRIMARY KEY, v ENUM(0x61FE)) CHARSET binary", "INSERT INTO t VALUES (2, 1)",
		"CREATE TABLE merged (k ENUM(0xFF,0xFE) PRIMARY KEY) CHARSET binary", "INSERT INTO merged VALUES (1), (2)")
	l, cfg := newLive(), liveConfig(t, server, db+".t", "snapshot.mode", "initial", "include.schema.changes", "false")
	l.run(t, cfg, 1, "", nil)
	server.Exec(t, "INSERT INTO "+db+".t VALUES (1, 1)")
	l.run(t, cfg, 2, "", nil)
	wantLabelRows(t, l, "? a\uFFFD", "\uFFFD a\uFFFD")

	var err error
	l = newLive()
	l.failure = &err
	l.run(t, liveConfig(t, server, db+".merged", "snapshot.mode", "initial", "include.schema.changes", "false"), 2, "", nil)
	if err == nil || !strings.Contains(err.Error(), "labels of a key column") {
		t.Errorf("got %v, want a stop, because both rows would have one key", err)
	}
}
