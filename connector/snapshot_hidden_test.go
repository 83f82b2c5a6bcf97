package connector

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/test/env/mysqltest"
)

// A table on which the account has no right is not listed to it. One that is named is not
// left out of a copy for that; of one that a pattern means the stream tells, and once it can
// be read, what has its rows copied.
func TestCopy_Unseen(t *testing.T) {
	t.Parallel()
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			server := mysqltest.Start(t, v) // another test's DDL on a table t would defeat the schema proof
			db := server.Database(t)
			user := "blind_" + db
			t.Cleanup(func() { _, _ = server.DB(t).ExecContext(context.WithoutCancel(t.Context()), "DROP USER "+user) })
			server.Exec(t, "CREATE TABLE "+db+".a (id INT PRIMARY KEY)", "CREATE TABLE "+db+".t (id INT PRIMARY KEY)",
				"INSERT INTO "+db+".a VALUES (1)", "INSERT INTO "+db+".t VALUES (2)", "CREATE USER "+user+"@'%' IDENTIFIED BY 'x'",
				"GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO "+user+"@'%'", "GRANT SELECT ON "+db+".a TO "+user+"@'%'")
			config := func(tables string) config.Config {
				return liveConfig(t, server, tables, "name", "shop", "snapshot.mode", "initial", "database.user", user, "database.password", "x")
			}
			fix := "fix: GRANT SELECT ON `" + db + "`.`t` TO '" + user + "'@'%';"
			alternative := " If the table does not exist, run GRANT SELECT ON `" + strings.ReplaceAll(db, "_", `\_`) + "`.* TO "
			for _, named := range []string{db + `.a,` + db + `\.t`, db + ".a," + db + ".t"} {
				if why, wrote := ends(t, config(named)); !strings.Contains(why, "snapshot table "+db+".t") || !strings.Contains(why, fix+alternative) || wrote != "" {
					t.Errorf("%s: %s, wrote %q", named, why, wrote)
				}
			}

			l, cfg := newLive(), config(db+`\..*`)
			l.run(t, cfg, 1, "", nil)
			server.Exec(t, "INSERT INTO "+db+".t VALUES (3)")
			why, _ := endsBehind(t, l.store, cfg)
			if !strings.Contains(why, fix) || strings.Contains(why, "schema set") {
				t.Error(why)
			}
			server.Exec(t, fmt.Sprintf("GRANT SELECT ON %s.* TO %s@'%%'", db, user))
			l.run(t, cfg, 2, "", nil)
			l.wrote(t, `{"id":1}`, `{"id":3}`)
			told := l.logs.FilterMessageSnippet("were not snapshotted").All()
			if want := "cdcd snapshot shop " + db + ".t"; len(told) != 1 || told[0].ContextMap()["command"] != want {
				t.Errorf("told %v, want %s", told, want)
			}

			l = newLive()
			l.run(t, config(db+".a,"+db+".later"), 1, "", nil) // it is still to be created
			l.wrote(t, `{"id":1}`)
		})
	}
}
