package archiver

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/server"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
	"cdcd/source"
)

// The replica would log the changes of shop.absent as empty transactions, or not at all.
func TestDialServer_FilterHidesCapturedTable(t *testing.T) {
	f := newFixture(t, mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--replicate-do-table=shop.a", "--log-slave-updates")))
	f.server.Exec(t, fmt.Sprintf("CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %d", f.server.Host, f.server.Port)) // never started
	cfg := f.parse(map[string]string{"table.include.list": "shop.a.*", "database.hostname": f.server.Addr() + ",localhost:" + strconv.Itoa(f.server.Port)})
	history := []schema.ID{{Database: "shop", Name: "a"}}
	cfg.Tables = func(context.Context) ([]schema.ID, error) { return history, nil }
	s, err := dialServer(t.Context(), cfg, cfg.Source.List.Endpoints[0], position.Files)
	if err != nil {
		t.Fatal(err)
	}
	defer servers{s}.close()
	history = append(history, schema.ID{Database: "shop", Name: "absent"})
	if _, err := dialServer(t.Context(), cfg, s.Endpoint, position.Files); !strings.Contains(fmt.Sprint(err), "excludes shop.absent") {
		t.Errorf("a new chain: %v", err)
	}
	running := chain{Archiver: New(f, zap.NewNop()), start: &location{server: s}}
	running.cfg, running.checkTimeout = cfg, wait.Timeout
	if err := running.watchServer()(t.Context()); !errors.Is(err, server.ErrUnlogged) {
		t.Errorf("a running chain: %v", err)
	}
	history = history[:1]
	if err := running.checkLogging(t.Context(), s.Info.Position); !errors.Is(err, server.ErrUnlogged) {
		t.Errorf("the last upload of that chain: %v", err)
	}

	moved := chain{Archiver: running.Archiver, start: &location{server: &candidate{Server: &server.Server{Endpoint: s.Endpoint, Facts: s.Facts}}}}
	if _, err := moved.inspectServer(t.Context()); !errors.Is(err, binlog.ErrMoved) {
		t.Errorf("another server with the same address and ID: %v", err)
	}

	next := chain{Archiver: running.Archiver, start: running.start}
	expectUpload := func(end event.Position, wantDenied int) {
		t.Helper()
		err := next.checkLogging(t.Context(), end)
		db, denied := f.server.DB(t), 0
		wait.Until(t, "the server counts the rejected login", func() bool { // it responds first
			var name string
			if err := db.QueryRowContext(t.Context(), "SHOW GLOBAL STATUS LIKE 'Aborted_connects'").Scan(&name, &denied); err != nil {
				t.Fatal(err)
			}
			return denied >= wantDenied
		})
		if err != nil || denied != wantDenied {
			t.Errorf("got %v and %d rejected logins, want %d", err, denied, wantDenied)
		}
	}
	f.server.Exec(t, "FLUSH STATUS")
	checked := f.end()
	expectUpload(checked, 0)
	f.insert("a", "row")
	later := f.end()
	f.server.Exec(t, "ALTER USER cdcd IDENTIFIED BY 'rotated'")
	expectUpload(checked, 0)
	expectUpload(later, 1)
	expectUpload(later, 1)
	if next.tracker.logged["unchecked"].text == "" {
		t.Error("no warning about an unchecked upload")
	}
}

func TestArchiver_FilterAddedDuringChain(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	primary := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())
	replica := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--server-id=2", "--log-slave-updates"))
	replica.Follow(t, primary)
	f := newFixture(t, primary)
	replica.CatchUp(t, primary)
	f.configure(map[string]string{"database.hostname": replica.Addr() + "," + primary.Addr()})
	f.server, f.cfg.Source.List.StallTimeout = replica, time.Hour
	first := f.store(f.end())
	f.start()
	f.awaitEnd()
	polls := f.polls.Load()
	f.await("the only periodic check", func(*Status) bool { return f.polls.Load() > polls+2 })

	replica.Exec(t, "STOP REPLICA", "SET GLOBAL replicate_ignore_table = 'shop.a'", "START REPLICA")
	f.server = primary
	f.insert("a", "filtered-row")
	f.insert("b", "uncaptured-row")
	f.expectValues(first, "filtered-row")

	f.stop()
	f.start()
	f.awaitTracker("a warning after the restart", func(t *tracker) bool { return t.logged["unlogged "+replica.Addr()].text != "" })
}

func TestReportUnlogged_MarksOncePerUse(t *testing.T) {
	used, unused, calls := source.Endpoint{Host: "a"}, source.Endpoint{Host: "b"}, 0
	a := New(nil, zap.NewNop())
	a.cfg = &Config{MarkUnverified: func(context.Context, string) error {
		calls++
		if calls == 1 {
			return errors.New("no leader")
		}
		return nil
	}}
	a.archived.Store(used, true)
	err := errors.Join(a.reportUnlogged(t.Context(), unused, server.ErrUnlogged), a.reportUnlogged(t.Context(), used, errNoBinlog))
	if calls != 0 || err != nil {
		t.Fatalf("got %d marks and error %v for an unused server and another error", calls, err)
	}
	if err := a.reportUnlogged(t.Context(), used, server.ErrUnlogged); err == nil {
		t.Error("got no error from a failed report")
	}
	a.cfg.Source.List = &source.ServerList{} // the retry must not depend on the server
	_, err = a.dialServers(t.Context())
	if calls != 2 || err != nil {
		t.Errorf("got %d calls and error %v, want a retry", calls, err)
	}
	if err := a.reportUnlogged(t.Context(), used, server.ErrUnlogged); err != nil {
		t.Error(err)
	}
	if calls != 2 {
		t.Errorf("got %d calls, want a failed one and its retry", calls)
	}
}

func TestArchiver_FilterAddedBetweenOwners(t *testing.T) {
	f := newFixture(t, mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--log-slave-updates")))
	f.configure(map[string]string{"database.hostname": f.server.Addr() + ",localhost:" + strconv.Itoa(f.server.Port)})
	var marks atomic.Int32
	f.cfg.MarkUnverified = func(context.Context, string) error {
		marks.Add(1)
		return nil
	}
	f.store(f.end())
	f.start()
	f.insert("a", "row")
	f.awaitEnd()
	f.stop()
	f.server.Exec(t, fmt.Sprintf("CHANGE MASTER TO MASTER_HOST = '%s', MASTER_PORT = %d", f.server.Host, f.server.Port), // never started
		"SET GLOBAL replicate_ignore_table = 'shop.a'")
	f.start()
	wait.Until(t, "the outputs are unverified", func() bool { return marks.Load() > 0 })
}
