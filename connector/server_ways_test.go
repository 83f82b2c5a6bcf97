package connector

import (
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// TestServer_EveryWay: an account of MariaDB may have several ways to log in, as it has
// while it moves from one to the next, and the password be that of the last.
func TestServer_EveryWay(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	db := server.Database(t)
	const native = "mysql_native_password USING PASSWORD"
	cfg := account(t, server, "ways", "VIA "+native+"('one') OR "+native+"('two') OR "+native+"('three') OR "+native+"(?)")
	defer server.Exec(t, "DROP USER ways")
	s := open(t, cfg)
	if rows, err := s.Query(t.Context(), "SELECT CURRENT_USER()"); err != nil || rows[0][0].String != "ways@%" {
		t.Errorf("%v, %v", rows, err)
	}
	live := liveConfig(t, server, db+`\.t`)
	live.User, live.Password = cfg.User, cfg.Password
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)")
	l := newLive()
	l.run(t, live, 1, "", func() { server.Exec(t, "INSERT INTO "+db+".t VALUES (1)") })
	l.wrote(t, `{"id":1}`)
}
