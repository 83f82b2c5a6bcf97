package verifytest

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify"
)

const needsScan = "cannot repair a topic by key"

// unloggedServers returns the servers that do not log cascades.
func unloggedServers() []mysqltest.Version {
	return daemontest.Variants(mysqltest.MariaDB1011, mysqltest.MySQL80, mysqltest.MariaDB118)
}

// newCascadeFixture has its own server, on which only cdcd opens views.
func newCascadeFixture(t *testing.T, version mysqltest.Version) *recovery {
	t.Helper()
	return &recovery{fixture: newFixture(t, setup{server: mysqltest.Start(t, version)})}
}

// startLookups starts a connector that repairs only by key, so that every doubt leaves a mark.
func (r *recovery) startLookups(extra map[string]string) {
	r.t.Helper()
	r.props = map[string]string{"cdcd.repair.cascades": "lookup", "cdcd.repair.max.deletes": "0"}
	maps.Copy(r.props, extra)
	r.name = r.addConnector("a", r.props)
	r.start()
	r.awaitNewView()
}

// listViews returns the connections of the open read views.
func (r *recovery) listViews() (ids []string) {
	r.t.Helper()
	for _, row := range r.query("SELECT trx_mysql_thread_id FROM information_schema.INNODB_TRX WHERE trx_is_read_only = 1 AND trx_autocommit_non_locking = 0") {
		ids = append(ids, row[0])
	}
	return ids
}

// untilViews polls slowly, because InnoDB refreshes its list of transactions only after 100 ms without a query.
func (r *recovery) untilViews(what string, done func(ids []string) bool) {
	r.t.Helper()
	r.Until(time.Minute, what, func() bool {
		time.Sleep(120 * time.Millisecond) //nolint:forbidigo // see above
		return done(r.listViews())
	})
}

// awaitNewView waits for a view that contains all earlier transactions.
func (r *recovery) awaitNewView() {
	r.t.Helper()
	r.awaitCommit(r.name)
	var first string
	r.untilViews("the view is renewed", func(ids []string) bool {
		if first == "" && len(ids) == 1 {
			first = ids[0]
		}
		return len(ids) == 1 && ids[0] != first
	})
}

// wantRepairedByKey requires that all topics become equal without a scan.
func (r *recovery) wantRepairedByKey() {
	r.t.Helper()
	r.awaitCommit(r.name)
	if log := r.Log.String(); strings.Contains(log, needsScan) || strings.Contains(log, "verified a topic") {
		r.t.Fatalf("a mark needed a scan:\n%s", log)
	}
	r.AwaitMarks(r.name)
	r.verify(r.name).want(verify.ExitEqual)
}

// The uncaptured tables are a root, and the link between two captured ones.
const familySchema = `CREATE TABLE x_tenants (id INT PRIMARY KEY, n INT);
CREATE TABLE users (id INT PRIMARY KEY, tenant INT, boss INT, code VARCHAR(9) COLLATE utf8mb4_general_ci UNIQUE, n INT,
	FOREIGN KEY (tenant) REFERENCES x_tenants (id) ON DELETE CASCADE ON UPDATE CASCADE, FOREIGN KEY (boss) REFERENCES users (id) ON DELETE SET NULL);
CREATE TABLE x_carts (owner INT, id INT, n INT, PRIMARY KEY (owner, id), FOREIGN KEY (owner) REFERENCES users (id) ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE items (owner INT, cart INT, id INT, n INT, PRIMARY KEY (owner, cart, id),
	FOREIGN KEY (owner, cart) REFERENCES x_carts (owner, id) ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE posts (id INT PRIMARY KEY, author VARCHAR(9) COLLATE utf8mb4_general_ci, editor INT, reply INT, n INT,
	FOREIGN KEY (author) REFERENCES users (code) ON DELETE CASCADE ON UPDATE CASCADE, FOREIGN KEY (editor) REFERENCES users (id) ON DELETE SET NULL ON UPDATE SET NULL,
	FOREIGN KEY (reply) REFERENCES posts (id) ON DELETE CASCADE)`

// drawFamilyChange returns a statement for familySchema, which may violate a constraint.
func drawFamilyChange(r *rand.Rand) string {
	statements := []string{
		"INSERT INTO x_tenants VALUES (%t, 0)", "INSERT INTO users VALUES (%u, %t, %b, 'é%u', 0)", "INSERT INTO users VALUES (%u, %t, NULL, 'é%u', 0)",
		"INSERT INTO x_carts VALUES (%u, %t, 0)", "INSERT INTO items SELECT owner, id, %u, 0 FROM x_carts WHERE owner = %u",
		"INSERT INTO posts VALUES (%p, 'é%u', %b, NULL, 0)", "INSERT INTO posts VALUES (%p, NULL, NULL, %p, 0)",
		"UPDATE items SET n = n + 1 WHERE owner = %u", "UPDATE posts SET author = 'é%u' WHERE id = %p", "UPDATE users SET tenant = %t WHERE id = %u",
		"UPDATE x_carts SET owner = %u WHERE owner = %u", "UPDATE x_tenants SET n = n + 1",
	}
	if r.IntN(8) == 0 {
		statements = []string{
			"DELETE FROM x_tenants WHERE id = %t AND RAND() < 0.2", "UPDATE x_tenants SET id = %t WHERE id = %t", "DELETE FROM users WHERE id IN (%u, %u)", "UPDATE users SET id = %u WHERE id = %u",
			"UPDATE users SET code = 'é%u' WHERE id = %u", "UPDATE users SET code = NULL WHERE id = %u", "DELETE FROM x_carts WHERE owner = %u LIMIT 1",
			"UPDATE x_carts SET id = id + 1 WHERE owner = %u ORDER BY id DESC", "DELETE FROM posts WHERE id IN (%p, %p)", "REPLACE INTO users VALUES (%u, %t, NULL, NULL, 1)",
		}
	}
	text := statements[r.IntN(len(statements))]
	for name, values := range map[string]int{"%t": 4, "%u": 12, "%b": 12, "%p": 30} {
		for strings.Contains(text, name) {
			text = strings.Replace(text, name, fmt.Sprint(r.IntN(values)), 1)
		}
	}
	return text
}

// changeFamily runs random transactions, of which some are XA branches or are rolled back.
func (r *recovery) changeFamily(seed, writer uint64, transactions int) {
	random := rand.New(rand.NewPCG(seed, writer))
	conn, err := r.server.DB(r.t).Conn(r.t.Context())
	if err != nil {
		r.t.Error(err)
		return
	}
	defer conn.Close()
	run := func(statement string) { _, _ = conn.ExecContext(r.t.Context(), statement) } // constraints and deadlocks reject many
	run("USE " + r.db)
	for i := range transactions {
		xid := fmt.Sprintf(" '%d-%d'", writer, i)
		steps := [][]string{
			{"BEGIN", "COMMIT"},
			{"BEGIN", "COMMIT"},
			{"BEGIN", "COMMIT"},
			{"BEGIN", "ROLLBACK"},
			{"XA START" + xid, "XA END" + xid, "XA PREPARE" + xid, "XA COMMIT" + xid, "XA ROLLBACK" + xid},
			{"XA START" + xid, "XA END" + xid, "XA PREPARE" + xid, "XA ROLLBACK" + xid},
		}[random.IntN(6)]
		run(steps[0])
		for range 1 + random.IntN(6) {
			run(drawFamilyChange(random))
		}
		for _, statement := range steps[1:] {
			run(statement)
		}
	}
}

func TestCascade_RandomChanges(t *testing.T) {
	t.Parallel()
	for _, version := range unloggedServers() {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			r, seed := newCascadeFixture(t, version), daemontest.Seed(t)
			r.exec(strings.Split(familySchema, ";\n")...)
			r.changeFamily(seed, 0, 200)
			contract := r.db + ".edited"
			r.startLookups(map[string]string{
				"table.exclude.list": r.db + `\.x_.*`,
				"cdcd.contracts":     "{topic: " + contract + ", table: " + r.db + ".posts, key: [id], where: editor != null, fields: [{name: id, type: int64}, {name: editor, type: int32, optional: true, hidden: true}]}",
			})
			rounds := daemontest.Variants(3, 60)
			for round := range rounds[len(rounds)-1] { // later changes could hide a missed cascade
				var writers sync.WaitGroup
				for writer := range 3 {
					writers.Go(func() { r.changeFamily(seed, uint64(1+3*round+writer), 60) })
				}
				writers.Wait()
				r.wantRepairedByKey()
			}
			if log := r.Log.String(); !strings.Contains(log, "repaired keys") {
				t.Errorf("no cascade has occurred:\n%s", log)
			}
		})
	}
}

func TestCascade_RecordsAndDoubts(t *testing.T) {
	t.Parallel()
	for _, version := range unloggedServers() {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			r := newCascadeFixture(t, version)
			doubts := map[string][]string{
				"in_view":    {"DELETE FROM $p WHERE id = 'b'"},
				"in_journal": {"BEGIN", "INSERT INTO $c VALUES (9, 'A', 'x')", "DELETE FROM $p WHERE id = 'a'", "COMMIT"},
				"renamed":    {"BEGIN", "UPDATE $p SET id = 'A' WHERE id = 'a'", "DELETE FROM $p WHERE id = 'a'", "COMMIT"},
				"partial":    {"SET binlog_row_image = MINIMAL", "DELETE FROM $p WHERE id = 'a'"},
				"statement":  {"SET binlog_format = STATEMENT", "DELETE FROM $p WHERE id = 'a'"},
			}
			run := func(child string, statements ...string) {
				t.Helper()
				r.exec(strings.Split(strings.NewReplacer("$p", "x_"+child, "$c", child).Replace(strings.Join(statements, ";")), ";")...)
			}
			var marks []string
			create := func(child, charset string) {
				t.Helper()
				run(child, "CREATE TABLE $p (n INT AUTO_INCREMENT PRIMARY KEY, id VARCHAR(9) UNIQUE) "+charset, "INSERT INTO $p (id) VALUES ('a'), ('b'), ('childless'), ('é')",
					"CREATE TABLE $c (id INT PRIMARY KEY, parent VARCHAR(9), note TEXT, FOREIGN KEY (parent) REFERENCES $p (id) ON DELETE CASCADE ON UPDATE CASCADE) "+charset,
					"INSERT INTO $c VALUES (1, 'a', 'confidential'), (2, 'a', 'second'), (3, 'B', '')")
			}
			for child := range doubts {
				create(child, "CHARSET latin1")
				marks = append(marks, child+" cascade")
			}
			create("accent", "COLLATE utf8mb4_general_ci")
			create("exact", "CHARSET latin1")
			r.exec("CREATE TABLE x_top (id INT PRIMARY KEY, u INT UNIQUE)", "CREATE TABLE x_middle (id INT PRIMARY KEY, a INT UNIQUE, b INT, "+
				"CONSTRAINT k1 FOREIGN KEY (a) REFERENCES x_top (u) ON DELETE SET NULL, CONSTRAINT k2 FOREIGN KEY (b) REFERENCES x_top (id) ON DELETE CASCADE)",
				"CREATE TABLE diamond (id INT PRIMARY KEY, a INT, FOREIGN KEY (a) REFERENCES x_middle (a) ON DELETE CASCADE ON UPDATE CASCADE)",
				"INSERT INTO x_top VALUES (1, 1)", "INSERT INTO x_middle VALUES (1, 1, 1)", "INSERT INTO diamond VALUES (1, 1)")
			r.startLookups(map[string]string{"table.exclude.list": r.db + `\.x_.*`, "topic.creation.default.partitions": "1", "column.mask.with.3.chars": `.*\.note`})

			run("exact", "DELETE FROM $p WHERE id = 'childless'", "BEGIN", "INSERT INTO $c VALUES (4, 'é', '')", "DELETE FROM $c WHERE id = 2", "DELETE FROM $p WHERE id = 'a'", "COMMIT")
			r.wantRepairedByKey()
			records := r.kafka.Consume(t, r.topic(r.name, "exact"))
			if want := `{"before":{"id":1,"parent":"a","note":"***"},"after":null,`; len(records) != 8 || !strings.HasPrefix(string(records[6].Value), want) || records[7].Value != nil {
				t.Errorf("want one more delete, which starts with %s, and its tombstone: %v", want, records)
			}

			run("accent", "BEGIN", "INSERT INTO $c VALUES (9, 'e', '')", "DELETE FROM $p WHERE id = 'é'", "COMMIT")
			for child, statements := range doubts {
				run(child, statements...)
			}
			r.exec("DELETE FROM x_top")
			r.awaitCommit(r.name)
			r.AwaitMarks(r.name, append(marks, "accent cascade", "diamond cascade")...)
			r.verify("--marked", "--repair", "--yes").want(verify.ExitEqual)
			if strings.Contains(r.Log.String(), "confidential") {
				t.Errorf("the log has a row value:\n%s", r.Log.String())
			}
		})
	}
}

func TestCascade_ViewsEndWhilePaused(t *testing.T) {
	t.Parallel()
	r := newCascadeFixture(t, mysqltest.MariaDB1011)
	r.exec("CREATE TABLE p (id INT PRIMARY KEY)", "CREATE TABLE c (id INT PRIMARY KEY, CONSTRAINT fk FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE)")
	r.startLookups(nil)
	isClosed := func(ids []string) bool { return len(ids) == 0 }
	r.mustRun("cdcd connectors pause " + r.name)
	r.untilViews("the view is closed", isClosed)
	r.mustRun("cdcd connectors resume " + r.name)
	r.awaitNewView()
	r.exec("ALTER TABLE c DROP FOREIGN KEY fk")
	r.untilViews("the view is closed", isClosed)
}

func TestKeyed_DeadLettersAndPlaceholders(t *testing.T) {
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.exec("CREATE TABLE t (id INT PRIMARY KEY, n INT, note LONGTEXT)", "INSERT INTO t VALUES (1, 1, 'gift'), (2, 2, 'card'), (3, 3, 'box')")
	r.name = r.addConnector("a", map[string]string{"cdcd.repair.mode": "auto", "cdcd.dead.letter.topic": r.db + "-letters", "topic.creation.default.max.message.bytes": "100000", "producer.override.compression.type": "none"})
	r.start()

	// The update's record has both images, and a repair's only one.
	r.exec("SET binlog_row_image = NOBLOB", "UPDATE t SET n = 5 WHERE id = 1", "SET binlog_row_image = FULL",
		"UPDATE t SET note = REPEAT('x', 60000) WHERE id > 1", "UPDATE t SET n = 6 WHERE id = 2", "UPDATE t SET note = REPEAT('x', 120000) WHERE id = 3")
	r.awaitCommit(r.name)
	r.AwaitMarks(r.name, "t skipped")
	if list, _ := r.Verifications(r.name); list.Queued > 0 || list.Repairing {
		t.Errorf("got %+v, want a mark that needs an operator, and no scan", list.VerificationSummary)
	}
	r.exec("DELETE FROM t WHERE id = 3")
	r.wantRepairedByKey()
}

// The scan for a cascade fails on a row that is too large. It is repeated when that row has been fixed.
func TestKeyed_FixedDeadLetterRepeatsScan(t *testing.T) {
	daemontest.SkipUnlessEverything(t) // it waits for the pause between two scans
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.exec("CREATE TABLE p (id INT PRIMARY KEY)", "CREATE TABLE t (id INT PRIMARY KEY, p INT, note LONGTEXT, FOREIGN KEY (p) REFERENCES p (id) ON UPDATE CASCADE)",
		"INSERT INTO p VALUES (1)", "INSERT INTO t VALUES (1, 1, '')")
	r.name = r.addConnector("a", map[string]string{"cdcd.repair.mode": "auto", "cdcd.dead.letter.topic": r.db + "-letters", "topic.creation.default.max.message.bytes": "100000", "producer.override.compression.type": "none"})
	r.start()
	r.awaitCommit(r.name)
	r.exec("UPDATE t SET note = REPEAT('x', 120000)", "UPDATE p SET id = 2")
	r.Until(time.Minute, "the scan has failed to write the row", func() bool {
		list, _ := r.Verifications(r.name)
		return strings.Contains(r.Log.String(), "verified a topic") && list.Queued == 0 && !list.Repairing
	})
	r.exec("UPDATE t SET note = ''")
	r.Until(2*time.Minute, "a second scan has started", func() bool { return strings.Count(r.Log.String(), "verified a topic") > 1 })
	r.AwaitMarks(r.name)
}

func TestCascade_GeneratedColumns(t *testing.T) {
	t.Parallel()
	for _, version := range unloggedServers() {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			r := newCascadeFixture(t, version)
			r.exec("CREATE TABLE p (id INT PRIMARY KEY)", "INSERT INTO p VALUES (1), (2)",
				"CREATE TABLE c (id INT PRIMARY KEY, p INT, s INT AS (id * 2) STORED, v INT AS (s + 1) VIRTUAL, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE ON UPDATE CASCADE)",
				"INSERT INTO c (id, p) SELECT id, id FROM p")
			r.startLookups(nil)
			r.exec("BEGIN", "UPDATE p SET id = 11 WHERE id = 1", "DELETE FROM p WHERE id = 11", "COMMIT")
			r.wantRepairedByKey()
		})
	}
}

func TestCascade_Types(t *testing.T) {
	t.Parallel()
	for _, version := range unloggedServers() {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			r := newCascadeFixture(t, version)
			hasTwoForms := func(c typedColumn) bool { return c.definition == "UUID" || c.definition == "JSON" } // the delete has that of a snapshot
			values := typedTable{name: "vals", columns: slices.DeleteFunc(valueTypes(version, r.server.Flavor), hasTwoForms)}
			r.exec(permissiveSQL, "CREATE TABLE x_p (id INT PRIMARY KEY)", "INSERT INTO x_p VALUES (0), (1), (2), (3), (4), (5), (6)",
				values.create(), "ALTER TABLE vals DROP g1, DROP g2", "ALTER TABLE vals ADD FOREIGN KEY (id) REFERENCES x_p (id) ON DELETE CASCADE")
			var first, second []string
			for i, c := range keyTypes(r.server.Flavor) {
				if c.typeName() == "FLOAT" || c.typeName() == "DOUBLE" { // they need a scan
					continue
				}
				r.exec(permissiveSQL, fmt.Sprintf("CREATE TABLE x_%d (n INT PRIMARY KEY, v %s UNIQUE) COLLATE utf8mb4_bin", i, c.definition),
					fmt.Sprintf("CREATE TABLE c%d (id INT PRIMARY KEY, v %s, FOREIGN KEY (v) REFERENCES x_%[1]d (v) ON DELETE CASCADE ON UPDATE CASCADE) COLLATE utf8mb4_bin", i, c.definition),
					fmt.Sprintf("INSERT INTO x_%d VALUES (1, %s)", i, c.value(0)), fmt.Sprintf("INSERT INTO c%d VALUES (1, %s)", i, c.value(0)))
				other := c.value(1)
				if strings.Contains(c.definition, "CHAR") { // the second value is equal in the collation
					other = "'z'"
				}
				first = append(first, fmt.Sprintf("INSERT INTO c%d VALUES (2, %s)", i, c.value(0)), fmt.Sprintf("UPDATE x_%d SET v = %s", i, other))
				second = append(second, fmt.Sprintf("INSERT INTO c%d VALUES (3, %s)", i, other), fmt.Sprintf("DELETE FROM x_%d", i))
			}
			r.startLookups(map[string]string{"table.exclude.list": r.db + `\.x_.*`})
			r.exec(slices.Concat([]string{permissiveSQL, values.insert(0, edgeRows, 1), "BEGIN"}, first, []string{"COMMIT"})...)
			r.wantRepairedByKey()
			r.awaitNewView()
			r.exec(slices.Concat([]string{permissiveSQL, "BEGIN", "DELETE FROM x_p"}, second, []string{"COMMIT"})...)
			r.wantRepairedByKey()
			r.wantOldRows(r.topic(r.name, "vals"), values, false)
		})
	}
}

func TestCascade_XABranchAcrossRestart(t *testing.T) {
	t.Parallel()
	r := newCascadeFixture(t, mysqltest.MariaDB1011)
	for _, parent := range []string{"x_p", "p"} {
		r.exec("CREATE TABLE "+parent+" (id INT PRIMARY KEY)", "INSERT INTO "+parent+" VALUES (1)",
			fmt.Sprintf("CREATE TABLE c_%s (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES %[1]s (id) ON DELETE CASCADE)", parent), "INSERT INTO c_"+parent+" VALUES (1)")
	}
	name := r.addConnector("a", map[string]string{"table.exclude.list": r.db + `\.x_p`})
	r.start()
	for _, parent := range []string{"x_p", "p"} {
		r.exec("XA START '"+parent+"'", "DELETE FROM "+parent, "XA END '"+parent+"'", "XA PREPARE '"+parent+"'")
	}
	r.awaitCommit(name)
	r.Kill()
	logged := len(r.Log.String())
	r.start()
	// A barrier does not wait for the branches that are reread, whose mark could then follow the verification's start.
	r.Until(time.Minute, "the reread branch is marked", func() bool { return strings.Contains(r.Log.String()[logged:], `"outputs":["`+r.db+`.c_p"]`) })
	r.awaitCommit(name)
	r.verify("--marked").want(verify.ExitEqual)
	r.AwaitMarks(name)
	r.exec("XA COMMIT 'p'")
	r.AwaitMarks(name, "c_p cascade")
	r.verify("--marked", "--repair", "--yes").want(verify.ExitEqual)
	r.AwaitMarks(name)
	r.exec("XA COMMIT 'x_p'") // it was not reread, and the filter may have changed, so any table may be its parent
	r.AwaitMarks(name, "c_x_p cascade", "c_p cascade")
}

func TestCascade_BesidePreparedBranches(t *testing.T) {
	t.Parallel()
	r := newCascadeFixture(t, mysqltest.MariaDB1011)
	r.exec("CREATE TABLE x_other (id INT PRIMARY KEY)", "CREATE TABLE p (id INT PRIMARY KEY)", "INSERT INTO p VALUES (1)",
		"CREATE TABLE c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE)", "INSERT INTO c VALUES (1)")
	r.startLookups(map[string]string{"table.exclude.list": r.db + `\.x_.*`})
	prepare := func(id int) {
		xid := fmt.Sprintf(" 'branch', '%d', 7", id)
		r.exec("XA START"+xid, fmt.Sprintf("INSERT INTO x_other VALUES (%d)", id), "XA END"+xid, "XA PREPARE"+xid)
	}
	commit := func(id int) { // the server detaches a branch shortly after its session has ended
		r.Until(time.Minute, "the branch commits", func() bool {
			_, err := r.server.DB(t).ExecContext(t.Context(), fmt.Sprintf("XA COMMIT 'branch', '%d', 7", id))
			return err == nil
		})
	}
	prepare(0)
	r.exec("ALTER TABLE c COMMENT 'a new journal'")
	prepare(1)
	prepare(2) // stays prepared
	commit(0)
	r.awaitNewView()
	commit(1)
	r.exec("DELETE FROM p")
	r.wantRepairedByKey()
	commit(2)
}

func TestCascade_ScanEndsMarkDuringLookups(t *testing.T) {
	t.Parallel()
	r := newCascadeFixture(t, mysqltest.MariaDB1011)
	r.exec("CREATE TABLE x_p (id INT PRIMARY KEY)", "INSERT INTO x_p VALUES (1), (2)",
		"CREATE TABLE c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES x_p (id) ON DELETE CASCADE)", "INSERT INTO c VALUES (1), (2)")
	r.startLookups(map[string]string{"table.exclude.list": r.db + `\.x_.*`})
	r.exec("SET binlog_row_image = MINIMAL, binlog_format = STATEMENT", "DELETE FROM x_p WHERE id = 1")
	r.awaitNewView()
	r.AwaitMarks(r.name, "c cascade")
	ctx, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		for tick := time.Tick(2 * time.Millisecond); ctx.Err() == nil; <-tick {
			r.exec("INSERT INTO x_p VALUES (3)", "DELETE FROM x_p WHERE id = 3")
		}
	})
	c := r.verify("--repair", "--yes")
	cancel()
	writer.Wait()
	c.want(verify.ExitEqual)
	r.AwaitMarks(r.name)
}
