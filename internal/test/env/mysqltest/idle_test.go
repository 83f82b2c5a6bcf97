package mysqltest_test

import (
	"fmt"
	"testing"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
)

// TestStart_AsNew: a server serves one test after the other, and no test finds what
// another one left. One with other settings, an undecided transaction, or a source that it replicates
// serves no more.
func TestStart_AsNew(t *testing.T) {
	tier.Slow(t)
	const binlog = "--max-binlog-size=1M" // for servers that no other test has
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MySQL80, mysqltest.MariaDB1011, mysqltest.MariaDB118} {
		last := 0
		f := func(name string, same bool, statements ...string) {
			t.Helper()
			t.Run(fmt.Sprintf("%s/%s", v, name), func(t *testing.T) {
				s := mysqltest.Start(t, v, mysqltest.Flags(binlog))
				if pid := s.PID(); (pid == last) != same {
					t.Errorf("process %d behind %d", pid, last)
				}
				last = s.PID()
				var found string
				if err := s.DB(t).QueryRow("SELECT CONCAT((SELECT COUNT(*) FROM information_schema.SCHEMATA WHERE SCHEMA_NAME = 'd')," +
					" (SELECT COUNT(*) FROM mysql.user WHERE User = 'somebody'))").Scan(&found); err != nil || found != "00" {
					t.Errorf("found %s, %v", found, err)
				}
				if logs, err := s.Binlogs(); err != nil || len(logs) != 1 || logs[0] != "binlog.000001" {
					t.Errorf("binlogs %v, %v", logs, err)
				}
				s.Exec(t, statements...)
			})
		}
		f("new", false, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)", "INSERT INTO d.t VALUES (1)", "FLUSH BINARY LOGS", "CREATE USER somebody")
		f("again", true, "SET GLOBAL binlog_format = 'MIXED'")
		f("set otherwise", false, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)", "XA START 'x'", "INSERT INTO d.t VALUES (1)", "XA END 'x'", "XA PREPARE 'x'")
		replicate := "CHANGE MASTER TO MASTER_HOST = '127.0.0.1', MASTER_PORT = 1"
		if v == mysqltest.MySQL97 {
			replicate = "CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = 1"
		}
		f("undecided", false, replicate)
		f("a replica", false)
	}
}
