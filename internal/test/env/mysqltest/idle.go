package mysqltest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/internal/test/env/fetch"
)

// maxIdle is the maximum number of servers kept for reuse. Each uses about 300 MB.
const maxIdle = 4

// idle holds the servers that were reset after their tests ended.
var idle idlePool

// idlePool holds reusable servers, oldest first.
type idlePool struct {
	mu sync.Mutex // guards the fields below
	// enabled turns on server reuse. Main sets it, and stops the servers after all tests.
	enabled bool
	servers []pooledServer
}

// pooledServer is a server with its initial settings.
type pooledServer struct {
	key      string
	server   Server
	settings string // configuration at startup, to detect changes by a test
}

// enableReuse makes the pool keep servers running after their tests end. The caller must call
// close to stop them.
func (w *idlePool) enableReuse() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.enabled = true
}

// acquireServer returns a matching idle server, or starts a new one.
func (w *idlePool) acquireServer(ctx context.Context, v Version, opts []Option) (pooledServer, error) {
	key := poolKey(v, opts)
	if f, ok := w.takeIdle(key); ok {
		return f, nil
	}
	s, err := Open(ctx, v, fetch.Announce, opts...)
	if err != nil {
		return pooledServer{}, err
	}
	f := pooledServer{key: key, server: *s}
	if _, isExternal := s.instance.(external); isExternal || !w.reuseEnabled() {
		return f, nil
	}
	db, err := s.openDB()
	if err == nil {
		f.settings, err = readSettings(ctx, db)
		err = errors.Join(err, db.Close())
	}
	if err != nil {
		return pooledServer{}, errors.Join(err, s.Close())
	}
	return f, nil
}

// takeIdle removes and returns the newest idle server with the given key.
func (w *idlePool) takeIdle(key string) (pooledServer, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, f := range slices.Backward(w.servers) {
		if f.key == key {
			w.servers = slices.Delete(w.servers, i, i+1)
			return f, true
		}
	}
	return pooledServer{}, false
}

func (w *idlePool) reuseEnabled() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.enabled
}

// releaseServer resets a test's server for reuse, or closes it.
func (w *idlePool) releaseServer(t testing.TB, f pooledServer) error {
	t.Helper()
	if f.settings == "" || t.Failed() {
		return f.server.Close()
	}
	if err := f.reset(context.WithoutCancel(t.Context())); err != nil { // the test killed the server or changed its settings
		return f.server.Close()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.servers = append(w.servers, f)
	if len(w.servers) <= maxIdle {
		return nil
	}
	oldest := w.servers[0]
	w.servers = slices.Delete(w.servers, 0, 1)
	return oldest.server.Close()
}

func (w *idlePool) close() (err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range w.servers {
		err = errors.Join(err, f.server.Close())
	}
	w.enabled, w.servers = false, nil
	return err
}

// resetTimeout limits the time to reset a server.
const resetTimeout = 20 * time.Second

// reset removes a test's sessions, databases, accounts and binlogs. It fails if the test also
// changed the server's settings.
func (f *pooledServer) reset(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, resetTimeout)
	defer cancel()
	db, err := f.server.openDB()
	if err != nil {
		return err
	}
	defer db.Close()
	db.SetMaxOpenConns(1)
	if err := endSessions(ctx, db); err != nil {
		return err
	}
	if err := f.server.removeTestData(ctx, db); err != nil {
		return err
	}
	state, err := readSettings(ctx, db)
	if err == nil && state != f.settings {
		err = errors.New("the test has changed the server's settings")
	}
	return err
}

// endSessions kills every session but our own, and waits until they are gone.
func endSessions(ctx context.Context, db *sql.DB) error {
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for {
		rows, err := Query(ctx, db, "SHOW PROCESSLIST")
		if err != nil {
			return err
		}
		left := 0
		for _, row := range rows {
			const id, user, info = 0, 1, 7
			if user := row[user].String; user == "system user" || user == "event_scheduler" || row[info].String == "SHOW PROCESSLIST" {
				continue
			}
			left++
			_, _ = db.ExecContext(ctx, "KILL "+row[id].String) // the session may already have ended
		}
		if left == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for killed sessions to end (%d left): %w", left, ctx.Err())
		case <-tick.C:
		}
	}
}

// removeTestData removes databases, accounts and binlogs.
func (s *Server) removeTestData(ctx context.Context, db *sql.DB) error {
	prepared, err := Query(ctx, db, "XA RECOVER")
	if err != nil {
		return err
	}
	if len(prepared) > 0 {
		return errors.New("a prepared XA transaction remains")
	}
	var statements []string
	databases, err := Query(ctx, db, userDatabases)
	if err != nil {
		return err
	}
	for _, row := range databases {
		statements = append(statements, "DROP DATABASE "+quoteIdentifier(row[0].String))
	}
	accounts, err := Query(ctx, db, "SELECT User, Host FROM mysql.user WHERE User <> 'root' AND User NOT LIKE 'mysql.%' AND User NOT LIKE 'mariadb.%'")
	if err != nil {
		return err
	}
	for _, row := range accounts {
		statements = append(statements, fmt.Sprintf("DROP USER %s@%s", quoteIdentifier(row[0].String), quoteIdentifier(row[1].String)))
	}
	return execAll(ctx, db, append(statements, "FLUSH PRIVILEGES", s.resetStatement())...)
}

// resetStatement returns the statement that deletes the binlog and its GTIDs.
func (s *Server) resetStatement() string {
	if strings.HasPrefix(s.Version, "9.") {
		return "RESET BINARY LOGS AND GTIDS"
	}
	return "RESET MASTER"
}

// readSettings returns the server's global variables, plugins, accounts and replication sources
// as one string. A server is reused only if this string is unchanged after the cleanup that
// follows a test.
func readSettings(ctx context.Context, db *sql.DB) (string, error) {
	rows, err := Ask(ctx, db, "SHOW GLOBAL VARIABLES", "SHOW PLUGINS", "SELECT * FROM mysql.user ORDER BY User, Host")
	if err != nil {
		return "", err
	}
	sources, err := Ask(ctx, db, "SELECT Host, Port FROM mysql.slave_master_info")
	if err != nil { // MariaDB has no such table
		sources, err = Ask(ctx, db, "SHOW ALL SLAVES STATUS")
	}
	return fmt.Sprint(rows, sources), err
}

func quoteIdentifier(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

const userDatabases = "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA" +
	" WHERE SCHEMA_NAME NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')"
