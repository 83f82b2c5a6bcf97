package connector

import (
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// TestDefine_UnloggedLabel adds ENUM and SET labels outside the binlog, which the table map
// does not show.
func TestDefine_UnloggedLabel(t *testing.T) {
	t.Parallel()
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			server := mysqltest.Start(t, v)
			server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY, e ENUM('new'), s SET('a'))")
			unlogged := func(change string) { server.Exec(t, "SET sql_log_bin=0", "ALTER TABLE d.t MODIFY "+change) }
			cfg, l := liveConfig(t, server, `d\.t`), newLive()
			l.run(t, cfg, 2, "", func() {
				server.Exec(t, "INSERT INTO d.t VALUES (1, 'new', 'a')")
				unlogged("e ENUM('new','sent')")
				server.Exec(t, "INSERT INTO d.t VALUES (2, 'sent', 'a')")
			})
			unlogged("s SET('a','b')")
			server.Exec(t, "INSERT INTO d.t VALUES (3, 'new', 'a'), (4, 'new', 'a,b')")
			l.run(t, cfg, 4, "", nil)
			l.wrote(t, `{"id":1,"e":"new","s":"a"}`, `{"id":2,"e":"sent","s":"a"}`, `{"id":3,"e":"new","s":"a"}`, `{"id":4,"e":"new","s":"a,b"}`)
			if len(l.logged("marked topics that may differ from their tables")) != 1 {
				t.Error("want a mark for the unlogged statement")
			}

			// A later ALTER means that the server's definition may not be that of the row.
			unlogged("e ENUM('new','sent','lost')")
			server.Exec(t, "INSERT INTO d.t VALUES (5, 'lost', 'a')", "ALTER TABLE d.t MODIFY e ENUM('lost','new','sent')")
			if why, _ := endsBehind(t, l.store, cfg); !strings.Contains(why, "column e") || !strings.Contains(why, "cdcd schema set") {
				t.Errorf("the error names no column or no fix: %s", why)
			}
		})
	}
}
