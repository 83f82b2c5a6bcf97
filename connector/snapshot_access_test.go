package connector

import (
	"strings"
	"testing"

	"cdcd/binlog"
	"cdcd/internal/test/env/configtest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
	"cdcd/source"
)

func TestCheckServer_GrantsOnlyCapturedTables(t *testing.T) {
	f := func(want string, props ...string) {
		t.Helper()
		if err := checkServer(source.ServerInfo{Account: "u"}, new(configtest.Parsed(t, props...))); err == nil || !strings.HasSuffix(err.Error(), "definitions; fix: "+want) {
			t.Errorf("%q: got %v, want %s", props, err, want)
		}
	}
	f("GRANT SELECT ON *.* TO u;")
	f("GRANT SELECT ON `a\\_b`.* TO u; GRANT SELECT ON `c,d`.* TO u;", "database.include.list", `a_b, c\,d`)
	f("GRANT SELECT ON `a_b`.`t` TO u; GRANT SELECT ON `c`.* TO u;", "table.include.list", `a_b.t,c\.(t|u),c\.v.*`)
	t.Setenv("TABLES", "secret.t")
	for _, list := range []string{`a.*`, `a\.t|b.t`, `(a|b)\.t`, `a\.b\.t`, `a.t,b\d\.t`, "${env:TABLES}"} {
		f("for each captured database, run a statement like GRANT SELECT ON `my\\_database`.* TO u;", "table.include.list", list)
	}
}

func TestStatementTable_GrantsTriggerOnOneTable(t *testing.T) {
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		server := mysqltest.Shared(t, v)
		id := schema.ID{Database: server.Database(t), Name: "t"}
		server.Exec(t, "CREATE TABLE "+id.String()+" (n INT)", "CREATE TRIGGER "+id.String()+" BEFORE INSERT ON "+id.String()+" FOR EACH ROW SET NEW.n = 1")
		cfg := account(t, server, "lists_triggers", "BY ?")
		query := func() binlog.TableLookup {
			conn := open(t, cfg)
			info, err := conn.Inspect(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			lookup, err := queryStatementTable(t.Context(), conn, info, id)
			if err != nil {
				t.Fatal(err)
			}
			return lookup
		}
		fix := query().Grant
		server.Exec(t, fix)
		if got := query().Doubt; got != "it has triggers" || strings.Contains(fix, "*") {
			t.Errorf("%s: got %q after %s", v, got, fix)
		}
	}
}
