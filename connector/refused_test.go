package connector

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
)

// unreadableHistory is a store that cannot load the schema history.
type unreadableHistory struct{ *Memory }

func (unreadableHistory) Tables(context.Context, schema.Version) ([]*schema.Table, error) {
	return nil, ErrUnavailable
}

// Loading the tables may take minutes, during which the status must not show an outdated error.
func TestLoad_ClearsPreviousError(t *testing.T) {
	s := testSession(config.Config{Name: "shop"}, Deps{Store: unreadableHistory{}})
	s.status.setPhase(Starting, errors.New("login refused"))
	if _, err := s.load(t.Context()); !errors.Is(err, ErrUnavailable) {
		t.Fatalf("load returned %v", err)
	}
	if err := s.status.get().Err; err != nil {
		t.Errorf("the status has %v", err)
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
