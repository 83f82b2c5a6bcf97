package connector

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/source"
)

const (
	logEntersArchive = "the server no longer has the position; reading from the binlog archive"
	logLeavesArchive = "leaving the binlog archive; reading from the server"
	logSessionEnded  = "session ended; restarting from the last stored state"
)

// archiveRig is a stopped connector of table d.t. The test decides when its archive grows.
type archiveRig struct {
	*live
	t      *testing.T
	server *mysqltest.Server
	conn   *source.Server
	cfg    config.Config
	dir    string
	next   archive.WriterConfig // describes the next chain
}

func newArchiveRig(t *testing.T, server *mysqltest.Server, changes ...string) *archiveRig {
	t.Helper()
	g := &archiveRig{live: newLive(), t: t, server: server, dir: t.TempDir()}
	g.limit = 30 * time.Second
	g.exec("DROP DATABASE IF EXISTS d", "DROP DATABASE IF EXISTS e", "CREATE DATABASE d", "CREATE DATABASE e", "CREATE TABLE d.t (id INT PRIMARY KEY)",
		"CREATE TABLE d.u (id INT PRIMARY KEY)", "CREATE TABLE e.t (id INT PRIMARY KEY)", "FLUSH BINARY LOGS")
	g.configure(changes...)
	g.conn = open(t, g.cfg)
	g.next = archive.WriterConfig{Start: g.end(), Origin: archive.Origin{Timeline: "first"}}
	g.run(t, g.cfg, 1<<30, "streaming", nil)
	return g
}

func (g *archiveRig) configure(changes ...string) {
	g.cfg = liveConfig(g.t, g.server, `d\.t`, append([]string{
		"cdcd.archive.enabled", "true", "cdcd.archive.store.url", "file://" + g.dir, "cdcd.archive.segment.bytes", "4096",
		"cdcd.archive.keys", base64.StdEncoding.EncodeToString([]byte("a key of thirty-two bytes, fixed")),
	}, changes...)...)
	g.cfg.Archive.SegmentAge = 5 * time.Millisecond
}

func (g *archiveRig) check(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

func (g *archiveRig) exec(statements ...string) { g.server.Exec(g.t, statements...) }

func (g *archiveRig) insert(ids ...int) {
	for _, id := range ids {
		g.query(fmt.Sprintf("INSERT INTO d.t (id) VALUES (%d)", id))
	}
}

// query returns the first value of a statement's result, if any.
func (g *archiveRig) query(statement string) string {
	rows, err := g.conn.Query(g.t.Context(), statement)
	g.check(err)
	if len(rows) == 0 {
		return ""
	}
	return rows[0][0].String
}

// prepare prepares an XA branch that inserts a row, and returns a function that commits it.
func (g *archiveRig) prepare(id int) (commit func()) {
	conn := open(g.t, g.cfg)
	_, err := conn.Query(g.t.Context(), fmt.Sprintf("XA START '%d'; INSERT INTO d.t (id) VALUES (%[1]d); XA END '%[1]d'; XA PREPARE '%[1]d'", id))
	g.check(err)
	commit = func() { _, _ = conn.Query(context.Background(), fmt.Sprintf("XA COMMIT '%d'", id)) }
	g.t.Cleanup(commit)
	return commit
}

func (g *archiveRig) end() event.Position {
	info, err := g.conn.Inspect(g.t.Context())
	g.check(err)
	return info.Position
}

// dumpConfig returns the settings of a dump from start.
func (g *archiveRig) dumpConfig(start event.Position) binlog.Config {
	c := testSession(g.cfg, Deps{}).reader
	c.archive.BeginSession(g.t.Context(), g.cfg.Archive)
	g.t.Cleanup(c.archive.Close)
	cfg := c.binlogConfig(&startPoint{server: g.end().Server, state: event.State{Position: start}})
	cfg.Heartbeat, cfg.Backoff = scanHeartbeat, time.Millisecond
	return cfg
}

// record archives a chain up to the end of the binlog, and returns the paths of its segments.
func (g *archiveRig) record() (segments []string) {
	ctx, stop := context.WithTimeout(g.t.Context(), g.limit)
	defer stop()
	cfg, end := g.dumpConfig(g.next.Start), g.end()
	g.next.Number++
	filter := g.cfg.Filter.Origin()
	g.next.Origin.Lists, g.next.Origin.SignalTable = filter.Lists, filter.SignalTable
	chain := g.next
	chain.Stored = func(h archive.Header, _ int64) {
		segments = append(segments, filepath.Join(g.dir, g.cfg.Archive.Prefix, h.Name.String()))
		g.next.Start, g.next.Previous = h.End, h.Name.String()
		if binlog.Reached(h.End.File, h.End.Offset, end) {
			stop()
		}
	}
	w := cfg.Archive.NewWriter(g.t.Context(), chain)
	cfg.ServerID, cfg.Archive = g.cfg.Archive.ServerID, nil
	if err := errors.Join(binlog.Record(ctx, cfg, w, nil), w.Close()); !errors.Is(err, context.Canceled) {
		g.t.Fatal(err)
	}
	return segments
}

// killDumps returns when the server has no dump.
func (g *archiveRig) killDumps() {
	const dump = "SELECT id FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'"
	for id := g.query(dump); id != ""; id = g.query(dump) {
		_, _ = g.conn.Query(g.t.Context(), "KILL "+id) // it may have ended by itself
	}
}

// purge ends all dumps, and deletes the binlog files before the current one.
func (g *archiveRig) purge() {
	g.t.Helper()
	file := g.end().File
	purged := func() bool { return g.query("SHOW BINARY LOGS") == file }
	wait.Until(g.t, "the binlog files are purged", func() bool {
		if purged() {
			return true
		}
		g.killDumps()
		g.query("FLUSH LOCAL ENGINE LOGS; PURGE BINARY LOGS TO '" + file + "'")
		return purged()
	})
}

// moveToArchive leaves every transaction only in the archive.
func (g *archiveRig) moveToArchive() (segments []string) {
	g.query("FLUSH BINARY LOGS")
	defer g.purge()
	return g.record()
}

// reload resets the binlog as loading a dump with the GTIDs of pos does. File names start again.
func (g *archiveRig) reload(pos event.Position) {
	if g.server.Flavor == mysqltest.MariaDB {
		g.killDumps()
		g.query(fmt.Sprintf("RESET MASTER; SET GLOBAL gtid_binlog_state='%s'", pos.GTIDs))
	} else {
		g.query("RESET BINARY LOGS AND GTIDS")
		if pos.GTIDs != nil {
			g.query(fmt.Sprintf("SET GLOBAL gtid_purged='%s'", pos.GTIDs))
		}
	}
	g.next.Start = g.end()
	g.next.Origin.Timeline += "'"
}

// expect runs the connector until all of its runs have published these rows.
func (g *archiveRig) expect(ids ...int) {
	g.t.Helper()
	g.run(g.t, g.cfg, len(ids), logSessionEnded, nil)
	g.published(ids...)
}

func (g *archiveRig) published(ids ...int) {
	g.t.Helper()
	var rows []string
	for _, id := range ids {
		rows = append(rows, fmt.Sprintf(`{"id":%d}`, id))
	}
	g.wrote(g.t, rows...)
}

// expectFailure runs the connector until it fails with an error that contains the parts.
func (g *archiveRig) expectFailure(want error, parts ...string) {
	g.t.Helper()
	var err error
	g.failure = &err
	g.run(g.t, g.cfg, 1<<30, logSessionEnded, nil)
	g.failure = nil
	if !errors.Is(err, want) || slices.ContainsFunc(parts, func(p string) bool { return !strings.Contains(err.Error(), p) }) {
		g.t.Fatalf("got %v, want %v with %q; log %v", err, want, parts, g.logs.All())
	}
}

// expectLog checks that the last run logged a message with a field that contains text.
func (g *archiveRig) expectLog(message, field, text string) {
	g.t.Helper()
	for _, e := range g.logs.FilterMessageSnippet(message).All() {
		if strings.Contains(fmt.Sprint(e.ContextMap()[field]), text) {
			return
		}
	}
	g.t.Fatalf("no message %q with %s %q in %v", message, field, text, g.logs.All())
}
