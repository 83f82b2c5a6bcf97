package monitor

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
)

func TestReplication(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			primary, replica := startReplica(t, v)
			primary.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.t (id VARCHAR(20) PRIMARY KEY)")
			if s := newFixture(t, primary, nil).expect(); s.Replication() != "none" {
				t.Errorf("replication of the primary is %s", s.Replication())
			}
			if s := newFixture(t, replica, nil).expect(); s.Replication() != "running" {
				t.Errorf("replication is %s", s.Replication())
			}
			p := pair{t, primary, replica}
			p.testStoppedThreads()
			p.testDelayAndLag()
			p.testPrivilege()
			p.testApplierError()
			if !isOld(replica) { // which lacks channels or dynamic filters
				p.testFilters()
				p.testSecondChannel()
			}
			p.testRemovedChannel()
		})
	}
}

// pair is a source and its replica. Each of its tests leaves replication running, except the last.
type pair struct {
	t                *testing.T
	primary, replica *mysqltest.Server
}

const notRunning = "!replication is not running on the default channel: "

func (p pair) testStoppedThreads() {
	t, replica := p.t, p.replica
	f := newFixture(t, replica, nil)
	exec(t, replica, "STOP REPLICA SQL_THREAD")
	f.expect(notRunning + "the SQL thread is stopped, so")
	if s := f.check(); s.Replication() != "stopped" || s.Channels[0].Lag >= 0 || f.logs.Len() != 1 {
		t.Errorf("status %+v, log %v", s, f.logs.All())
	}
	exec(t, replica, "STOP REPLICA")
	f.expect(notRunning + "the I/O thread is stopped and the SQL thread is stopped, so")
	exec(t, replica, "START REPLICA SQL_THREAD")
	f.expect(notRunning + "the I/O thread is stopped, so")
	exec(t, replica, "START REPLICA")
	f.expect()
	if last := f.logs.All()[f.logs.Len()-1]; last.Message != "an earlier warning no longer applies" {
		t.Errorf("the recovery is not logged: %v", last)
	}
}

func (p pair) testDelayAndLag() {
	t, primary, replica := p.t, p.primary, p.replica
	f := newFixture(t, replica, nil)
	exec(t, replica, "STOP REPLICA", "CHANGE REPLICATION SOURCE TO SOURCE_DELAY = 3600", "START REPLICA")
	primary.Exec(t, "SET timestamp = UNIX_TIMESTAMP() - 600", "INSERT INTO shop.t VALUES ('delayed')")
	f.expect("replication has a configured delay of 1h0m0s on the default channel")
	exec(t, replica, "STOP REPLICA", "CHANGE REPLICATION SOURCE TO SOURCE_DELAY = 0")

	// A lock blocks the applier at an old transaction.
	lock, err := replica.DB(t).Conn(t.Context())
	if err == nil {
		_, err = lock.ExecContext(t.Context(), "LOCK TABLES shop.t READ")
	}
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	if strings.HasPrefix(replica.Version, "9.") { // the lag counts from the commit, which SET timestamp does not change
		primary.Exec(t, "SET SESSION original_commit_timestamp = (UNIX_TIMESTAMP() - 600) * 1000000", "INSERT INTO shop.t VALUES ('old')")
	}
	// The replica measures its clock offset when it connects, and subtracts it from the lag. Start it
	// after the inserts, so that a slow measurement cannot reduce the lag below their age.
	exec(t, replica, "START REPLICA")
	if s := f.expect("!replication lags on the default channel"); s.Channels[0].Lag < 10*time.Minute {
		t.Errorf("lag %v", s.Channels[0].Lag)
	}
	if _, err := lock.ExecContext(t.Context(), "UNLOCK TABLES"); err != nil {
		t.Fatal(err)
	}
	f.expect()
}

func (p pair) testPrivilege() {
	t, primary, replica := p.t, p.primary, p.replica
	privilege := "REPLICATION CLIENT"
	if replica.Flavor == mysqltest.MariaDB {
		privilege = "SLAVE MONITOR"
		primary.Exec(t, "SET sql_log_bin = 0", "REVOKE SLAVE MONITOR ON *.* FROM cdcd")
		newFixture(t, primary, nil).expect()
	}
	f := newFixture(t, replica, nil)
	replica.Exec(t, "SET sql_log_bin = 0", "REVOKE "+privilege+" ON *.* FROM cdcd")
	exec(t, replica, "STOP REPLICA")
	s := f.expect("cannot check replication without the " + privilege + " privilege")
	if s.Replication() != "unknown" {
		t.Errorf("replication is %s", s.Replication())
	}
	replica.Exec(t, "SET sql_log_bin = 0", s.Problems[0].Fix)
	exec(t, replica, "START REPLICA")
	f.expect()
}

func (p pair) testApplierError() {
	t, primary, replica := p.t, p.primary, p.replica
	const value = "confidential"
	f := newFixture(t, replica, nil)
	replica.Exec(t, "SET sql_log_bin = 0", "INSERT INTO shop.t VALUES ('"+value+"')")
	primary.Exec(t, "INSERT INTO shop.t VALUES ('"+value+"')")
	s := f.expect(notRunning + "the SQL thread is stopped (error 1062), so")
	if text := fmt.Sprint(s, s.Problems, f.logs.All()); strings.Contains(text, value) {
		t.Errorf("a row value is reported: %s", text)
	}
	replica.Exec(t, "SET sql_log_bin = 0", "DELETE FROM shop.t WHERE id = '"+value+"'")
	exec(t, replica, "START REPLICA")
	f.expect()
}

// addChannel adds a stopped channel whose source is unreachable, and returns the clause that
// names it.
func addChannel(t *testing.T, replica *mysqltest.Server) string {
	t.Helper()
	const target = "CHANGE REPLICATION SOURCE TO SOURCE_HOST='127.0.0.1', SOURCE_PORT=%d, SOURCE_USER='root' FOR CHANNEL 'west'"
	statement, clause := fmt.Sprintf(target, closedPort(t)), "FOR CHANNEL 'west'"
	if replica.Flavor == mysqltest.MariaDB {
		statement, clause = strings.Replace(strings.TrimSuffix(statement, clause), "SOURCE TO", "SOURCE 'west' TO", 1), "'west'"
	}
	exec(t, replica, statement)
	return clause
}

func (p pair) testSecondChannel() {
	t, replica := p.t, p.replica
	f := newFixture(t, replica, nil)
	west := addChannel(t, replica)
	exec(t, replica, "START REPLICA "+west)
	s := f.expect(`!replication is not running on channel "west": the I/O thread is not connected to the source (error 2003)`)
	if len(s.Channels) != 2 || !s.Channels[0].Running() {
		t.Errorf("channels %+v", s.Channels)
	}
	exec(t, replica, "STOP REPLICA "+west)
	if replica.Flavor == mysqltest.MariaDB {
		exec(t, replica, "RESET REPLICA "+west+" ALL")
	} else {
		exec(t, replica, "RESET REPLICA ALL "+west)
	}
	f.expect()
}

func (p pair) testRemovedChannel() {
	t, replica := p.t, p.replica
	f := newFixture(t, replica, nil)
	exec(t, replica, "STOP REPLICA", "RESET REPLICA ALL", "SET GLOBAL read_only = ON")
	f.expect("the server is read-only and has no replication channel")
	exec(t, replica, "SET GLOBAL read_only = OFF")
	f.expect()
}

// setFilters replaces the replica's filters. Each is given as name=item,item.
func setFilters(t *testing.T, replica *mysqltest.Server, filters ...string) {
	t.Helper()
	values := map[string]string{}
	for _, filter := range filters {
		name, value, _ := strings.Cut(filter, "=")
		values[name] = value
	}
	statements := []string{"STOP SLAVE"}
	if replica.Flavor == mysqltest.MySQL {
		statements[0] = "STOP REPLICA SQL_THREAD"
	}
	for _, name := range []string{"do_db", "ignore_db", "do_table", "ignore_table", "wild_do_table", "wild_ignore_table", "rewrite_db"} {
		value := strings.ReplaceAll(values[name], `\`, `\\`)
		switch {
		case replica.Flavor == mysqltest.MariaDB && name == "rewrite_db" && strings.HasPrefix(replica.Version, "10.5"):
			continue
		case replica.Flavor == mysqltest.MariaDB:
			statements = append(statements, fmt.Sprintf("SET GLOBAL replicate_%s = '%s'", name, value))
			continue
		case value == "":
		case name == "rewrite_db":
			value = "(" + strings.NewReplacer(",", "),(", "->", ",").Replace(value) + ")"
		case strings.HasPrefix(name, "wild"):
			value = "'" + strings.ReplaceAll(value, ",", "','") + "'"
		}
		statements = append(statements, fmt.Sprintf("CHANGE REPLICATION FILTER REPLICATE_%s = (%s)", name, value))
	}
	replica.Exec(t, append(statements, "START REPLICA")...)
}

// testFilters compares the reported tables with those that the replica really skips.
func (p pair) testFilters() {
	t, primary, replica := p.t, p.primary, p.replica
	tables := []string{"a.t_1", "a.tx1", "a.u", "b.t_1", "b.u"}
	primary.Exec(t, "CREATE DATABASE a", "CREATE DATABASE b")
	for _, table := range tables {
		primary.Exec(t, "CREATE TABLE "+table+" (step INT)")
	}
	primary.Exec(t, "CREATE TABLE b.tx1 (step INT)", "CREATE VIEW a.v AS SELECT 1 AS one")
	replica.CatchUp(t, primary)
	cases := [][]string{
		{"do_db=a"},
		{"do_db=A,b"},
		{"ignore_db=a"},
		{"ignore_db=A"},
		{"do_db=a", "ignore_db=a"},
		{"do_table=a.u,b.u"},
		{"do_table=A.U,b.u"},
		{"ignore_table=a.U,b.t_1"},
		{"do_table=a.u", "ignore_table=a.u", "ignore_db=b"},
		{"wild_do_table=a.t_1"},
		{`wild_do_table=a.t\_1,b.%`},
		{"wild_ignore_table=%.T%"},
		{"wild_do_table=a.%", "wild_ignore_table=%.u", "ignore_table=a.tx1", "do_table=b.u"},
		{"rewrite_db=a->b"},
		{"rewrite_db=a->b,b->a", "do_db=b"},
	}
	if strings.HasPrefix(replica.Version, "10.5") {
		cases = cases[:len(cases)-2]
	}
	f := newFixture(t, replica, map[string]string{"table.include.list": strings.Join(tables, ",") + ",a.v.*"}) // a.v is a view
	for step, filters := range cases {
		setFilters(t, replica, filters...)
		var inserts, skipped []string
		for _, table := range tables {
			inserts = append(inserts, fmt.Sprintf("INSERT INTO %s VALUES (%d)", table, step))
		}
		primary.Exec(t, inserts...)
		replica.CatchUp(t, primary)
		for _, table := range tables {
			rows, err := mysqltest.Query(t.Context(), replica.DB(t), fmt.Sprintf("SELECT 1 FROM %s WHERE step = %d", table, step))
			if err != nil {
				t.Fatal(err)
			}
			if len(rows) == 0 {
				skipped = append(skipped, table)
			}
		}
		s := f.check()
		if s.FilteredTables != len(skipped) || len(s.Problems) != min(1, len(skipped)) ||
			(len(skipped) > 0 && (!s.Problems[0].Blocking || !strings.Contains(s.Problems[0].Text, " to "+strings.Join(skipped, ", ")+" on "))) {
			t.Errorf("%q: the replica skips %q; reported: %v", filters, skipped, s.Problems)
		}
	}

	setFilters(t, replica, "ignore_db=b", "ignore_table=a.missing")
	const excludes = "a replication filter (replicate-ignore-%s) excludes captured tables: changes made to %s on"
	newFixture(t, replica, map[string]string{"table.include.list": "a.missing,a.u"}).expect(fmt.Sprintf("!"+excludes, "table", "a.missing"))
	newFixture(t, replica, map[string]string{"table.include.list": `a\..*`}).expect(fmt.Sprintf("!"+excludes, "table", "a.missing"))
	newFixture(t, replica, map[string]string{"table.include.list": `a.u,b\.[^tu].*`}).expect(fmt.Sprintf(excludes, "db", "b.%"))
	newFixture(t, replica, map[string]string{"table.include.list": "a.u", "signal.data.collection": "b.u"}).expect()
	newFixture(t, replica, nil).expect(fmt.Sprintf(excludes, "db", "b.t_1, b.tx1, b.u"))
	const contract = "{topic: v1, table: b.absent, key: [id], fields: [{name: id, type: int64}]}"
	newFixture(t, replica, map[string]string{"database.exclude.list": "b", "cdcd.contracts": contract}).expect(fmt.Sprintf("!"+excludes, "db", "b.absent"))
	setFilters(t, replica)
	f.expect()
}

func TestFilters_NamesWithSeparators(t *testing.T) {
	excludes := filters{doDB: "a,b,c", ignoreTable: "a,b.x.y", wildIgnore: `c.(%\%`}.compile(caseRules{})
	var got []string
	for _, id := range []schema.ID{{Database: "a,b", Name: "x.y"}, {Database: "a,b", Name: "x"}, {Database: "c", Name: "(1%"}, {Database: "c", Name: "(1"}, {Database: "a,c", Name: "x"}} {
		got = append(got, excludes(id))
	}
	if want := []string{"replicate-ignore-table", "", "replicate-wild-ignore-table", "", "replicate-do-db"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzFilters(f *testing.F) {
	f.Add(`a.t\_1,%.(`, "(a,b),c->d", "a", "t_1")
	f.Add("\xff\\", "", "", "")
	f.Fuzz(func(t *testing.T, patterns, rewrite, database, table string) {
		id := schema.ID{Database: database, Name: table}
		included := filters{wildDo: nameList(patterns)}.compile(caseRules{})(id) == ""
		ignored := filters{wildIgnore: nameList(patterns)}.compile(caseRules{})(id) != ""
		if patterns != "" && included != ignored {
			t.Errorf("%q includes %v: %v, ignores it: %v", patterns, id, included, ignored)
		}
		filters{rewrite: rewrite}.compile(caseRules{})(id)
	})
}
