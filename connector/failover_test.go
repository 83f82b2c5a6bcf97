package connector

import (
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/source"
)

// pair is a server and its replica, which has transactions of its own besides.
type pair struct {
	t               *testing.T
	source, replica *mysqltest.Server
	sourceID, ownID string // as gtid.source.* names them
}

func newPair(t *testing.T, v mysqltest.Version) pair {
	t.Helper()
	p := pair{
		t: t, source: mysqltest.Start(t, v, mysqltest.Own()),
		replica: mysqltest.Start(t, v, mysqltest.Flags("--server-id=2", "--log-slave-updates")),
	}
	p.replica.Follow(t, p.source)
	if p.source.Flavor == mysqltest.MariaDB {
		p.sourceID, p.ownID = "0-1", "7-2"
		return p
	}
	p.sourceID, p.ownID = p.value(p.source, "SELECT @@server_uuid"), p.value(p.replica, "SELECT @@server_uuid")
	return p
}

func (p pair) value(s *mysqltest.Server, query string) string {
	p.t.Helper()
	rows, err := mysqltest.Query(p.t.Context(), s.DB(p.t), query)
	if err != nil || len(rows) != 1 {
		p.t.Fatalf("%s: %v, %v", query, rows, err)
	}
	return rows[0][0].String
}

// write runs statements on the source and waits until the replica has them.
func (p pair) write(statements ...string) {
	p.t.Helper()
	p.source.Exec(p.t, statements...)
	p.replica.CatchUp(p.t, p.source)
}

// own runs statements on the replica alone.
func (p pair) own(statements ...string) {
	p.t.Helper()
	if p.replica.Flavor == mysqltest.MariaDB {
		statements = append([]string{"SET gtid_domain_id=7"}, statements...)
	}
	p.replica.Exec(p.t, statements...)
}

// A connector moves between a replica and its source. What the replica has of its
// own is not missed at the source if gtid.source.* leaves it out, and is not
// published; every other change comes once.
func TestRun_FailsOver(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) { testFailover(t, newPair(t, v)) })
	}
}

func testFailover(t *testing.T, p pair) {
	t.Helper()
	p.write("CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)", "INSERT INTO d.t VALUES (0)")
	p.own("CREATE DATABASE own", "CREATE TABLE own.t (id INT PRIMARY KEY)", "INSERT INTO d.t VALUES (100)", "ALTER TABLE d.t ADD INDEX own (id)")
	l := newLive()
	at := func(s *mysqltest.Server, filter ...string) config.Config { return liveConfig(t, s, `d\.t`, filter...) }

	l.run(t, at(p.replica, "gtid.source.includes", p.sourceID), 2, "", func() {
		p.write("INSERT INTO d.t VALUES (1)")
		p.own("INSERT INTO d.t VALUES (101)")
		p.write("INSERT INTO d.t VALUES (2)")
	})
	l.wrote(t, `{"id":1}`, `{"id":2}`)
	p.write("INSERT INTO d.t VALUES (3)")

	const again = "session ended; restarting from the last stored state"
	l.run(t, at(p.source), 3, again, nil)
	l.wrote(t, `{"id":1}`, `{"id":2}`)
	if errs := l.logged(again); len(errs) == 0 || !strings.Contains(errs[0], source.ErrLagging.Error()) {
		t.Errorf("without the filter: %q", errs)
	}

	l.run(t, at(p.source, "gtid.source.includes", p.sourceID), 3, "", nil)
	l.wrote(t, `{"id":1}`, `{"id":2}`, `{"id":3}`)

	p.own("INSERT INTO d.t VALUES (102)")
	p.write("INSERT INTO d.t VALUES (4)")
	l.run(t, at(p.replica, "gtid.source.excludes", p.ownID), 4, "", nil)
	l.wrote(t, `{"id":1}`, `{"id":2}`, `{"id":3}`, `{"id":4}`)
}

// TestTranslate_OwnerWentOn: in a hand-over the owner before reads on while this session
// inspects the server. Its position is then after the end that was seen, and no sign of a reset.
func TestTranslate_OwnerWentOn(t *testing.T) {
	t.Parallel()
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			server := mysqltest.Shared(t, v)
			c := testSession(liveConfig(t, server, `d\.t`), Deps{})
			srv, err := source.Dial(t.Context(), c.cfg.Source())
			if err != nil {
				t.Fatal(err)
			}
			defer srv.Close()
			seen, err := srv.Inspect(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			server.Database(t)
			later, err := srv.Inspect(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			byGTIDs := later.Position
			byGTIDs.File, byGTIDs.Offset = "", 0
			for _, stored := range []event.Position{later.Position, byGTIDs} {
				if got, err := c.translator.translatePosition(t.Context(), srv, seen, stored); err != nil || got.String() != stored.String() {
					t.Errorf("%s goes on at %s: %v", stored, got, err)
				}
			}
		})
	}
}
