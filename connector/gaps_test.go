package connector

import (
	"fmt"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

// TestGaps_Live follows a replica that logs neither what it replicates nor one of the
// databases. It says so, and goes on: what is written to it directly is published.
func TestGaps_Live(t *testing.T) {
	t.Parallel()
	p := pair{t: t, source: mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())}
	p.replica = mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Flags("--server-id=2", "--binlog-ignore-db=ignored"))
	db := p.source.Database(t)
	const columns = " (id INT PRIMARY KEY)"
	p.source.Exec(t, "CREATE TABLE "+db+".t"+columns)
	p.replica.Exec(t, "CREATE DATABASE ignored", "CREATE TABLE ignored.t"+columns, "CREATE DATABASE "+db, "CREATE TABLE "+db+".t"+columns,
		fmt.Sprintf("SET GLOBAL replicate_wild_do_table='%s.%%', GLOBAL gtid_slave_pos='%s'", db, p.value(p.source, "SELECT @@gtid_binlog_pos")),
		fmt.Sprintf("CHANGE MASTER TO MASTER_HOST='%s', MASTER_PORT=%d, MASTER_USER='%s', MASTER_USE_GTID=slave_pos", p.source.Host, p.source.Port, p.source.User),
		"START SLAVE")
	cfg := liveConfig(t, p.replica, db+`\.t,ignored\.t`)
	p.replica.Exec(t, "CREATE PROCEDURE mysql.rds_show_configuration() SELECT 'binlog retention hours' name, 2 value, '' description")
	poor := account(t, p.replica, "cdcd", "BY ?") // may not ask for the replica's state
	cfg.User, cfg.Password = poor.User, poor.Password
	p.replica.Exec(t, "GRANT EXECUTE ON PROCEDURE mysql.rds_show_configuration TO cdcd@'%'")

	const replicates, ignores = "log_slave_updates", "changes in ignored are never published"
	l := newLive()
	l.inbox = func(c *Connector) {
		says := func(replica bool) {
			var s Status
			var why string
			matches := func() bool { return strings.Contains(why, ignores) && strings.Contains(why, replicates) == replica }
			wait.Within(wait.Timeout, func() bool {
				s = c.Status()
				why = fmt.Sprint(s.Ready())
				return matches() || s.Phase == Failed || s.Phase == Stopped
			})
			if !matches() {
				t.Errorf("%s; ready: %s", s.Phase, why)
			} else if s.Reason() != nil {
				t.Errorf("it would be tried on other nodes: %v", s.Reason())
			}
		}
		says(true)
		p.write("INSERT INTO " + db + ".t VALUES (1)")
		p.replica.Exec(t, "INSERT INTO ignored.t VALUES (2)", "INSERT INTO "+db+".t VALUES (3)")
		says(false)
		p.replica.Exec(t, "INSERT INTO "+db+".t VALUES (4)")
	}
	l.run(t, cfg, 2, "", nil)
	l.wrote(t, `{"id":3}`, `{"id":4}`)
	for _, text := range []string{replicates, ignores, "binlog_row_metadata is NO_LOG", "binlog retention is only 2h0m0s"} {
		if n := l.logs.FilterLevelExact(zap.WarnLevel).FilterMessageSnippet(text).Len(); n != 1 {
			t.Errorf("%d warnings about %s: %v", n, text, l.logs.All())
		}
	}
	p.replica.Exec(t, "SET GLOBAL binlog_format = 'MIXED'")
	c := New(cfg, Deps{Store: NewMemory(event.State{}), Metrics: NewMetrics(cfg.Name, nil)})
	if err := c.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "binlog_format=ROW in the parameter group") {
		t.Errorf("a managed server with another format: %v", err)
	}
}
