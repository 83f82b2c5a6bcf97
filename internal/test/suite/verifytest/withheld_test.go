package verifytest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"cdcd/internal/health/humanize"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/registrytest"
	"cdcd/internal/verify"
)

// newInitFixture returns a fixture whose account has the grants of docs/guides/database.md.
func newInitFixture(t *testing.T, version mysqltest.Version) *fixture {
	t.Helper()
	f := newFixture(t, setup{server: mysqltest.Start(t, version, mysqltest.FullMetadata())})
	f.exec("CREATE USER cdcd IDENTIFIED BY 'p'", "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdcd", "GRANT SELECT ON `"+f.db+"%`.* TO cdcd")
	return f
}

// addInitConnector runs cdcd init for the fixture's node, and returns the connector's name and the output.
func (f *fixture) addInitConnector(args ...string) (name, out string) {
	f.t.Helper()
	program, err := daemontest.Binary()
	check(f.t, err)
	name = fmt.Sprint("init", shared.serverIDs.Add(1))
	args = append([]string{"init", name, "--dir", f.Dir, "--mysql", "mysql://cdcd:p@" + f.server.Addr() + "/" + f.db, "--set", "topic.creation.default.partitions=1"}, args...)
	text, err := exec.CommandContext(f.t.Context(), program, args...).CombinedOutput()
	if err != nil {
		f.t.Fatalf("cdcd init: %v\n%s", err, text)
	}
	f.names = append(f.names, name)
	return name, string(text)
}

// paste runs a printed command line in a shell.
func (f *fixture) paste(line string) {
	f.t.Helper()
	program, err := daemontest.Binary()
	check(f.t, err)
	bin := f.t.TempDir()
	check(f.t, os.Symlink(program, filepath.Join(bin, "cdcd")))
	line = regexp.MustCompile(`cdcd (offsets reset|verify)`).ReplaceAllString(line, "$0 --yes") // there is no terminal
	cmd := exec.CommandContext(f.t.Context(), "sh", "-c", line)
	cmd.Dir, cmd.Env = f.Dir, append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "XDG_CACHE_HOME="+f.workDir)
	if out, err := cmd.CombinedOutput(); err != nil {
		f.t.Fatalf("%s: %v\n%s", line, err, out)
	}
}

// awaitRepairs waits until a connector that has never stopped has no marks, and its topics equal their tables.
func (f *fixture) awaitRepairs(name string, tables ...string) {
	f.t.Helper()
	f.AwaitMarks(name)
	f.verify(append([]string{name}, tables...)...).want(verify.ExitEqual)
	if log := f.Log.String(); strings.Contains(log, "connector failed") || strings.Contains(log, "session ended") {
		f.t.Error("the connector has stopped")
	}
}

// dumpOrders holds the statements with which each tool reloads table T.
var dumpOrders = map[string][]string{
	"mysqldump": {
		"DROP TABLE IF EXISTS T", "CREATE TABLE T (id INT NOT NULL AUTO_INCREMENT, note VARCHAR(20), PRIMARY KEY (id), KEY (note))", "LOCK TABLES T WRITE",
		"/*!40000 ALTER TABLE T DISABLE KEYS */", "INSERT INTO T VALUES ROWS", "/*!40000 ALTER TABLE T ENABLE KEYS */", "UNLOCK TABLES",
	},
	"phpmyadmin": {
		"DROP TABLE IF EXISTS T", "CREATE TABLE T (id INT NOT NULL, note VARCHAR(20))", "INSERT INTO T (id, note) VALUES ROWS",
		"ALTER TABLE T ADD PRIMARY KEY (id), ADD KEY (note)", "ALTER TABLE T MODIFY id INT NOT NULL AUTO_INCREMENT, AUTO_INCREMENT=100",
	},
	"mydumper": {
		"DROP TABLE IF EXISTS T", "CREATE TABLE T (id INT NOT NULL AUTO_INCREMENT, note VARCHAR(20), PRIMARY KEY (id))", "START TRANSACTION",
		"INSERT INTO T VALUES ROWS", "COMMIT", "ALTER TABLE T ADD KEY (note)",
	},
}

func TestInit_SurvivesDumpsAndChecksums(t *testing.T) {
	daemontest.SkipUnlessEverything(t) // the audit keeps a short form
	t.Parallel()
	for _, version := range daemontest.Variants(mysqltest.MySQL80, mysqltest.MariaDB1011) {
		t.Run(string(version), func(t *testing.T) {
			checksum := fetch.Command(t, "pt-table-checksum")
			f := newInitFixture(t, version)
			for tool := range dumpOrders {
				f.createCounted(3, "old_"+tool)
			}
			f.exec("CREATE TABLE empty_log (n INT)")
			name, _ := f.addInitConnector()
			f.start()
			for tool, statements := range dumpOrders {
				for _, table := range []string{"old_" + tool, "new_" + tool} {
					script := strings.NewReplacer(" T ", " "+table+" ", " T;", " "+table+";", "ROWS", "(1, 'a'), (3, 'b'), (4, 'c')").Replace(strings.Join(statements, ";"))
					f.exec(strings.Split(script, ";")...)
				}
			}
			f.exec("INSERT empty_log VALUES (1)", "CREATE TABLE new_log AS SELECT 1 AS n")
			f.Until(time.Minute, "a new table without a key is marked", func() bool {
				_, marks := f.Get("/connectors/" + name + "/marks")
				return strings.Contains(marks, "new_log")
			})
			marks := f.AwaitMarks(name, "new_log incomplete")
			f.paste(marks.Marks[0].Fix)
			f.AwaitMarks(name)
			for table, want := range map[string]string{"old_phpmyadmin": "compact", "new_phpmyadmin": "compact", "new_mysqldump": "compact", "new_mydumper": "compact", "empty_log": "delete", "new_log": "delete"} {
				if got := f.cleanupPolicy(f.topic(name, table)); got != want || f.countRecords(name, table) == 0 {
					t.Errorf("the topic of %s has cleanup.policy=%s, want %s with records", table, got, want)
				}
			}
			var keyed []string
			for tool := range dumpOrders {
				keyed = append(keyed, f.db+".old_"+tool, f.db+".new_"+tool)
			}

			f.exec("GRANT SELECT, TRIGGER ON percona.* TO cdcd", "CREATE USER checker IDENTIFIED BY 'p'", "GRANT ALL ON *.* TO checker")
			compare := func() {
				dsn := fmt.Sprintf("h=%s,P=%d,u=checker,p=p", f.server.Host, f.server.Port)
				args := []string{"--no-version-check", "--recursion-method=none", "--no-check-binlog-format", "--chunk-size=2", "--databases", f.db, dsn}
				if out, err := exec.CommandContext(t.Context(), checksum, args...).CombinedOutput(); err != nil {
					t.Fatalf("pt-table-checksum: %v\n%s", err, out)
				}
			}
			compare()
			f.awaitRepairs(name, keyed...)

			f.exec("REVOKE ALL ON percona.* FROM cdcd")
			f.paste("cdcd connectors restart " + name)
			compare()
			advice := regexp.MustCompile(`run (GRANT .*); then run (cdcd .*)`).FindStringSubmatch(f.AwaitFailure(time.Minute, name))
			if advice == nil {
				t.Fatalf("the error has no grant: %s", f.Part(name).Error)
			}
			f.exec(advice[1])
			f.paste(advice[2])
			f.awaitStreaming(name)
			f.verify(append([]string{name}, keyed...)...).want(verify.ExitEqual)
		})
	}
}

func TestInit_WithholdsAwkwardNames(t *testing.T) {
	t.Parallel()
	f := newInitFixture(t, mysqltest.MySQL80)
	other, long := f.db+"_order", strings.Repeat("表", 50)
	f.createCounted(3, "order_items", "people")
	f.exec("CREATE DATABASE "+other, "CREATE TABLE "+other+".items AS SELECT * FROM order_items", "ALTER TABLE "+other+".items ADD PRIMARY KEY (id)", "ALTER TABLE people ADD 姓名 INT")
	name, out := f.addInitConnector("--tables", f.db+".*,"+other+".*", "--registry", registrytest.Start(t).URL(), "--hide", "note")
	if !strings.Contains(out, "collides with") {
		t.Errorf("cdcd init does not warn:\n%s", out)
	}
	f.start()
	f.exec("ALTER TABLE people ADD 地址 INT", "UPDATE people SET 地址 = id", "CREATE TABLE "+long+" (id INT PRIMARY KEY)", "INSERT "+long+" VALUES (1)")
	f.exec("CREATE TABLE keyed (note VARCHAR(9) PRIMARY KEY, n INT)", "INSERT keyed VALUES ('hidden', 1)")
	for _, m := range f.AwaitMarks(name, "items skipped", "keyed skipped", "people skipped", long+" skipped").Marks {
		if steps := humanize.Fix(m); !strings.Contains(steps[0].Text, "Make the change") {
			t.Errorf("%s: %s: the fix is %q", m.Output, m.Cause, steps)
		}
	}
	if out, err := f.Command("snapshot", name, f.db+".people"); err == nil || !strings.Contains(out, "cannot be published") {
		t.Errorf("the snapshot of a withheld table: %v\n%s", err, out)
	}
	f.exec("INSERT order_items VALUES (4, 'later')")
	f.Until(time.Minute, "the other table continues", func() bool { return f.countRecords(name, "order_items") == 4 })

	if records, _ := f.kafka.Read(t.Context(), f.topic(name, "keyed")); len(records) > 0 {
		t.Error("a record key reveals a hidden column")
	}
	f.exec("DROP TABLE keyed")
	f.exec("RENAME TABLE "+other+".items TO "+other+".lines_, "+long+" TO short", "ALTER TABLE people RENAME COLUMN 地址 TO address")
	f.awaitRepairs(name)
}

// After a blue/green switchover, the new server has purged a transaction of its own.
func TestSwitchover_AdviceSkipsNothingElse(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	blue, green := mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Own()), mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Flags("--server-id=2"))
	green.Follow(t, blue)
	green.Exec(t, "CREATE USER only_on_green", "FLUSH BINARY LOGS")
	files, err := green.Binlogs()
	check(t, err)
	green.Exec(t, "PURGE BINARY LOGS TO '"+files[len(files)-1]+"'")
	f := newFixture(t, setup{server: blue})
	f.createCounted(3, "orders")
	const name = "-blue green" // its commands need quotes and --
	props := map[string]string{"topic.prefix": f.db, "cdcd.archive.enabled": "true"}
	f.Connector(name, f.properties(name, props))
	f.Start()
	f.Until(time.Minute, "the snapshot is published", func() bool {
		records, _ := f.kafka.Read(t.Context(), f.topic(f.db, "orders"))
		return len(records) == 3
	})
	f.Stop()

	f.exec("INSERT orders VALUES (4, 'on blue')")
	green.CatchUp(t, blue)
	f.server = green
	f.exec("STOP REPLICA", "RESET REPLICA ALL", "INSERT orders VALUES (5, 'on green')")
	f.Connector(name, f.properties(name, props))
	f.Start()
	reason := f.AwaitFailure(time.Minute, name)
	advice := regexp.MustCompile(`Skip only those with (.*), then run (.*), because`).FindStringSubmatch(reason)
	if advice == nil {
		t.Fatalf("the error has no reset: %s", reason)
	}
	f.paste(advice[1])
	f.Until(time.Minute, "the changes of both servers are published", func() bool { return f.countRecords(f.db, "orders") >= 5 })
	f.paste(advice[2])
	f.AwaitMarks(name)
	if n := f.countRecords(f.db, "orders"); n != 5 {
		t.Errorf("the topic has %d records, want 5", n)
	}
}

func TestBlockingSnapshot_EndsWithoutItsTable(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.createCounted(3, "gone", "kept")
	name := f.addConnector("a", nil)
	f.start()
	f.exec("SET sql_log_bin = 0", "DROP TABLE gone", "SET sql_log_bin = 1")
	if out, err := f.Command("snapshot", name, f.db+".gone", "--blocking", "--timeout", "20s"); err == nil || !strings.Contains(out, "the server has no such table") {
		t.Fatalf("%v: %s", err, out)
	}
	f.exec("INSERT kept VALUES (4, 'later')")
	f.Until(time.Minute, "the other table continues", func() bool { return f.countRecords(name, "kept") == 4 })
}

func TestWithheld_HiddenKeyWithTransform(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	name := f.addConnector("a", map[string]string{
		"cdcd.table.failure.handling.mode": "mark", "column.exclude.list": `.*\.ssn`,
		"transforms": "cast", "transforms.cast.type": "org.apache.kafka.connect.transforms.Cast$Key", "transforms.cast.spec": "ssn:string",
	})
	f.start()
	f.exec("CREATE TABLE people (ssn INT PRIMARY KEY, n INT)", "INSERT people VALUES (1, 1)")
	f.AwaitMarks(name, "people skipped")
	if records, _ := f.kafka.Read(t.Context(), f.topic(name, "people")); len(records) > 0 {
		t.Error("a record key reveals a hidden column")
	}
}
