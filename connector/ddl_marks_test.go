package connector

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
)

// markStore keeps marks between runs.
type markStore struct {
	*Memory

	lock sync.Mutex
	set  mark.Set
}

func (*markStore) StoresMarks() bool { return true }

func (s *markStore) LoadMarks(context.Context) (mark.Set, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	return s.set.Clone(), nil
}

func (s *markStore) UpdateMarks(_ context.Context, u mark.Update) error {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.set.Apply(u)
	return nil
}

func (l *live) wantMark(t *testing.T, table string, reason mark.Reason, want bool) {
	t.Helper()
	if all := l.marks.List(); slices.ContainsFunc(all, func(m mark.Mark) bool { return m.Output.Table.Name == table && m.Reason == reason }) != want {
		t.Errorf("got the marks %v; want %s on %s: %v", all, reason, table, want)
	}
}

// markStream checks the marks that statements set in a running connector.
type markStream struct {
	t      *testing.T
	server *mysqltest.Server
	db     string
	live   *live
	marks  *mark.Recorder
	seen   mark.Serial
	steps  int64
	read   atomic.Int64 // the committed rows of the table "step"
}

func newMarkStream(t *testing.T, server *mysqltest.Server, setup string) *markStream {
	t.Helper()
	m := &markStream{t: t, server: server, db: server.Database(t), live: newLive()}
	m.live.durable = &markStore{Memory: m.live.store}
	m.exec("CREATE TABLE step (step INT); " + setup)
	return m
}

func (m *markStream) exec(statements string) {
	m.t.Helper()
	m.server.Exec(m.t, strings.Split("USE "+m.db+"; "+statements, "; ")...)
}

// prepareXA runs a statement in a prepared branch.
func (m *markStream) prepareXA(statement string) (commit func()) {
	conn, err := m.server.DB(m.t).Conn(m.t.Context())
	if err != nil {
		m.t.Fatal(err)
	}
	run := func(statements ...string) {
		for _, s := range statements {
			if _, err := conn.ExecContext(m.t.Context(), s); err != nil {
				m.t.Error(err)
			}
		}
	}
	run("XA START 'marks'", statement, "XA END 'marks'", "XA PREPARE 'marks'")
	return func() {
		defer conn.Close()
		run("XA COMMIT 'marks'")
	}
}

// run calls steps while a connector streams.
func (m *markStream) run(cfg config.Config, steps func()) {
	var done atomic.Bool
	m.live.inbox = func(c *Connector) {
		defer func() {
			done.Store(true)
			m.exec("INSERT INTO step VALUES (0)")
			m.steps++
		}()
		wait.Within(wait.Timeout, func() bool { return c.Status().Phase == Running })
		m.marks = c.marks
		steps()
	}
	m.live.until(m.t, cfg, func() bool {
		m.read.Store(int64(strings.Count(m.live.out.String(), `{"step":`)))
		return done.Load()
	})
}

// pass runs statements, and waits until the connector has committed them.
func (m *markStream) pass(statements string) {
	m.t.Helper()
	m.exec(statements + "; INSERT INTO step VALUES (1)")
	if m.steps++; !wait.Within(wait.Timeout, func() bool { return m.read.Load() >= m.steps }) {
		m.t.Fatalf("%s: the stream has stalled", statements)
	}
}

func (m *markStream) readBacklog() string { return m.marks.ReadNote(note.CascadeBacklog.Name) }

// check runs statements, and compares the marks that have a new cause.
func (m *markStream) check(statements, want string) {
	m.t.Helper()
	m.pass(statements)
	if !wait.Within(wait.Timeout, func() bool { return m.readBacklog() == "" }) {
		m.t.Fatalf("%s: the foreign keys were not read", statements)
	}
	var got []string
	for _, k := range slices.DeleteFunc(m.marks.List(), func(k mark.Mark) bool { return k.Serial <= m.seen }) {
		got = append(got, k.Output.Table.Name+":"+string(k.Reason))
	}
	if strings.Join(got, " ") != want {
		m.t.Errorf("%s: got the marks %q, want %q", statements, got, want)
	}
	m.seen, _ = m.marks.Checkpoint(m.t.Context())
}

// The test is not parallel, because its XA branch would affect other connectors.
func TestMarks_Cascades(t *testing.T) {
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			if v != mysqltest.MariaDB1011 {
				tier.Slow(t)
			}
			server := mysqltest.Shared(t, v)
			root := server.Database(t) + ".root" // its database is not in the schema history
			child := func(name, parent, actions string) string {
				return fmt.Sprintf("CREATE TABLE %s (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES %s (id) %s); INSERT INTO %[1]s VALUES (1, 1), (2, 2), (3, 3)", name, parent, actions)
			}
			m := newMarkStream(t, server, strings.Join([]string{
				"CREATE TABLE " + root + " (v TEXT, id INT PRIMARY KEY); INSERT INTO " + root + " (id) VALUES (1), (2), (3), (4), (5), (6), (7), (8), (9)",
				child("middle", root, "ON DELETE CASCADE ON UPDATE CASCADE"), child("c1", "middle", "ON DELETE SET NULL ON UPDATE CASCADE"),
				child("c2", "c1", "ON DELETE CASCADE"), child("c3", root, "ON DELETE CASCADE ON UPDATE SET NULL"), child("c9", root, "ON DELETE CASCADE ON UPDATE CASCADE"),
			}, "; "))
			cfg := readOnlyConfig(t, server, m.db, m.db+`\.c\d,`+m.db+".step", "cdcd.repair.exclude.list", `.*\.c9`, "schema.history.internal.store.only.captured.tables.ddl", "true")
			check := func(statements, want string) {
				t.Helper()
				if v == mysqltest.MySQL97 { // it logs cascades
					want = strings.Join(slices.DeleteFunc(strings.Fields(want), func(m string) bool { return strings.HasSuffix(m, ":cascade") }), " ")
				}
				m.check(strings.ReplaceAll(statements, "$root", root), want)
			}
			m.run(cfg, func() {
				check("UPDATE $root SET v = 'x'; UPDATE middle SET p = 4 WHERE id = 3; UPDATE c1 SET p = 2 WHERE id = 3", "")
				check("DELETE FROM $root WHERE id = 1", "c1:cascade c3:cascade")
				check("UPDATE $root SET v = 'y', id = IF(id = 3, 30, id)", "c3:cascade c9:cascade")
				check("SET foreign_key_checks = 0; DELETE FROM $root WHERE id = 9; SET foreign_key_checks = 1", "")
				check("ALTER TABLE $root ADD w INT FIRST; UPDATE $root SET w = 1", "")
				check("ALTER TABLE middle CHANGE id k INT NOT NULL; RENAME TABLE middle TO renamed; UPDATE renamed SET p = 5", "")
				check("UPDATE renamed SET k = 20 WHERE k = 2", "c1:cascade")
				check(child("c4", "c2", "ON DELETE CASCADE")+"; DELETE FROM c1 WHERE id = 1", "c2:cascade c4:cascade")
				check("ALTER TABLE c4 DROP FOREIGN KEY c4_ibfk_1; DELETE FROM c2 WHERE id = 2", "")
				check("DELETE FROM c4 WHERE id = 2; ALTER TABLE c4 ADD CONSTRAINT brief FOREIGN KEY (p) REFERENCES c2 (id) ON DELETE CASCADE; "+
					"DELETE FROM c2; ALTER TABLE c4 DROP FOREIGN KEY brief", "c4:cascade")
				if v == mysqltest.MariaDB1011 {
					commit := m.prepareXA("DELETE FROM " + root + " WHERE id = 8")
					check("DO 'prepared'", "c1:cascade c3:cascade")
					commit()
					check("DO 'committed'", "c1:cascade c3:cascade")
					check("CREATE TABLE history (id INT PRIMARY KEY, v INT) WITH SYSTEM VERSIONING; INSERT INTO history (id) VALUES (1), (2), (3); "+
						child("c5", "history", "ON DELETE CASCADE")+"; UPDATE history SET v = 1", "")
					check("DELETE FROM history", "c5:cascade")
				}
			})
			m.exec("DELETE FROM renamed; ALTER TABLE c1 DROP FOREIGN KEY c1_ibfk_1")
			m.run(cfg, func() { check("DO 'the key was dropped during the pause'", "c1:cascade c2:cascade") })
			m.exec("CREATE TABLE _c3_gho LIKE c3; DELETE FROM " + root + " WHERE id = 2; RENAME TABLE c3 TO _c3_del, _c3_gho TO c3; DROP TABLE _c3_del")
			m.run(cfg, func() { check("DO 'a swap removed the key during the pause'", "c3:cascade c3:unverified") })
			m.exec("ALTER TABLE c3 ADD CONSTRAINT harmless FOREIGN KEY (p) REFERENCES c2 (id); ALTER TABLE c3 DROP FOREIGN KEY harmless; " +
				"ALTER TABLE c3 ADD FOREIGN KEY (p) REFERENCES " + root + " (id) ON DELETE CASCADE; ALTER TABLE c3 DROP FOREIGN KEY c3_ibfk_1")
			m.run(cfg, func() {
				check("INSERT INTO renamed VALUES (7, NULL); DELETE FROM renamed", "")
				check("DELETE FROM $root", "")
			})
		})
	}
}

const cascadeTables = "CREATE TABLE root (id INT PRIMARY KEY, v INT); INSERT INTO root (id) VALUES (1), (2), (3); " +
	"CREATE TABLE middle (id INT PRIMARY KEY REFERENCES root (id) ON DELETE CASCADE); " +
	"CREATE TABLE c1 (id INT PRIMARY KEY REFERENCES middle (id) ON DELETE CASCADE); " +
	"CREATE TABLE c2 (id INT PRIMARY KEY REFERENCES root (id) ON UPDATE CASCADE)"

// The stream continues while the keys cannot be read, and its changes are checked later.
func TestMarks_LateForeignKeys(t *testing.T) {
	tier.Slow(t)
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	m := newMarkStream(t, server, cascadeTables)
	cfg := readOnlyConfig(t, server, m.db, m.db+`\.(c\d|step)`)
	limit := func(n int) { m.exec(fmt.Sprintf("ALTER USER r_%s WITH MAX_USER_CONNECTIONS %d", m.db, n)) }
	m.exec("CREATE TABLE a (id INT PRIMARY KEY REFERENCES root (id) ON DELETE CASCADE); CREATE TABLE b (id INT PRIMARY KEY REFERENCES root (id) ON UPDATE CASCADE)")
	limit(99) // the server counts only the connections of an account with a limit
	m.run(cfg, func() {
		m.check("UPDATE root SET v = 1", "")
		limit(1)
		m.pass("CREATE TABLE c3 (id INT PRIMARY KEY REFERENCES a (id) ON DELETE CASCADE) CHARSET utf8mb4; CREATE TABLE c4 (id INT PRIMARY KEY REFERENCES b (id) ON UPDATE CASCADE) CHARSET utf8mb4; " +
			"UPDATE root SET v = 2; DELETE FROM root WHERE id = 1")
		m.live.wantMark(t, "c3", mark.Cascade, false)
		limit(99)
		m.check("DO 'the keys have arrived'", "c1:cascade c3:cascade")
		limit(1)
		m.pass("CREATE TABLE c5 (id INT PRIMARY KEY REFERENCES a (id) ON DELETE CASCADE) CHARSET utf8mb4; UPDATE root SET v = 3, id = id + 10")
	})
	limit(99)
	m.run(cfg, func() { m.check("DO 'the backlog is restored'", "c2:cascade c4:cascade") })
}

// The updates of an untracked parent are compared before its definition arrives.
func TestMarks_LateDefinition(t *testing.T) {
	tier.Slow(t)
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	root := server.Database(t) + ".root"
	m := newMarkStream(t, server, "CREATE TABLE "+root+" (d DECIMAL(30,3), e ENUM('a'), s SET('a'), t DATETIME(3), c CHAR(99), b BIT(9), x TEXT, id INT PRIMARY KEY); "+
		"INSERT INTO "+root+" VALUES (1, 'a', 'a', NOW(), 'c', 1, 'x', 1); CREATE TABLE c (id INT PRIMARY KEY REFERENCES "+root+" (id) ON UPDATE CASCADE)")
	cfg := readOnlyConfig(t, server, m.db, m.db+`\..*`, "schema.history.internal.store.only.captured.tables.ddl", "true")
	limit := func(n int) { m.exec(fmt.Sprintf("ALTER USER r_%s WITH MAX_USER_CONNECTIONS %d", m.db, n)) }
	limit(99)
	m.run(cfg, func() {
		m.check("UPDATE "+root+" SET b = 2", "")
		for column, want := range map[string]string{"d": "", "id": "c:cascade"} {
			limit(1)
			m.pass(fmt.Sprintf("ALTER TABLE %s ADD new_%s INT; UPDATE %[1]s SET %[2]s = 2", root, column))
			if backlog := m.readBacklog(); !strings.Contains(backlog, "unnamed") {
				t.Errorf("got the backlog %q", backlog)
			}
			limit(99)
			m.check("DO 0", want)
		}
	})
}

func TestMarks_RewindBeforeDroppedKey(t *testing.T) {
	tier.Slow(t)
	m := newMarkStream(t, mysqltest.Shared(t, mysqltest.MariaDB1011), cascadeTables+"; ALTER TABLE c2 ADD n INT, ADD CONSTRAINT harmless CHECK (n > 0)")
	cfg := liveConfig(t, m.server, m.db+`\.(c\d|step)`)
	m.run(cfg, func() { m.check("UPDATE root SET v = 1", "") })
	m.exec("UPDATE root SET v = 2; ALTER TABLE c2 DROP CONSTRAINT harmless")
	m.run(cfg, func() { m.check("DO 'the notes cover the pause'", "") })
	start, read := m.live.state(), m.read.Load()
	m.run(cfg, func() { m.check("DELETE FROM root; ALTER TABLE middle DROP FOREIGN KEY middle_ibfk_1", "c1:cascade") })
	m.live.store.state.Position = start.Position
	m.steps += m.read.Load() - read
	m.run(cfg, func() { m.check("DO 'rewound'", "c1:cascade") })
}

func TestMarks_LockedTable(t *testing.T) {
	tier.Slow(t)
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	m := newMarkStream(t, server, cascadeTables+"; CREATE TABLE c0 (id INT); CREATE TABLE c9 (id INT)")
	cfg := liveConfig(t, server, m.db+`\.(c\d|step)`)
	m.run(cfg, func() { m.check("UPDATE root SET v = 1", "") })
	txn, err := server.DB(t).BeginTx(t.Context(), nil)
	if err != nil {
		t.Fatal(err)
	}
	var rename sync.WaitGroup
	defer rename.Wait()
	defer txn.Rollback()
	if _, err := txn.Exec("INSERT INTO " + m.db + ".c9 VALUES (1)"); err != nil {
		t.Fatal(err)
	}
	rename.Go(func() { m.exec("RENAME TABLE c0 TO x, x TO c0, c9 TO x, x TO c9") }) // it locks c0, and waits for c9
	wait.Within(wait.Timeout, func() bool {
		_, err := txn.Exec("SET STATEMENT lock_wait_timeout = 0 FOR SHOW CREATE TABLE " + m.db + ".c0")
		return err != nil
	})
	m.run(cfg, func() {
		m.pass("UPDATE root SET v = 2; DELETE FROM root WHERE id = 1")
		if m.readBacklog() == "" {
			t.Error("the locked table was read")
		}
		_ = txn.Rollback()
		m.check("DO 'unlocked'", "c1:cascade")
	})
}

func TestMarks_UnreadableParent(t *testing.T) {
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	m := newMarkStream(t, server, cascadeTables)
	cfg := readOnlyConfig(t, server, m.db, m.db+`\.(c1|step)`)
	m.exec(strings.ReplaceAll("REVOKE SELECT ON *.* FROM $u; GRANT SELECT ON c1 TO $u; GRANT SELECT ON step TO $u", "$u", "r_"+m.db))
	m.run(cfg, func() { m.check("DELETE FROM root", "c1:cascade") })
	if got := fmt.Sprint(m.marks.List()); !strings.Contains(got, "middle, so GRANT SELECT") {
		t.Errorf("the marks do not name the privilege: %s", got)
	}
}

func TestMarks_UnreadXABranch(t *testing.T) {
	m := newMarkStream(t, mysqltest.Shared(t, mysqltest.MariaDB1011), "CREATE TABLE t (id INT PRIMARY KEY)")
	commit := m.prepareXA("INSERT INTO " + m.db + ".t VALUES (1)")
	m.run(liveConfig(t, m.server, m.db+`\..*`), func() {
		commit()
		m.check("DO 0", "step:skipped t:skipped")
	})
}

// The rows events of a replica show whether its source has logged the cascades.
func TestMarks_CascadesOnReplica(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("starts four servers; runs only with CDCD_TEST_ALL=1")
	}
	for native, want := range map[string]string{"ON": "child:cascade", "OFF": ""} {
		t.Run(native, func(t *testing.T) {
			primary := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own(), mysqltest.Flags("--innodb-native-foreign-keys="+native))
			replica := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own(), mysqltest.Flags("--server-id=77"))
			replica.Follow(t, primary)
			m := newMarkStream(t, primary, "CREATE TABLE parent (id INT PRIMARY KEY); INSERT INTO parent VALUES (1); "+
				"CREATE TABLE child (id INT PRIMARY KEY REFERENCES parent (id) ON DELETE CASCADE); INSERT INTO child VALUES (1)")
			replica.CatchUp(t, primary)
			m.run(liveConfig(t, replica, m.db+`\.(child|step)`), func() { m.check("DELETE FROM parent", want) })
			if published := strings.Contains(m.live.out.String(), `"op":"d"`); published != (want == "") {
				t.Errorf("the cascaded delete was published: %v", published)
			}
		})
	}
}

func TestMarks_OnlineSchemaChange(t *testing.T) {
	tool := fetch.Command(t, "pt-online-schema-change")
	for _, v := range []mysqltest.Version{mysqltest.MySQL80, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			server := mysqltest.Shared(t, v)
			m := newMarkStream(t, server, "CREATE TABLE outbox (id INT PRIMARY KEY, aggregatetype TEXT, aggregateid TEXT, payload TEXT)")
			cfg := liveConfig(t, server, m.db+`\..*`, "transforms", "o", "transforms.o.type", "io.debezium.transforms.outbox.EventRouter", "transforms.o.predicate", "p",
				"predicates", "p", "predicates.p.type", "org.apache.kafka.connect.transforms.predicates.TopicNameMatches", "predicates.p.pattern", ".*outbox")
			alter := func(clauses, want string) {
				t.Helper()
				dsn := fmt.Sprintf("h=%s,P=%d,u=%s,p=%s,D=%s,t=t", server.Host, server.Port, server.User, server.Password, m.db)
				out, err := exec.CommandContext(t.Context(), tool, "--execute", "--no-version-check", "--recursion-method=none", "--no-check-unique-key-change",
					"--max-load=Threads_running=1000", "--critical-load=Threads_running=1000", "--alter", clauses, dsn).CombinedOutput()
				if err != nil {
					t.Errorf("%v: %s", err, out)
				}
				m.check("DO '"+clauses+"'", want)
			}
			m.run(cfg, func() {
				m.check("CREATE TABLE t (id INT PRIMARY KEY, p DECIMAL(10,3), b TINYINT, j JSON, s VARCHAR(9) UNIQUE, g INT AS (id + 1)); "+
					"INSERT INTO t (id, p, b, s) VALUES (1, 1.256, 1, 'a'), (2, 2, 1, 'b')", "")
				alter("ADD n INT, ADD INDEX (p), MODIFY s VARCHAR(99)", "t:unverified")
				alter("MODIFY p DECIMAL(10,1)", "t:values")
				alter("ADD UNIQUE (b)", "t:removed")
				m.check("INSERT INTO outbox VALUES (1, 'a', '1', '{}'), (2, 'a', '2', '{}'); DELETE FROM outbox LIMIT 1; TRUNCATE outbox; DROP TABLE outbox", "")
			})
		})
	}
}
