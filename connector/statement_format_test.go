package connector

import (
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
	"cdcd/source"
)

// TestNamed: what the servers say of tables by which a change can reach others.
func TestNamed(t *testing.T) {
	t.Parallel()
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			s := mysqltest.Shared(t, v)
			db := s.Database(t)
			s.Exec(t, "USE "+db, "CREATE TABLE plain (id INT PRIMARY KEY)", "CREATE TABLE fires (id INT PRIMARY KEY)", "CREATE VIEW seen AS SELECT * FROM plain",
				"CREATE TRIGGER tr AFTER INSERT ON fires FOR EACH ROW INSERT INTO plain VALUES (NEW.id)")
			srv := open(t, serverConfig(s))
			info, err := srv.Inspect(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			f := func(name string, info source.ServerInfo, there bool, doubt string) {
				t.Helper()
				n, err := queryStatementTable(t.Context(), srv, info, schema.ID{Database: db, Name: name})
				if err != nil || n.There != there || (doubt == "") != (n.Doubt == "") || !strings.Contains(n.Doubt, doubt) {
					t.Errorf("%s: %+v, %v", name, n, err)
				}
			}
			f("plain", info, true, "")
			f("fires", info, true, "triggers")
			f("seen", info, true, "view")
			f("nowhere", info, false, "")
			info.Grants = source.ParseGrants([]string{"GRANT SELECT ON `" + db + "`.* TO `x`@`%`"})
			f("plain", info, true, "list its triggers")
			info.Grants = source.ParseGrants([]string{"GRANT SELECT ON `x`.* TO `x`@`%`"})
			f("nowhere", info, true, "lacks the privileges to see")
		})
	}
}
