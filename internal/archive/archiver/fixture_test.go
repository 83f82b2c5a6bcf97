package archiver

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/server/monitor"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/source"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// fixture runs an archiver on a real server and a directory, and replaces raft.
type fixture struct {
	t        *testing.T
	server   *mysqltest.Server
	settings archive.Config
	dir      string
	archiver *Archiver
	stop     func()
	diskFull atomic.Bool
	polls    atomic.Int64 // calls of Config without a refresh
	onDisk   func()       // called before the free space is read; may be nil

	mu     sync.Mutex
	cfg    *Config
	stored Stored
	onSync func() // called with mu held, to apply a change that this node has not seen
}

func newFixture(t *testing.T, server *mysqltest.Server) *fixture {
	t.Helper()
	server.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.a (v LONGBLOB)", "CREATE TABLE shop.b (v LONGBLOB)",
		"CREATE USER cdcd IDENTIFIED BY 'secret'", "GRANT ALL ON *.* TO cdcd")
	f := &fixture{t: t, server: server, dir: t.TempDir()}
	f.settings = archive.Config{
		Store: objectstore.Config{URL: "file://" + f.dir}, Prefix: "shop/", Keys: []string{base64.StdEncoding.EncodeToString(make([]byte, 32))},
		MaxAge: time.Hour, SegmentAge: 20 * time.Millisecond, SegmentBytes: 4096, ServerID: 7002,
	}
	f.stored.Owned = true
	f.configure(nil)
	return f
}

func (f *fixture) parse(props map[string]string) *Config {
	f.t.Helper()
	all := map[string]string{
		"connector.class":   "io.debezium.connector.mysql.MySqlConnector",
		"database.hostname": f.server.Host, "database.port": strconv.Itoa(f.server.Port), "database.user": "cdcd", "database.password": "secret",
		"database.server.id": "7001", "topic.prefix": "demo", "table.include.list": "shop.a",
	}
	if f.server.Flavor == mysqltest.MariaDB {
		all["connector.class"] = "io.debezium.connector.mariadb.MariaDbConnector"
	}
	maps.Copy(all, props)
	cfg, _, err := config.Parse("shop", all)
	if err != nil {
		f.t.Fatal(err)
	}
	return &Config{
		Config:  monitor.Config{Source: cfg.Source(), Filter: cfg.Filter},
		Archive: f.settings, Origin: cfg.Filter.Origin(), Sources: cfg.Sources, Revision: f.Stored().Revision + 1,
	}
}

func (f *fixture) locked(change func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

func (f *fixture) configure(props map[string]string) {
	cfg := f.parse(props)
	f.locked(func() { f.cfg, f.stored.Revision = cfg, cfg.Revision })
}

func (f *fixture) Config(refresh bool) (cfg *Config, _ error) {
	if !refresh {
		f.polls.Add(1)
	}
	f.locked(func() { cfg = f.cfg })
	return cfg, nil
}

func (f *fixture) Stored() (s Stored) {
	f.locked(func() { s = f.stored })
	return s
}

func (f *fixture) Sync(context.Context) error {
	f.locked(func() {
		if f.onSync != nil {
			f.onSync()
		}
	})
	return nil
}

func (f *fixture) store(pos event.Position) event.Position {
	f.locked(func() { f.stored.State.Position = pos })
	return pos
}

func (f *fixture) start() {
	a := New(f, zaptest.NewLogger(f.t, zaptest.Level(zap.InfoLevel)))
	a.checkTimeout = wait.Timeout // an upload proceeds unchecked after this timeout
	a.diskSpace = func(string) (free, total uint64, err error) {
		if f.onDisk != nil {
			f.onDisk()
		}
		if f.diskFull.Load() {
			return 1 << 30, 10 << 30, nil
		}
		return 1<<30 + 1<<20, 10 << 30, nil
	}
	ctx, cancel := context.WithCancel(f.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() { a.Run(ctx) })
	f.archiver, f.stop = a, func() { cancel(); wg.Wait() }
	f.t.Cleanup(f.stop)
}

// end returns the end of the server's binlog.
func (f *fixture) end() event.Position {
	f.t.Helper()
	conn, err := source.Dial(f.t.Context(), f.parse(nil).Source)
	if err != nil {
		f.t.Fatal(err)
	}
	defer conn.Close()
	info, err := conn.Inspect(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	return info.Position
}

func (f *fixture) insert(table, value string) {
	f.t.Helper()
	f.server.Exec(f.t, fmt.Sprintf("INSERT INTO shop.%s VALUES ('%s')", table, value))
}

// insertRandom writes a transaction that cannot be compressed.
func (f *fixture) insertRandom(kilobytes int) {
	f.t.Helper()
	statements := []string{"BEGIN"}
	for range kilobytes {
		statements = append(statements, "INSERT INTO shop.a VALUES (RANDOM_BYTES(1024))")
	}
	f.server.Exec(f.t, append(statements, "COMMIT")...)
}

// purge removes all of the server's binlog.
func (f *fixture) purge() {
	f.t.Helper()
	f.server.Exec(f.t, "FLUSH BINARY LOGS")
	file, db := f.end().File, f.server.DB(f.t)
	f.await("the purge", func(*Status) bool {
		f.server.Exec(f.t, "PURGE BINARY LOGS TO '"+file+"'")
		rows, _ := mysqltest.Query(f.t.Context(), db, "SHOW BINARY LOGS")
		return len(rows) == 1
	})
}

// await returns the first status that meets a condition.
func (f *fixture) await(what string, done func(*Status) bool) (s *Status) {
	f.t.Helper()
	if !wait.Within(wait.Timeout, func() bool { s = f.archiver.Status(); return done(s) }) {
		f.t.Fatalf("timeout while waiting for %s: %+v", what, s)
	}
	return s
}

// awaitTracker waits for state that the status omits. It calls done with the tracker's lock held.
func (f *fixture) awaitTracker(what string, done func(*tracker) bool) {
	f.t.Helper()
	f.await(what, func(*Status) (ok bool) {
		f.archiver.tracker.update(func(t *tracker) { ok = done(t) })
		return ok
	})
}

// awaitEnd waits until the status reports the server's whole binlog as archived.
func (f *fixture) awaitEnd() *Status {
	f.t.Helper()
	end := f.end()
	return f.await("the end "+end.String(), func(s *Status) bool {
		return s.State == Archiving && s.File == end.File && s.To.Server == end.Server && reached(s.To, end)
	})
}

func (f *fixture) segments() []string {
	names, _ := filepath.Glob(filepath.Join(f.dir, "shop", "*.seg"))
	return names
}

func (f *fixture) open() *archive.Archive {
	f.t.Helper()
	a, err := archive.Open(f.t.Context(), f.settings)
	if err != nil {
		f.t.Fatal(err)
	}
	return a
}

func (f *fixture) timelines() int {
	f.t.Helper()
	catalog, err := f.open().List(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, r := range catalog.Ranges() {
		seen[r.First.Timeline] = true
	}
	return len(seen)
}

// expectValues waits until a reader from pos finds the values in order.
func (f *fixture) expectValues(pos event.Position, values ...string) {
	f.t.Helper()
	f.await(fmt.Sprint("the values ", values), func(*Status) bool {
		data, found := f.readAll(pos), true
		for _, v := range values {
			if _, data, found = bytes.Cut(data, []byte(v)); !found {
				break
			}
		}
		return found
	})
}

func (f *fixture) readAll(pos event.Position) (data []byte) {
	a := f.open()
	for range 20 {
		cursor, err := a.Read(f.t.Context(), pos)
		if err != nil {
			break
		}
		for err == nil {
			var events []archive.Event
			events, err = cursor.Next(f.t.Context())
			for _, e := range events {
				data = append(data, e.Data...)
			}
		}
		pos = cursor.Segment().End
		_ = cursor.Close()
		if !errors.Is(err, io.EOF) {
			break
		}
	}
	return data
}
