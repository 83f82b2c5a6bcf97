package connector

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
)

// TestPublishFound_OperatorPosition checks that a start from an operator's position publishes no
// DROP or CREATE statements. No snapshot follows, so a consumer that applied them would lose its rows.
func TestPublishFound_OperatorPosition(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	f := func(t *testing.T, server *mysqltest.Server) {
		t.Helper()
		db := server.Database(t)
		server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)", "INSERT INTO "+db+".t VALUES (1)")
		// run returns the records that a connector writes until it has published a row.
		run := func(l *live, mode, row string) string {
			t.Helper()
			from := l.committed()
			cfg := liveConfig(t, server, db+`\.t`, "snapshot.mode", mode, "include.schema.changes", "true",
				"database.include.list", db, "schema.history.internal.store.only.captured.databases.ddl", "true")
			l.until(t, cfg, func() bool { return strings.Contains(l.out.String()[from:], `"after":`+row) })
			return l.out.String()[from:]
		}
		own := newLive()
		if records := run(own, "initial", `{"id":1}`); !strings.Contains(records, "DROP TABLE") {
			t.Errorf("an initial snapshot published no DROP TABLE:\n%s", records)
		}
		position := own.state().Position
		server.Exec(t, "INSERT INTO "+db+".t VALUES (2)")

		for _, mode := range []string{"initial", "no_data", "recovery", "always", "when_needed"} {
			moved := &live{store: NewMemory(event.State{N: 1, Position: position})}
			if records := run(moved, mode, `{"id":2}`); strings.Count(records, "\n") != 1 {
				t.Errorf("snapshot.mode=%s: want only row 2, got\n%.400s", mode, records)
			}
		}
		if records := run(own, "recovery", `{"id":2}`); !strings.Contains(records, "DROP TABLE") {
			t.Errorf("recovery from the connector's own state published no DROP TABLE, unlike Debezium:\n%s", records)
		}
	}
	t.Run("mysql", func(t *testing.T) { f(t, mysqltest.Start(t, mysqltest.MySQL97)) })
	t.Run("mariadb", func(t *testing.T) { f(t, mysqltest.Start(t, mysqltest.MariaDB1011)) })
}
