package connector

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/connector/internal/load"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
)

// swapColumns exchanges the names of two columns. Rows do not reveal whether it was applied.
func swapColumns(table string) string {
	return "ALTER TABLE " + table + " RENAME COLUMN a TO b, RENAME COLUMN b TO a"
}

// relayedConfig captures the database d, and calls before for each statement of the connector.
func relayedConfig(t *testing.T, server *mysqltest.Server, before func(statement string), changes ...string) config.Config {
	t.Helper()
	_, port, _ := net.SplitHostPort(startRelay(t, server.Addr(), before).listener.Addr().String())
	return liveConfig(t, server, `d\..*`, append(changes, "database.port", port)...)
}

// Uncaptured tables change during the first start, and are captured later.
func TestFirst_UncapturedTablesChange(t *testing.T) {
	t.Parallel()
	for mode, version := range map[string]mysqltest.Version{"no_data": mysqltest.MariaDB1011, "initial": mysqltest.MySQL97} {
		t.Run(mode, func(t *testing.T) {
			server := mysqltest.Start(t, version)
			server.Exec(t, "CREATE DATABASE d", "CREATE DATABASE o CHARSET utf8mb4", "CREATE TABLE o.hot (a INT, b INT)",
				"CREATE TABLE o.once LIKE o.hot", "CREATE TABLE o.late LIKE o.hot", "CREATE TABLE o.gone LIKE o.hot")
			var listed, viewed sync.Once
			var swaps atomic.Int64
			var started atomic.Bool
			cfg := relayedConfig(t, server, func(statement string) {
				if strings.Contains(statement, schema.ShowCreate) {
					listed.Do(func() { server.Exec(t, "DROP TABLE o.gone", swapColumns("o.once"), "ALTER DATABASE o CHARSET latin1") })
				}
				if strings.Contains(statement, schema.ShowCreate+"`o`.`hot`") && !started.Load() {
					swaps.Add(1)
					server.Exec(t, swapColumns("o.hot"))
				}
				if strings.Contains(statement, "CONSISTENT SNAPSHOT") {
					viewed.Do(func() { server.Exec(t, swapColumns("o.late")) })
				}
			}, "snapshot.mode", mode)
			l := newLive()
			l.run(t, cfg, 4, "", func() {
				started.Store(true)
				viewed.Do(func() { server.Exec(t, swapColumns("o.late")) })
				server.Exec(t, "CREATE TABLE o.new (s CHAR(1))", "RENAME TABLE o.once TO d.once, o.late TO d.late, o.new TO d.new, o.hot TO d.hot",
					"INSERT INTO d.once VALUES (1, 2)", "INSERT INTO d.late VALUES (3, 4)", "INSERT INTO d.new VALUES ('é')", "INSERT INTO d.hot VALUES (5, 6)",
					"DROP TABLE d.once, d.late, d.new") // only the definition of d.hot can be read from the server
			})
			hot := []string{`{"a":5,"b":6}`, `{"b":5,"a":6}`}[swaps.Load()%2]
			l.wrote(t, `{"b":1,"a":2}`, `{"b":3,"a":4}`, `{"s":"é"}`, hot)
			if errs := l.logged(retryMessage); len(errs) != 1 || !strings.HasSuffix(errs[0], errDefinitionRead.Error()+": d.hot") {
				t.Errorf("sessions ended with %q, want only a read of d.hot", errs)
			}
		})
	}
}

func TestFirst_DamagedTableIsCreated(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())
	server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (a INT)", "CREATE DATABASE o")
	var dir string
	if err := server.DB(t).QueryRowContext(t.Context(), "SELECT @@datadir").Scan(&dir); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "o")); err != nil {
		t.Skipf("the server's files are not accessible: %v", err)
	}
	var listed sync.Once
	l := newLive()
	l.run(t, relayedConfig(t, server, func(statement string) {
		if strings.Contains(statement, schema.ShowCreate) {
			listed.Do(func() {
				server.Exec(t, "CREATE TABLE o.damaged (a INT) ENGINE=MyISAM", "FLUSH LOCAL TABLES")
				if err := os.Remove(filepath.Join(dir, "o", "damaged.MYI")); err != nil {
					t.Error(err)
				}
			})
		}
	}), 1, retryMessage, func() { server.Exec(t, "INSERT INTO d.t VALUES (1)") })
	l.wrote(t, `{"a":1}`)
}

// A captured table never starts as unknown: the connector retries until the table stops changing.
func TestFirst_CapturedTableKeepsChanging(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011)
	server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (a INT, b INT)")
	const swaps = maxLoadAttempts*load.MaxRounds + 2
	var reads atomic.Int64
	l := newLive()
	l.run(t, relayedConfig(t, server, func(statement string) {
		if strings.Contains(statement, schema.ShowCreate) && reads.Add(1) <= swaps {
			server.Exec(t, swapColumns("d.t"))
		}
	}), 1, "", func() { server.Exec(t, "INSERT INTO d.t VALUES (1, 2)") })
	l.wrote(t, `{"b":1,"a":2}`)
	if errs := l.logged(retryMessage); len(errs) != 1 || errs[0] != load.ErrConcurrentDDL.Error()+": d.t" {
		t.Errorf("sessions ended with %q", errs)
	}
}

// A first start succeeds while other databases get ten DDL statements per second. Afterwards, the
// tracked definitions equal the server's. make test-all uses 1,000 tables, and also DDL without pauses.
func TestFirst_ConstantDDL(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	tables, intervals := 40, []time.Duration{100 * time.Millisecond}
	if os.Getenv("CDCD_TEST_ALL") != "" {
		tables, intervals = 1000, append(intervals, time.Millisecond)
	}
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(version), func(t *testing.T) {
			server := mysqltest.Start(t, version)
			statements := []string{"CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)", "CREATE DATABASE o", "CREATE TABLE o.hot (a INT, b INT)", "USE d"}
			for i := range tables {
				statements = append(statements, strings.Replace(mysqltest.MixedTable(i), " COLLATE=utf8mb4_0900_ai_ci", "", 1))
			}
			server.Exec(t, statements...)
			var cycles int
			for _, interval := range intervals {
				for _, mode := range []string{"no_data", "initial"} {
					stop := startConstantDDL(t, server, interval, &cycles)
					l, cfg, began := newLive(), liveConfig(t, server, `d\..*`, "snapshot.mode", mode), time.Now()
					l.run(t, cfg, 1, "", func() {
						took := time.Since(began) //nolint:forbidigo // the duration is the requirement
						t.Logf("%s, DDL every %v: started after %v", mode, interval, took)
						if took > 30*time.Second {
							t.Error("want a start within 30 s")
						}
						stop()
						server.Exec(t, "INSERT INTO d.t VALUES (1)")
					})
					stop()
					l.wrote(t, `{"id":1}`)
					compareDefinitions(t, cfg, l)
					server.Exec(t, "DELETE FROM d.t")
				}
			}
		})
	}
}

// startConstantDDL runs one statement per interval until stop is called, and then completes its cycle.
func startConstantDDL(t *testing.T, server *mysqltest.Server, interval time.Duration, cycles *int) (stop func()) {
	t.Helper()
	cycle := []string{
		"CREATE TABLE o.a# (a INT, b INT)", swapColumns("o.hot"), "CREATE DATABASE x", "CREATE TABLE x.t LIKE d.t", swapColumns("o.a#"),
		"RENAME TABLE o.a# TO o.b#", "CREATE TABLE IF NOT EXISTS d.t (id INT PRIMARY KEY)", "CREATE TABLE o.c# LIKE o.b#", "DROP DATABASE x", "DROP TABLE o.b#",
	}
	db := server.DB(t)
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		n := 0
		next := func() {
			if _, err := db.ExecContext(t.Context(), strings.ReplaceAll(cycle[n], "#", fmt.Sprint(*cycles))); err != nil {
				t.Error(err)
			}
			if n = (n + 1) % len(cycle); n == 0 {
				*cycles++
			}
		}
		for range wait.Ticks(ctx, interval) {
			next()
		}
		for n != 0 {
			next()
		}
	})
	return func() { cancel(); running.Wait() }
}

// compareDefinitions compares the connector's last definitions with the server's. Only tables that were
// changing may be unknown.
func compareDefinitions(t *testing.T, cfg config.Config, l *live) {
	t.Helper()
	history, _ := l.store.Tables(t.Context(), l.state().Schema)
	got, err := TablesAt(cfg, history, l.state().Schema)
	if err != nil {
		t.Fatal(err)
	}
	want, _ := TablesAt(cfg, nil, 0)
	if err := schema.Load(t.Context(), open(t, cfg), want); err != nil {
		t.Fatal(err)
	}
	unknown := got.Unread()
	for _, table := range want.Tables() {
		if tracked := got.Table(table.ID); (tracked == nil && (table.ID.Database == "d" || unknown[table.ID] == "")) || (tracked != nil && !tracked.ReadsAs(table)) {
			t.Errorf("%s: got %+v, want %+v", table.ID, tracked, table)
		}
	}
	for _, table := range got.Tables() {
		if want.Table(table.ID) == nil {
			t.Errorf("%s is tracked, but does not exist", table.ID)
		}
	}
	t.Logf("%d tables, %d unknown", len(want.Tables()), len(unknown))
}
