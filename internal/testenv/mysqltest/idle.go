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

	"cdcd/internal/testenv/fetch"
)

// maxIdle is how many servers wait for their next test at most. Each takes some 300 MB.
const maxIdle = 4

// idle are the servers whose tests have ended and that are as new.
var idle waiting

// waiting holds servers by version and flags, the one that came last at the end.
type waiting struct {
	mu      sync.Mutex // guards what follows
	open    bool       // somebody closes them in the end: Main
	servers []fresh
}

// fresh is a server as no test has changed it.
type fresh struct {
	key    string
	server Server
	state  string // see stateOf
}

// keep has servers kept from now on: somebody will call close.
func (w *waiting) keep() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.open = true
}

// start returns a server that waits, or a new one.
func (w *waiting) start(ctx context.Context, v Version, opts []Option) (fresh, error) {
	key := keyOf(v, opts)
	if f, ok := w.take(key); ok {
		return f, nil
	}
	s, err := Open(ctx, v, fetch.Announce, opts...)
	if err != nil {
		return fresh{}, err
	}
	f := fresh{key: key, server: *s}
	if _, given := s.instance.(foreign); given || !w.keeps() {
		return f, nil
	}
	db, err := s.open()
	if err == nil {
		f.state, err = stateOf(ctx, db)
		err = errors.Join(err, db.Close())
	}
	if err != nil {
		return fresh{}, errors.Join(err, s.Close())
	}
	return f, nil
}

// take returns a server that waits.
func (w *waiting) take(key string) (fresh, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, f := range slices.Backward(w.servers) {
		if f.key == key {
			w.servers = slices.Delete(w.servers, i, i+1)
			return f, true
		}
	}
	return fresh{}, false
}

func (w *waiting) keeps() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.open
}

// end closes the server of a test that has ended, or keeps it for the next one.
func (w *waiting) end(t testing.TB, f fresh) error {
	t.Helper()
	if f.state == "" || t.Failed() {
		return f.server.Close()
	}
	if err := f.renew(context.WithoutCancel(t.Context())); err != nil { // it was killed, or has other settings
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

func (w *waiting) close() (err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range w.servers {
		err = errors.Join(err, f.server.Close())
	}
	w.open, w.servers = false, nil
	return err
}

// renewTimeout is how long it may take to make a server as new.
const renewTimeout = 20 * time.Second

// renew takes back what a test has done to its server: sessions, databases, accounts and
// the binlog. It fails where something else is not as it was.
func (f *fresh) renew(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, renewTimeout)
	defer cancel()
	db, err := f.server.open()
	if err != nil {
		return err
	}
	defer db.Close()
	db.SetMaxOpenConns(1)
	if err := endSessions(ctx, db); err != nil {
		return err
	}
	if err := f.server.empty(ctx, db); err != nil {
		return err
	}
	state, err := stateOf(ctx, db)
	if err == nil && state != f.state {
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
			_, _ = db.ExecContext(ctx, "KILL "+row[id].String) // it may have ended
		}
		if left == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%d sessions do not end: %w", left, ctx.Err())
		case <-tick.C:
		}
	}
}

// empty removes databases, accounts and binlogs.
func (s *Server) empty(ctx context.Context, db *sql.DB) error {
	prepared, err := Query(ctx, db, "XA RECOVER")
	if err != nil {
		return err
	}
	if len(prepared) > 0 {
		return errors.New("an XA transaction is left")
	}
	var statements []string
	databases, err := Query(ctx, db, userDatabases)
	if err != nil {
		return err
	}
	for _, row := range databases {
		statements = append(statements, "DROP DATABASE "+quoted(row[0].String))
	}
	accounts, err := Query(ctx, db, "SELECT User, Host FROM mysql.user WHERE User <> 'root' AND User NOT LIKE 'mysql.%' AND User NOT LIKE 'mariadb.%'")
	if err != nil {
		return err
	}
	for _, row := range accounts {
		statements = append(statements, fmt.Sprintf("DROP USER %s@%s", quoted(row[0].String), quoted(row[1].String)))
	}
	reset := "RESET MASTER"
	if strings.HasPrefix(s.Version, "9.") {
		reset = "RESET BINARY LOGS AND GTIDS"
	}
	return execute(ctx, db, append(statements, "FLUSH PRIVILEGES", reset)...)
}

// stateOf is what a test may change and renew does not take back: variables, plugins,
// and the accounts that there always are.
func stateOf(ctx context.Context, db *sql.DB) (string, error) {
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

func quoted(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

const userDatabases = "SELECT SCHEMA_NAME FROM information_schema.SCHEMATA" +
	" WHERE SCHEMA_NAME NOT IN ('mysql', 'sys', 'information_schema', 'performance_schema')"
