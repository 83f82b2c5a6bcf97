package connector

import (
	"errors"
	"io"
	"sync/atomic"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/stdout"
)

// TestBegin_ForgetsTheReason: while a session reads the tables, which may take minutes, the
// status does not say why the one before ended.
func TestBegin_ForgetsTheReason(t *testing.T) {
	c := testSession(config.Config{Name: "shop", Snapshot: config.SnapshotConfig{Mode: config.Recovery}}, Deps{Store: NewMemory(event.State{})})
	c.setPhase(Starting, errors.New("login refused"))
	out := stdout.New(io.Discard, stdout.Options{})
	defer out.Close()
	c.out = out
	if _, err := c.start(t.Context()); !errors.Is(err, ErrNoReset) {
		t.Fatalf("it went further than to the tables: %v", err)
	}
	if s := c.Status(); s.Err != nil {
		t.Errorf("%s: %v", s.Phase, s.Err)
	}
}

// A server that refuses a login for a moment is waited for, with the reason, and a password
// that was changed is taken up from where the configuration leads.
func TestRun_RefusedForAMoment(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MySQL97) // the test disconnects all clients
	db := server.Database(t)
	user := "u" + db[max(0, len(db)-20):]
	server.Exec(t, "CREATE TABLE "+db+".t (id INT PRIMARY KEY)", "CREATE USER "+user+" IDENTIFIED BY 'one'",
		"GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO "+user)
	pool := server.DB(t)
	t.Cleanup(func() { _, _ = pool.Exec("SET GLOBAL offline_mode=OFF; DROP USER " + user) })

	cfg := liveConfig(t, server, db+`\.t`)
	cfg.User, cfg.Password = user, property.NewSecret("one")
	var rotated atomic.Bool
	l := newLive()
	l.reread = func() (config.Config, error) {
		now := cfg
		if rotated.Load() {
			now.Password = property.NewSecret("two")
		}
		return now, nil
	}
	l.inbox = func(c *Connector) {
		awaitStatus(t, c.Status, Running, "")
		server.Exec(t, "SET GLOBAL offline_mode=ON")
		awaitStatus(t, c.Status, Starting, "offline mode")
		server.Exec(t, "SET GLOBAL offline_mode=OFF", "INSERT INTO "+db+".t VALUES (1)")
		awaitStatus(t, c.Status, Running, "")
		server.Exec(t, "ALTER USER "+user+" IDENTIFIED BY 'two'")
		// The connector is running once it has sent the dump request, which the server may not have read yet.
		if !wait.Within(wait.Timeout, func() bool {
			killed, err := server.KillDumps(t.Context(), pool)
			if err != nil {
				t.Error(err)
			}
			return killed > 0 || err != nil
		}) {
			t.Error("timed out waiting for the connector's dump")
		}
		awaitStatus(t, c.Status, Starting, "login refused")
		rotated.Store(true)
		server.Exec(t, "INSERT INTO "+db+".t VALUES (2)")
	}
	l.run(t, cfg, 2, "", nil)
	l.wrote(t, `{"id":1}`, `{"id":2}`)
}
