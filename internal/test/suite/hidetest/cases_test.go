package hidetest

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/suite/released"
)

// shop is a node and a database. Its connector has the database's name.
type shop struct {
	*fixture

	db string
}

func TestCases(t *testing.T) {
	kafka := kafkatest.Start(t, kafkatest.Config{})
	for _, version := range daemontest.Variants(mysqltest.MariaDB1011, mysqltest.MySQL97) {
		for _, c := range []struct {
			name    string
			release released.Release // the node's first release, if it is not the current one
			check   func(shop)
		}{
			{"temporary name", "", checkTemporaryName},
			{"helper name without an original", "", checkHelperNames},
			{"unlogged rename of a marked table", "", checkUnloggedRename},
			{"backfill after an unlogged rename", "", checkUnloggedBackfill},
			{"same bytes as 0.4", released.V04, checkSameBytes},
			{"before finalize", released.V04, checkBeforeFinalize},
		} {
			t.Run(string(version)+"/"+c.name, func(t *testing.T) {
				t.Parallel()
				server, binary := mysqltest.Shared(t, version), ""
				if c.release != "" {
					binary = daemontest.Released(t, c.release)
				}
				db := server.Database(t)
				c.check(shop{newFixture(t, server, kafka, binary), db})
			})
		}
	}
}

func (s shop) exec(statements ...string) {
	s.t.Helper()
	s.server.Exec(s.t, append([]string{"USE " + s.db}, statements...)...)
}

func (s shop) startConnector(extra properties) properties {
	s.t.Helper()
	props := s.newProperties(s.db, extra)
	s.configure(s.db, props)
	s.catchUp(s.db)
	return props
}

// readTopics returns the records of the topics whose names contain the database's.
func (s shop) readTopics() string {
	var records []string
	for _, record := range s.newTopicReader().read() {
		if strings.Contains(record.Topic, s.db) {
			records = append(records, formatRecord(record))
		}
	}
	return strings.Join(records, "\n")
}

// expectPublished requires that the topics contain the strings, and that nothing has leaked.
func (s shop) expectPublished(want ...string) {
	s.t.Helper()
	records := s.readTopics()
	if strings.Contains(records+s.Log.String(), secretMarker) || !containsAll(records, want...) {
		s.t.Fatalf("want %q in the topics, and no %s there or in the log:\n%s", want, secretMarker, records)
	}
}

func containsAll(text string, parts ...string) bool {
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}

func checkTemporaryName(s shop) {
	const property, gauge = "column.exclude.list", "cdcd_hidden_by_origin"
	s.exec("CREATE TABLE t (id INT PRIMARY KEY, note TEXT)", "INSERT INTO t VALUES (1, 'first'), (2, 'second')")
	props := s.startConnector(properties{property: s.db + `\.t\.staging`})
	s.exec("ALTER TABLE t ADD staging TEXT", "UPDATE t SET staging = CONCAT('SECRET', id)",
		"ALTER TABLE t RENAME COLUMN staging TO country", "INSERT INTO t VALUES (3, 'third', 'SECRET3')")
	s.catchUp(s.db)
	repair := []string{"verify", s.db, "--marked", "--repair", "--yes", "--work-dir", s.t.TempDir()}
	s.runCommand(repair...) // any later mark comes from the edit
	s.expectPublished("third")
	warns := func() bool {
		out, _ := s.Command("status", s.db)
		return containsAll(out, "staging", "country", property)
	}
	s.Until(15*time.Second, "the column is reported", func() bool { return s.Metric(gauge) > 0 && warns() })

	delete(props, property)
	s.configure(s.db, props)
	s.AwaitMarks(s.db, "t values")
	s.catchUp(s.db)
	s.runCommand(repair...)
	s.AwaitMarks(s.db)
	if records := s.readTopics(); !containsAll(records, `"country":"SECRET1"`, `"country":"SECRET2"`, `"country":"SECRET3"`) {
		s.t.Errorf("the repair did not publish the column for every row:\n%s", records)
	}
	s.Until(15*time.Second, "the column is no longer reported", func() bool { return s.Metric(gauge) == 0 && !warns() })
}

// The first row marks the new name, so the next start reads its definition.
func checkUnloggedRename(s shop) {
	s.exec("CREATE TABLE t (id INT PRIMARY KEY, note TEXT, ssn TEXT)", "INSERT INTO t VALUES (1, 'first', 'SECRET')")
	s.startConnector(properties{"column.exclude.list": s.db + `\.t\.ssn`})
	s.exec("SET sql_log_bin = 0", "RENAME TABLE t TO u", "SET sql_log_bin = 1", "INSERT INTO u VALUES (2, 'second', 'SECRET')")
	if failure := s.awaitEnd(s.db); !strings.Contains(failure, refusal) {
		s.t.Errorf("got the failure %q, want %q", failure, refusal)
	}
	s.expectPublished("first")
}

func checkUnloggedBackfill(s shop) {
	s.exec("CREATE TABLE t (id INT PRIMARY KEY, note TEXT, ssn TEXT)", "INSERT INTO t VALUES (1, 'first', 'SECRET')")
	s.startConnector(properties{"column.exclude.list": s.db + `\.t\.ssn`, "cdcd.snapshot.new.tables": "true"})
	s.exec("SET sql_log_bin = 0", "RENAME TABLE t TO u", "SET sql_log_bin = 1", "RENAME TABLE u TO v")
	s.AwaitFailure(time.Minute, s.db)
	s.expectPublished("first")
}

func checkHelperNames(s shop) {
	s.exec("CREATE TABLE t (id INT PRIMARY KEY, ssn TEXT)", "INSERT INTO t VALUES (1, 'SECRET')",
		"CREATE TABLE _t_new LIKE t", "INSERT INTO _t_new SELECT * FROM t",
		"CREATE TABLE _whats_new (id INT PRIMARY KEY)", "INSERT INTO _whats_new VALUES (1)")
	modes := map[string]properties{
		s.db + "-auto":    {"column.exclude.list": s.db + `\.t\.ssn`},
		s.db + "-exclude": {"cdcd.helper.tables": "exclude", "column.exclude.list": s.db + `\..*\.ssn`},
	}
	for name, props := range modes {
		props["topic.prefix"] = name
		s.configure(name, s.newProperties(s.db, props))
		s.catchUp(name)
	}
	s.exec("INSERT INTO _whats_new VALUES (2)", "INSERT INTO _t_new VALUES (2, 'SECRET')",
		"CREATE TABLE _prices_old (id INT PRIMARY KEY)", "INSERT INTO _prices_old VALUES (3)")
	for name := range modes {
		s.catchUp(name)
		prefix := name + "." + s.db
		s.expectPublished(prefix+`._whats_new {"id":1}`, prefix+`._whats_new {"id":2}`, prefix+`._prices_old {"id":3}`)
	}
	if records := s.readTopics(); strings.Contains(records, `._t_new {"id"`) {
		s.t.Errorf("a helper table was published:\n%s", records)
	}
	s.exec("TRUNCATE TABLE _whats_new")
	name := s.db + "-auto"
	modes[name]["table.include.list"] = s.db + `\..*,` + s.db + `\._t_new`
	s.configure(name, s.newProperties(s.db, modes[name]))
	s.catchUp(name)
	s.AwaitMarks(name, "_t_new incomplete", "_whats_new removed")
}

// processingTime matches the time at which a node created an event, but not the time in "source".
var processingTime = regexp.MustCompile(`("op":"\w"),"ts_ms":\d+,"ts_us":\d+,"ts_ns":\d+`)

// checkSameBytes lets both releases read the same binlog. Only their topic prefixes differ.
func checkSameBytes(s shop) {
	nodes := map[string]*fixture{"released-": s.fixture, "current-": newFixture(s.t, s.server, s.kafka, "")}
	route := properties{
		"transforms": "route", "transforms.route.type": connectTransforms + "RegexRouter",
		"transforms.route.regex": `([^.]+)\.[^.]+\.(.*orders.*)`, "transforms.route.replacement": "$1.routed.$2",
	}
	unwrap := maps.Clone(route)
	maps.Copy(unwrap, properties{"transforms": "unwrap,route", "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState"})
	variants := map[string]properties{s.db + "-plain": nil, s.db + "-routed": route, s.db + "-unwrapped": unwrap}
	catchUp := func() {
		for prefix, node := range nodes {
			for variant := range variants {
				node.catchUp(prefix + variant)
			}
		}
	}
	s.exec("CREATE TABLE orders (id INT PRIMARY KEY, a TEXT, b TEXT)")
	for prefix, node := range nodes {
		for variant, extra := range variants {
			props := node.newProperties(s.db, extra)
			maps.Copy(props, properties{"topic.prefix": prefix + variant, "cdcd.event.headers": "false", "value.converter.schemas.enable": "true"})
			node.configure(prefix+variant, props)
		}
	}
	catchUp()
	s.exec("INSERT INTO orders VALUES (1, 'a', 'b'), (2, 'a', 'b')", "ALTER TABLE orders RENAME COLUMN a TO c", "UPDATE orders SET c = 'c'",
		"ALTER TABLE orders RENAME COLUMN b TO c, RENAME COLUMN c TO b", "UPDATE orders SET id = 3 WHERE id = 2")
	s.alterWithPercona(s.db, "orders", "ADD d INT")
	s.alterLikeGhost(s.db, "orders", "CHANGE c e TEXT")
	s.exec("CREATE TABLE backup LIKE orders", "INSERT INTO backup SELECT * FROM orders", "RENAME TABLE orders TO sales", "DELETE FROM sales")
	catchUp()

	records := s.newTopicReader().read()
	collect := func(prefix string) map[string][]string {
		// Schema names have underscores instead of hyphens.
		unprefix, topics := strings.NewReplacer(prefix, "", strings.ReplaceAll(prefix, "-", "_"), ""), map[string][]string{}
		for _, r := range records {
			if topic, ok := strings.CutPrefix(r.Topic, prefix+s.db); ok {
				r.Headers = slices.DeleteFunc(r.Headers, isRunID)
				text := fmt.Sprintf("%s, tombstone %t", formatRecord(r), r.Value == nil)
				topics[topic] = append(topics[topic], processingTime.ReplaceAllString(unprefix.Replace(text), "$1"))
			}
		}
		return topics
	}
	want := collect("released-")
	if len(want) != 6*len(variants) { // three tables and three helper tables
		s.t.Errorf("release 0.4 wrote the topics %q", slices.Sorted(maps.Keys(want)))
	}
	if diff := cmp.Diff(want, collect("current-")); diff != "" {
		s.t.Errorf("the records differ (-0.4 +current):\n%s", diff)
	}
}

// isRunID reports whether a header is the random ID of a connector's run.
func isRunID(h kgo.RecordHeader) bool { return h.Key == "__debezium.context.runId" }

// checkBeforeFinalize upgrades a node whose storage must remain readable by release 0.4.
func checkBeforeFinalize(s shop) {
	const property = "column.exclude.list"
	s.exec("CREATE TABLE t (id INT PRIMARY KEY, note TEXT, ssn TEXT)", "INSERT INTO t VALUES (1, 'first', 'SECRET')")
	props := s.startConnector(properties{property: s.db + `\.t\.ssn`})
	s.Stop()
	s.Use("")
	s.startNode()

	s.alterWithPercona(s.db, "t", "ADD n INT")
	s.exec("INSERT INTO t VALUES (2, 'second', 'SECRET', 0)")
	s.catchUp(s.db)
	s.expectPublished("first", "second")

	s.exec("ALTER TABLE t RENAME COLUMN ssn TO tax_id", "INSERT INTO t VALUES (3, 'third', 'SECRET', 0)")
	expectRefusal := func() {
		if failure := s.awaitEnd(s.db); !containsAll(failure, refusal, property) {
			s.t.Fatalf("got the error %q, want %q and the property", failure, refusal)
		}
	}
	expectRefusal()
	s.restartWith(s.db, props)
	expectRefusal()

	s.runCommand("cluster", "finalize")
	s.restartWith(s.db, props)
	s.catchUp(s.db)
	s.Kill()
	s.exec("INSERT INTO t VALUES (4, 'fourth', 'SECRET', 0)")
	s.startNode()
	s.catchUp(s.db)
	s.runCommand("snapshot", s.db, s.db+".t")
	s.expectPublished("third", "fourth")
}
