package connector

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
	"cdcd/sink/target"
)

// awaitStatus waits for a phase and a reason that contains text, or no reason if text is "".
func awaitStatus(t *testing.T, status func() Status, phase Phase, text string) {
	t.Helper()
	var s Status
	matches := func() bool {
		why := s.Reason()
		return s.Phase == phase && (text == "") == (why == nil) && (why == nil || strings.Contains(why.Error(), text))
	}
	wait.Within(wait.Timeout, func() bool {
		s = status()
		return matches() || s.Phase == Failed || s.Phase == Stopped
	})
	if !matches() || (s.Ready() == nil) != (text == "") {
		t.Errorf("got %s, %v; want %s, %q", s.Phase, s.Reason(), phase, text)
	}
}

// An Aurora reader has no binlog and cannot write, so the connector waits for the writer. A server that
// can write without its binlog stops the connector.
func TestRun_ServerWithoutBinlog(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, version := range []mysqltest.Version{mysqltest.MariaDB1011, mysqltest.MySQL97} {
		t.Run(string(version), func(t *testing.T) {
			if version == mysqltest.MySQL97 {
				daemontest.SkipUnlessEverything(t)
			}
			server := mysqltest.Start(t, version, mysqltest.Own())
			server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)")
			restart := func(flags ...string) {
				if err := server.Restart(t.Context(), flags...); err != nil {
					t.Error(err)
				}
			}
			l, cfg := newLive(), liveConfig(t, server, `d\.t`, "driver.allowPublicKeyRetrieval", "true")
			l.inbox = func(c *Connector) {
				awaitStatus(t, c.Status, Running, "")
				restart("--skip-log-bin", "--innodb-read-only")
				awaitStatus(t, c.Status, Starting, "the binlog is off")
				restart()
				server.Exec(t, "INSERT INTO d.t VALUES (1)")
			}
			l.run(t, cfg, 1, "", nil)
			l.wrote(t, `{"id":1}`)

			restart("--skip-log-bin")
			var err error
			l.inbox, l.failure = nil, &err
			l.run(t, cfg, 2, retryMessage, nil)
			if !errors.Is(err, errUnloggedWrites) {
				t.Errorf("got %v, want %v", err, errUnloggedWrites)
			}

			// A new process also waits if the position belongs to another server.
			state := l.state()
			state.Position.Server = "another"
			l.store.Mirror(state)
			l.run(t, cfg, 2, retryMessage, nil)
			if err != nil || !strings.Contains(fmt.Sprint(l.logged(retryMessage)), "its writes are not logged") {
				t.Errorf("got %v and %q, want a retry that mentions the writes", err, l.logged(retryMessage))
			}

			server.Exec(t, "SET GLOBAL read_only=ON")
			replica := newLive()
			replica.store, replica.failure = l.store, &err
			replica.run(t, cfg, 2, retryMessage, nil)
			if logs := fmt.Sprint(replica.logs.All()); err != nil || strings.Contains(logs, "are unverified") || strings.Contains(logs, "its writes") {
				t.Errorf("got %v and %s, want a plain retry for a read-only server", err, logs)
			}

			l.store = newLive().store
			l.run(t, cfg, 2, retryMessage, nil)
			if !strings.HasPrefix(fmt.Sprint(err), "the binlog is off") {
				t.Errorf("got %v, want the first start to fail", err)
			}
		})
	}
}

const retryMessage = "session ended; restarting from the last stored state"

// After MariaDB has disconnected it, the connector leaves its server id to the other replica.
func TestRun_WaitsForServerID(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)")
	l, cfg := newLive(), liveConfig(t, server, db+`\.t`)
	l.inbox = func(c *Connector) {
		awaitStatus(t, c.Status, Running, "")
		server.Exec(t, "INSERT INTO "+db+".t VALUES (1)")
		wait.Within(wait.Timeout, func() bool { return l.committed() > 0 })
		other, err := binlog.Open(t.Context(), binlog.Config{
			Flavor: cfg.Flavor, Host: cfg.Host, Port: cfg.Port, User: cfg.User, Password: cfg.Password.Reveal(), ServerID: cfg.ServerID,
			Start: c.Status().State.Position, Tables: schema.New(), Capture: func(schema.ID) bool { return false }, Heartbeat: scanHeartbeat,
		})
		if err != nil {
			t.Error(err)
		}
		awaitStatus(t, c.Status, Starting, "the server lists a replica with id")
		_ = other.Close()
		server.Exec(t, "INSERT INTO "+db+".t VALUES (2)")
	}
	l.run(t, cfg, 2, "", nil)
	l.wrote(t, `{"id":1}`, `{"id":2}`)
}

// A node does not let a second connector with a copied server id disconnect the first.
func TestManager_DuplicateServerID(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	cfg, connectors := liveConfig(t, server, server.Database(t)+`\.t`), map[string]*Connector{}
	m := NewManager(t.Context(), func(j Job) (*Connector, error) {
		cfg.Name = j.Name
		connectors[j.Name] = New(cfg, Deps{Store: newLive().store, OpenSink: func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) {
			return discardingSink(h.Committed), nil
		}})
		return connectors[j.Name], nil
	})
	defer m.Close()
	m.Assign([]Job{{Name: "first"}}, true)
	awaitStatus(t, connectors["first"].Status, Running, "")
	m.Assign([]Job{{Name: "first"}, {Name: "copy"}}, true)
	awaitStatus(t, connectors["copy"].Status, Starting, "connector first uses")
	if err := connectors["first"].Status().Ready(); err != nil {
		t.Errorf("the first connector: %v", err)
	}
	m.Assign([]Job{{Name: "copy"}}, true)
	awaitStatus(t, connectors["copy"].Status, Running, "")
}

// Unread rows in a deleted binlog file stop the connector.
func TestRun_DeletedUnreadFile(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	r := beginOnMariaDB(t)
	r.insert(1)
	r.server.Exec(t, "FLUSH BINARY LOGS")
	r.insert(2)
	r.deleteFile(1)
	var err error
	r.failure = &err
	r.run(t, r.cfg, 1, retryMessage, nil)
	if r.out.Len() > 0 || !strings.Contains(fmt.Sprint(err), "PURGE BINARY LOGS") {
		t.Errorf("got records %q and error %v, want a failure with a remedy", r.out.String(), err)
	}
}

// No retry can read the definition of a table that has been dropped.
func TestRun_UnknownTableWasDropped(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	table := server.Database(t) + ".t"
	var err error
	l := newLive()
	l.failure, l.limit = &err, 30*time.Second
	l.run(t, liveConfig(t, server, table), 1, "", func() {
		server.Exec(t, "SET sql_log_bin=0", "CREATE TABLE "+table+" (id INT)", "SET sql_log_bin=1", "INSERT INTO "+table+" VALUES (1)", "DROP TABLE "+table)
	})
	if text := fmt.Sprint(err); !strings.Contains(text, "no longer exists on the server") || !strings.Contains(text, "cdcd schema set shop --table "+table) {
		t.Errorf("got %v, want a failure with a remedy", err)
	}
}
