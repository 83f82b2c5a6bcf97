package connector

import (
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/test/env/mysqltest"
)

func TestCopy_Overrides(t *testing.T) {
	t.Parallel()
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			server := mysqltest.Shared(t, v)
			db := server.Database(t)
			table := db + ".t"
			server.Exec(t, "CREATE TABLE "+table+" (id INT PRIMARY KEY, v INT, secret BLOB NOT NULL, e ENUM('a'), at TIMESTAMP NULL, p POINT)",
				"INSERT INTO "+table+" (id, v, secret) VALUES (1, 2, ''), (2, 1, ''), (3, 0, '')")
			with := func(statement string, more ...string) config.Config {
				return liveConfig(t, server, db+`\.t`, append(more, "snapshot.mode", "initial", "column.include.list", db+`\.t\.(id|v)`,
					"snapshot.select.statement.overrides", table, "snapshot.select.statement.overrides."+table, statement)...)
			}
			f := func(statement string, warnings int) {
				t.Helper()
				l := newLive()
				l.run(t, with(statement), 2, "", nil)
				l.wrote(t, `{"id":1,"v":2}`, `{"id":2,"v":1}`)
				if got := l.logs.FilterMessageSnippet("ORDER BY").Len(); got != warnings {
					t.Errorf("%s: %d warnings, want %d", statement, got, warnings)
				}
			}
			f("SELECT * FROM "+table+" WHERE v > 0; -- not the order by v", 0)
			f("SELECT v, id FROM "+table+" WHERE v > 0 ORDER BY v", 1)

			refused := func(cfg config.Config, want string) {
				t.Helper()
				if why, _ := ends(t, cfg); !strings.Contains(why, want) || strings.Contains(why, "s3cret") {
					t.Errorf("want %q and no value in: %s", want, why)
				}
			}
			refused(with("SELECT id FROM "+table), "does not return column v")
			refused(with("SELECT id, v FROM "+table, "message.key.columns", table+":e"), "does not return column e")
			refused(with("SELECT *\nFROM "+table+" WHERE WHERE v = 's3cret'"), "syntax error in line 2")
			refused(with("SELECT * FROM "+table+" WHERE s3cret"), "Unknown column")
		})
	}
}
