package connector

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive/fallback"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/source"
)

// binlogReader configures a session's dumps, and scans ranges of the binlog.
type binlogReader struct {
	cfg        *config.Config
	deps       Deps
	log        *zap.Logger
	marks      *mark.Recorder
	status     *statusBoard
	memory     *memory
	archive    *fallback.Archive
	translator *translator
}

// binlogConfig returns the configuration for reading the binlog from b.
func (r *binlogReader) binlogConfig(b *startPoint) binlog.Config {
	options := binlog.ArchiveOptions{Wait: r.archive.UploadWait(), Stored: r.translator.untranslated, Lookahead: true}
	if r.cfg.Sources.IsSet() {
		options.Required = r.cfg.Sources.Allows
	}
	return binlog.Config{
		Flavor: r.cfg.Flavor, Host: r.cfg.Host, Port: r.cfg.Port, User: r.cfg.User, Password: r.cfg.Password.Reveal(), Account: r.cfg.Source().AccountFunc(), Token: r.cfg.Source().TokenFunc(),
		ServerID: r.cfg.ServerID, TLS: b.tls, RefuseCleartext: !r.cfg.KeyInClear, ConnectTimeout: r.cfg.ConnectTimeout, Session: source.SessionSettings(),
		Start: b.state.Position, Server: b.server, Instance: b.instance, Archive: r.archive.Opened(), Fallback: options,
		Tables: b.tables, Capture: r.cfg.Filter.Table, Sources: r.cfg.Sources.Published(), Queries: r.cfg.Format.Query, Tags: r.cfg.Format.Tags, Logger: r.log, Health: r.status.setSourceHealth,
		Undone: r.memory.rolledBack, SpillDir: r.deps.SpillDir, Heartbeat: r.cfg.Heartbeat.ServerPeriod(),
		Parts: r.cfg.SchemaChanges.Publish, ExactJSON: r.cfg.Format.ExactValues,
		LeaveOut: r.skipFunc(), Named: r.inspectStatementTable,
	}
}

// scanTables handles DDL and table lookups during scanBinlog, in place of the connector's
// schema tracker.
type scanTables interface {
	binlog.Tables
	// Unknown is called with the transaction ID of an XA COMMIT whose XA PREPARE precedes the
	// start of the scan, so that its rows are unknown.
	Unknown(group string)
}

// scanBinlog reads the binlog from b to the end position, and calls f for each item until f
// returns true. It passes DDL statements to the given scanTables. The capture function selects
// the tables whose rows f receives.
//
// The connector must have no other binlog dump open, because the server would terminate that
// dump.
func (r *binlogReader) scanBinlog(ctx context.Context, b *startPoint, end event.Position, tables scanTables, capture func(schema.ID) bool,
	f func(event.Item) (enough bool, err error),
) error {
	cfg := r.binlogConfig(b)
	cfg.Tables, cfg.Capture, cfg.Heartbeat, cfg.Parts, cfg.LeaveOut = tables, capture, scanHeartbeat, false, nil
	cfg.Unknown, cfg.Logger = tables.Unknown, nil
	t, err := binlog.Open(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { _ = t.Close() }()
	var idle idleCounter
	for {
		item, err := t.Next(ctx)
		if err != nil {
			return err
		}
		if enough, err := f(item); enough || err != nil || reachesEnd(item, end) {
			return err
		}
		if err := idle.check(item); err != nil {
			return err
		}
	}
}

// scanHeartbeat is the server heartbeat period during a scan. A heartbeat signals the end of
// the binlog.
const scanHeartbeat = 10 * time.Millisecond

// errShortBinlog means that the binlog was probably reset after its end was queried.
var errShortBinlog = problem.Kind{Code: "source.short-binlog", Retry: problem.Always, Class: problem.Source}.
	New("the binlog ends before the position that the server has reported")

// idleCounter detects a dump that will never reach its end position.
type idleCounter struct {
	file       string
	offset     uint64
	heartbeats int
}

// check takes each item before the end. It returns errShortBinlog if the server keeps sending the same heartbeat.
func (c *idleCounter) check(item event.Item) error {
	const maxHeartbeats = int(5 * time.Second / scanHeartbeat)
	beat, ok := item.(event.Heartbeat)
	if !ok || beat.File != c.file || beat.Offset != c.offset {
		*c = idleCounter{file: beat.File, offset: beat.Offset}
	} else if c.heartbeats++; c.heartbeats > maxHeartbeats {
		return errShortBinlog
	}
	return nil
}

// scanDDL passes each DDL statement from b to the end position to done, until that returns true.
// The connector must have no other binlog dump open.
func (r *binlogReader) scanDDL(ctx context.Context, b *startPoint, end event.Position, done func(schema.DDL) bool) error {
	watch := &ddlWatch{match: done}
	found := func(event.Item) (bool, error) { return watch.found != nil, nil }
	return r.scanBinlog(ctx, b, end, watch, func(schema.ID) bool { return false }, found)
}

// scanLaterDDL is like scanDDL, up to the current end of the binlog of srv, which it returns.
func (r *binlogReader) scanLaterDDL(ctx context.Context, b *startPoint, srv *source.Server, done func(schema.DDL) bool) (event.Position, error) {
	end, err := srv.Inspect(ctx)
	if err != nil || !b.isSameServer(end) {
		return event.Position{}, cmp.Or(err, fmt.Errorf("%w: server %s instead of %s", binlog.ErrMoved, end.ServerID, b.server))
	}
	return end.Position, r.scanDDL(ctx, b, end.Position, done)
}

// reachesEnd reports whether item is a commit or a heartbeat at or after end. An earlier
// heartbeat only means that the server skipped some event groups and has more to send.
func reachesEnd(item event.Item, end event.Position) bool {
	switch i := item.(type) {
	case event.Heartbeat:
		return binlog.Reached(i.File, i.Offset, end)
	case event.Commit:
		return binlog.Reached(i.Position.File, i.Position.Offset, end)
	}
	return false
}

// ddlWatch is a scanTables that only searches for a DDL statement and tracks no table
// definitions.
type ddlWatch struct {
	match func(schema.DDL) bool
	found *schema.DDL
}

var _ scanTables = (*ddlWatch)(nil)

// Unknown ignores XA transactions with unknown rows, because a DDL search needs no rows.
func (w *ddlWatch) Unknown(string) {}

// Follow records the first matching statement.
func (w *ddlWatch) Follow(d schema.DDL) ([]schema.Change, error) {
	if w.found == nil && w.match(d) {
		w.found = &d
	}
	return nil, nil
}

// Adopt is never called, because a DDL search decodes no row events.
func (w *ddlWatch) Adopt(schema.Transaction, schema.ID) []schema.Change { return nil }

// Resolve is never called, because a DDL search decodes no row events.
func (w *ddlWatch) Resolve(*schema.TableMap) (*schema.Table, error) { return nil, io.ErrUnexpectedEOF }

// Table returns nil, because a DDL search tracks no table definitions.
func (w *ddlWatch) Table(schema.ID) *schema.Table { return nil }
