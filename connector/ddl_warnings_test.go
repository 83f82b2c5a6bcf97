package connector

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/config"
	"cdcd/connector/internal/advice"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
	"cdcd/source"
)

// readOnlyConfig is liveConfig for an account with only the documented privileges.
func readOnlyConfig(t *testing.T, server *mysqltest.Server, db, tables string, changes ...string) config.Config {
	t.Helper()
	user := "r_" + db // MySQL 5.6 allows 16 characters
	server.Exec(t, "CREATE USER "+user+" IDENTIFIED BY 'x'", "GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO "+user)
	t.Cleanup(func() { _, _ = server.DB(t).ExecContext(context.WithoutCancel(t.Context()), "DROP USER "+user) })
	return liveConfig(t, server, tables, append([]string{"name", "shop", "database.user", user, "database.password", "x", "include.schema.changes", "false"}, changes...)...)
}

// metricSum returns the sum of a counter's or gauge's series.
func metricSum(t *testing.T, c prometheus.Collector) (sum float64) {
	t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(c)
	families, err := registry.Gather()
	if err != nil {
		t.Error(err)
	}
	for _, m := range families[0].GetMetric() {
		sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
	}
	return sum
}

func TestDDLWarnings(t *testing.T) {
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			server := mysqltest.Shared(t, v)
			db, other := server.Database(t), server.Database(t)
			exec := func(statements ...string) {
				for _, s := range statements {
					server.Exec(t, strings.NewReplacer("$d", db, "$o", other).Replace(s))
				}
			}
			const key, parts = " (id INT PRIMARY KEY)", " PARTITION BY LIST (id) (PARTITION p1 VALUES IN (1), PARTITION p2 VALUES IN (2), PARTITION p3 VALUES IN (3))"
			exec("CREATE TABLE $d.p"+key+parts, "CREATE TABLE $o.p"+key+parts, "CREATE TABLE $d.t"+key, "CREATE TABLE $d.last"+key,
				"CREATE TABLE $d._t_gho"+key, "CREATE TABLE $d.outside"+key, "INSERT INTO $d.last VALUES (1)")
			cfg := readOnlyConfig(t, server, db, db+`\.(p|t|last|joined|made|missing)`, "snapshot.mode", "initial",
				"schema.history.internal.store.only.captured.tables.ddl", "true")
			l := newLive()
			l.run(t, cfg, 1, "", nil)

			exec("ALTER TABLE $o.p DROP PARTITION p3", "DROP TABLE IF EXISTS $d.missing", "ALTER TABLE $d.t COMMENT 'DROP PARTITION p1'",
				"CREATE VIEW $d.missing AS SELECT 1", "RENAME TABLE $d.missing TO $d.renamed_view",
				"RENAME TABLE $d.t TO $d.old, $d._t_gho TO $d.t", "DROP TABLE $d.old", "RENAME TABLE $d.t TO $d.old, $d.old TO $d.t") // no warning so far
			exec("alter table `$d`.`p` /* 'literal' */ truncate partition p1", "ALTER TABLE $d.p DROP PARTITION p3",
				"ALTER TABLE $o.p EXCHANGE PARTITION p1 WITH TABLE $d.t", "TRUNCATE $d.t", "RENAME TABLE $d.outside TO $d.joined",
				"CREATE TABLE $d.made"+key, "TRUNCATE $d.made", "INSERT INTO $d.made VALUES (1)", "ALTER TABLE $d.made RENAME TO $o.archived")
			want := []string{"TRUNCATE PARTITION p", "DROP PARTITION p", "EXCHANGE PARTITION t", "TRUNCATE TABLE t", "RENAME TABLE made"}
			if server.Flavor == mysqltest.MariaDB && v != mysqltest.MariaDB105 {
				exec("ALTER TABLE $d.p CONVERT PARTITION p2 TO TABLE $d.made", "ALTER TABLE $d.p CONVERT TABLE $d.made TO PARTITION p2 VALUES IN (2)")
				want = append(want, "CONVERT PARTITION p", "CONVERT PARTITION made", "CONVERT TABLE p", "CONVERT TABLE made")
			}
			exec("CREATE TABLE $d.reloaded"+key, "RENAME TABLE $d.t TO $d.old, $d.reloaded TO $d.t, $d.old TO $d.reloaded")
			want = append(want, "RENAME TABLE t")
			if server.Flavor == mysqltest.MariaDB {
				exec("ALTER IGNORE TABLE $d.t ADD UNIQUE (id)")
				want = append(want, "ALTER IGNORE TABLE t")
			} else {
				exec("ALTER TABLE $d.t ENGINE=BLACKHOLE", "ALTER TABLE $d.t ENGINE=InnoDB")
				want = append(want, "ENGINE BLACKHOLE t")
			}
			exec("ALTER TABLE $d.t DISCARD TABLESPACE", "DROP TABLE $d.t", "DROP DATABASE $d", "CREATE DATABASE $d", "CREATE TABLE $d.last"+key, "INSERT INTO $d.last VALUES (2)")
			want = append(want, "DISCARD TABLESPACE t", "DROP TABLE t", "DROP DATABASE joined", "DROP DATABASE last", "DROP DATABASE p")
			var c *Connector
			l.inbox = func(running *Connector) { c = running }
			l.run(t, cfg, 3, "", nil)

			var got []string
			for _, e := range l.logs.FilterMessage("a statement changed rows without row events").All() {
				fields := e.ContextMap()
				got = append(got, fmt.Sprint(fields["operation"], " ", strings.TrimPrefix(fields["table"].(string), db+".")))
				if fields["position"] == "" || strings.Contains(fmt.Sprint(fields), "literal") {
					t.Errorf("fields: %v", fields)
				}
			}
			if d := cmp.Diff(want, got); d != "" {
				t.Errorf("warnings (-want +got):\n%s", d)
			}
			if n := metricSum(t, c.deps.Metrics.unloggedChanges); int(n) != len(want)+1 { // the truncation of an empty table is only counted
				t.Errorf("counted %v changes, want %d", n, len(want)+1)
			}
			renamed := l.logs.FilterMessageSnippet("renamed to a captured name").All()
			if len(renamed) != 1 || !strings.Contains(renamed[0].ContextMap()["command"].(string), " "+db+".joined") {
				t.Errorf("rename warnings: %v", renamed)
			}

			exec("TRUNCATE $d.last")
			cfg.Format.Skip = nil
			l.run(t, cfg, 4, "", nil)
			if n := l.logs.FilterMessageSnippet("without row events").Len(); n > 0 {
				t.Error("warned of a TRUNCATE that has a record")
			}
		})
	}
}

// The warning must appear exactly on the servers whose binlog lacks the cascaded change.
func TestCascadeWarnings(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			testCascadeWarnings(t, mysqltest.Shared(t, v), v == mysqltest.MySQL97)
		})
	}
	t.Run("innodb_native_foreign_keys", func(t *testing.T) {
		if os.Getenv("CDCD_TEST_ALL") == "" {
			t.Skip("starts a server of its own; runs only with CDCD_TEST_ALL=1")
		}
		testCascadeWarnings(t, mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--innodb-native-foreign-keys=ON")), false)
	})
}

func testCascadeWarnings(t *testing.T, server *mysqltest.Server, logsCascades bool) {
	t.Helper()
	db := server.Database(t)
	child := func(name, action string) string {
		return fmt.Sprintf("CREATE TABLE %s.%s (id INT PRIMARY KEY, p INT, CONSTRAINT fk_%[2]s FOREIGN KEY (p) REFERENCES %[1]s.parent (id) %[3]s)", db, name, action)
	}
	server.Exec(t, "CREATE TABLE "+db+".parent (id INT PRIMARY KEY)", child("c1", "ON DELETE CASCADE"), child("c2", "ON DELETE RESTRICT"),
		child("uncaptured", "ON DELETE CASCADE"), "INSERT INTO "+db+".parent VALUES (1)", "INSERT INTO "+db+".c1 VALUES (1, 1)")
	cfg := readOnlyConfig(t, server, db, db+`\.c\d`, "snapshot.mode", "initial", "database.server.id", "7734", "tombstones.on.delete", "false",
		"schema.history.internal.store.only.captured.tables.ddl", "true")
	first := "table " + db + ".c1 has the foreign key fk_c1 (ON DELETE CASCADE)"
	if report, _ := examineServer(t.Context(), cfg); strings.Contains(fmt.Sprint(report.Found), first) == logsCascades {
		t.Errorf("check --connect found %v", report.Found)
	}

	l := newLive()
	l.inbox = func(c *Connector) {
		gauge := c.deps.Metrics.cascadingKeys
		awaitKeys := func(n float64) {
			if logsCascades {
				n = 0
			}
			if !wait.Within(wait.Timeout, func() bool { return metricSum(t, gauge) == n }) {
				t.Errorf("timed out waiting for a gauge of %v", n)
			}
		}
		wait.Within(wait.Timeout, func() bool {
			s := c.Status()
			return s.State.Snapshot != nil || s.State.N >= 2 || s.Phase == Failed
		})
		awaitKeys(1)
		server.Exec(t, "DELETE FROM "+db+".parent", "ALTER TABLE "+db+".c1 COMMENT 'unrelated'",
			"ALTER TABLE "+db+".c2 ADD CONSTRAINT later FOREIGN KEY (p) REFERENCES "+db+".parent (id) ON UPDATE SET NULL")
		awaitKeys(2)
		server.Exec(t, "ALTER TABLE "+db+".c1 DROP FOREIGN KEY fk_c1")
		awaitKeys(1)
		server.Exec(t, "INSERT INTO "+db+".c2 VALUES (99, NULL)")
	}
	l.until(t, cfg, func() bool { return strings.Contains(l.out.String(), `{"id":99,`) })

	want := []string{first, "table " + db + ".c2 has the foreign key later (ON UPDATE SET NULL)"}
	if logsCascades {
		want = nil
	}
	var got []string
	for _, e := range l.logs.FilterMessageSnippet("foreign key").All() {
		text, _, _ := strings.Cut(e.Message, ":")
		got = append(got, text)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got warnings %q, want %q", got, want)
	}
	if published := strings.Contains(l.out.String(), `"op":"d"`); published != logsCascades {
		t.Errorf("the cascaded delete was published: %v", published)
	}

	// Many tables take another path, and those that were dropped are no error.
	ids := []schema.ID{{Database: db, Name: "uncaptured"}}
	for i := range 200 {
		ids = append(ids, schema.ID{Database: db, Name: fmt.Sprint("dropped", i)})
	}
	srv := open(t, cfg)
	var info source.ServerInfo
	if err := source.InspectVariables(t.Context(), srv, &info); err != nil {
		t.Fatal(err)
	}
	found, err := advice.ReadCascadingKeys(t.Context(), srv, info, ids, func(_ schema.ID, err error) { t.Error(err) })
	if err != nil || len(found) != len(ids) || len(found[ids[0]]) != 1 {
		t.Errorf("checked %d of %d tables, found %q: %v", len(found), len(ids), found[ids[0]], err)
	}
}

// A replica logs only the cascaded changes that its source has logged.
func TestCascadeWarnings_Replica(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES d.t (id) ON DELETE CASCADE)",
		fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_HOST = '%s', SOURCE_PORT = %d", server.Host, server.Port))
	report, _ := examineServer(t.Context(), liveConfig(t, server, "d.t"))
	if !strings.Contains(fmt.Sprint(report.Found), "this replica logs cascaded changes only if its source does") {
		t.Errorf("check --connect found %v", report.Found)
	}
	server.Exec(t, "RESET REPLICA ALL")
}

func TestAddedTables(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".a (id INT PRIMARY KEY)", "CREATE TABLE "+db+".b (id INT PRIMARY KEY)")
	lists := func(changes ...string) config.Config {
		return liveConfig(t, server, "", append([]string{"database.include.list", db, "snapshot.mode", "initial"}, changes...)...)
	}
	onlyA := lists("table.include.list", db+".a")
	streaming := event.State{Position: event.Position{File: "f", Offset: 4}, Schema: 1}
	snapshotting := streaming
	snapshotting.Snapshot = &event.Progress{Tables: []*event.TableProgress{{}}}
	for name, c := range map[string]struct {
		before, after config.Config
		stored        event.State
		want          string
		commands      int
	}{
		"list removed":         {onlyA, lists(), streaming, "b", 1},
		"exclude list changed": {lists("table.exclude.list", db+".a"), lists("table.exclude.list", db+".b"), streaming, "a", 1},
		"database added":       {lists("database.include.list", "other"), lists(), streaming, "a b", 1},
		"equivalent list":      {onlyA, lists("table.include.list", db+`\.[ax]`), streaming, "", 0},
		"no position":          {onlyA, lists(), event.State{}, "", 0},
		"no snapshots":         {onlyA, lists("snapshot.mode", "no_data"), streaming, "b", 1},
		"always":               {onlyA, lists("snapshot.mode", "always"), streaming, "", 0},
		"always, unfinished":   {onlyA, lists("snapshot.mode", "always"), snapshotting, "b", 1},
		"signal table":         {onlyA, lists("signal.data.collection", db+".b"), streaming, "", 0},
		"override":             {onlyA, lists("snapshot.select.statement.overrides", db+".b", "snapshot.select.statement.overrides."+db+".b", "SELECT 1"), streaming, "b", 0},
	} {
		tables, commands, err := AddedTables(t.Context(), c.after, c.before.Filter, c.stored)
		if got := strings.ReplaceAll(strings.Join(tables, " "), db+".", ""); err != nil || got != c.want || len(commands) != c.commands {
			t.Errorf("%s: got %q, %q, %v; want %q and %d commands", name, got, commands, err, c.want, c.commands)
		}
	}
	if _, _, err := AddedTables(t.Context(), lists(), nil, streaming); err == nil {
		t.Error("no error for an unknown previous filter")
	}
}

// A definition that is newer than the stored position must not be used for the rows there.
func TestLoadAddedDatabases_SkipsAlteredTables(t *testing.T) {
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	db, added := server.Database(t), server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)", "INSERT INTO "+db+".t VALUES (1)",
		"CREATE TABLE "+added+".same (id INT PRIMARY KEY)", "CREATE TABLE "+added+".altered (id INT PRIMARY KEY, v INT)")
	capture := func(tables string) config.Config {
		return liveConfig(t, server, tables, "snapshot.mode", "initial", "include.schema.changes", "false", "schema.history.internal.store.only.captured.tables.ddl", "true")
	}
	l := newLive()
	l.run(t, capture(db+".t"), 1, "", nil)
	server.Exec(t, "ALTER TABLE "+added+".altered RENAME COLUMN v TO w", "INSERT INTO "+db+".t VALUES (2)")
	l.run(t, capture(db+".t,"+added+".altered"), 2, "", nil)
	if got := l.known(added); !slices.Equal(got, []string{"same"}) {
		t.Errorf("known tables: %v", got)
	}
}

func TestWarnDroppedDatabase(t *testing.T) {
	for statement, want := range map[string]string{
		"DROP DATABASE shop":                       "DROP DATABASE shop.*",
		"CREATE OR REPLACE DATABASE shop":          "DROP DATABASE shop.*",
		"DROP DATABASE other":                      "",
		"CREATE DATABASE shop":                     "",
		"ALTER DATABASE shop CHARACTER SET latin1": "",
		"DROP TABLE orders":                        "",
	} {
		filter, err := config.ParseLists(`table.include.list=shop\.orders&table.exclude.list&database.include.list&database.exclude.list`)
		if err != nil {
			t.Fatal(err)
		}
		core, logs := observer.New(zap.WarnLevel)
		s := testSession(config.Config{Filter: filter}, Deps{Logger: zap.New(core)})
		s.warnDroppedDatabase(schema.DDL{Database: "shop", Statement: statement}, []*schema.Table{{ID: schema.ID{Database: "shop", Name: "orders"}}})
		if marks := s.marks.List(); (len(marks) == 1) != (want != "") {
			t.Errorf("%s: got the marks %v", statement, marks)
		}
		var got []string
		for _, e := range logs.All() {
			got = append(got, fmt.Sprint(e.ContextMap()["operation"], " ", e.ContextMap()["table"]))
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("%s: got the warnings %q, want %q", statement, got, want)
		}
	}
}
