package connector

import (
	"fmt"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/schema"
)

// known are the tables of a database whose definitions a store has as the newest.
func (l *live) known(database string) (names []string) {
	newest := map[schema.ID]*schema.Table{}
	for _, t := range l.store.tables {
		newest[t.ID] = t
	}
	for id, t := range newest {
		if id.Database == database && t.IsTable() && !t.Dropped {
			names = append(names, id.Name)
		}
	}
	return names
}

// TestFollowed: where the configuration says so, the tables of databases without captured
// ones are not read when a connector starts, and forgotten where they were. One that comes
// from there into the captured database is read then.
func TestFollowed(t *testing.T) {
	server := mysqltest.Shared(t, mysqltest.MySQL97)
	db, other := server.Database(t), server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)", "INSERT INTO "+db+".t VALUES (1)", "CREATE TABLE "+other+".moved (id INT PRIMARY KEY, v INT)")
	for i := range 30 {
		server.Exec(t, fmt.Sprintf("CREATE TABLE %s.t%d (id INT PRIMARY KEY)", other, i))
	}
	config := func(only string) config.Config {
		return liveConfig(t, server, db+`\..*`, "snapshot.mode", "initial", "include.schema.changes", "false", "database.include.list", db,
			"schema.history.internal.store.only.captured."+only+".ddl", "true")
	}
	all := config("tables")
	all.SchemaChanges.OnlyTables = false
	rows := []string{`{"id":1}`, `{"id":2}`, `{"id":3,"v":4}`}
	for _, only := range []string{"databases", "tables"} {
		l := newLive()
		l.run(t, config(only), 1, "", nil)
		l.wrote(t, rows[:1]...)
		if got := l.known(other); len(got) > 0 {
			t.Errorf("%s: the first start has read %v", only, got)
		}
	}

	l := newLive()
	l.run(t, all, 1, "", nil)
	if got := l.known(other); len(got) != 31 {
		t.Errorf("%d tables are known, want 31", len(got))
	}
	server.Exec(t, "INSERT INTO "+db+".t VALUES (2)")
	l.run(t, config("tables"), 2, "", nil)
	if got := l.known(other); len(got) > 0 {
		t.Errorf("%v are followed by nobody, and known", got)
	}
	server.Exec(t, "ALTER TABLE "+other+".moved RENAME COLUMN v TO w", "ALTER TABLE "+other+".moved RENAME COLUMN w TO v",
		"RENAME TABLE "+other+".moved TO "+db+".moved", "INSERT INTO "+db+".moved VALUES (3,4)")
	l.run(t, config("tables"), 3, "", nil)
	l.wrote(t, rows...)
}
