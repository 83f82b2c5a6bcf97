package connector

import (
	"context"
	"errors"
	"io"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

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
func (c *Connector) scanBinlog(ctx context.Context, b *startPoint, end event.Position, tables scanTables, capture func(schema.ID) bool,
	f func(event.Item) (enough bool, err error),
) error {
	cfg := c.binlogConfig(b)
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
var errShortBinlog = errors.New("the binlog ends before the position that the server has reported")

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
func (c *Connector) scanDDL(ctx context.Context, b *startPoint, end event.Position, done func(schema.DDL) bool) error {
	watch := &ddlWatch{match: done}
	found := func(event.Item) (bool, error) { return watch.found != nil, nil }
	return c.scanBinlog(ctx, b, end, watch, func(schema.ID) bool { return false }, found)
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

// binlogConfig returns the configuration for reading the binlog from b.
func (c *Connector) binlogConfig(b *startPoint) binlog.Config {
	options := binlog.ArchiveOptions{Wait: c.archive.UploadWait(), Stored: c.untranslated, Lookahead: true}
	if c.cfg.Sources.IsSet() {
		options.Required = c.cfg.Sources.Allows
	}
	return binlog.Config{
		Flavor: c.cfg.Flavor, Host: c.cfg.Host, Port: c.cfg.Port, User: c.cfg.User, Password: c.cfg.Password.Reveal(), Token: c.cfg.Source().TokenFunc(),
		ServerID: c.cfg.ServerID, TLS: b.tls, RefuseCleartext: !c.cfg.KeyInClear, ConnectTimeout: c.cfg.ConnectTimeout, Session: source.SessionSettings(),
		Start: b.state.Position, Server: b.server, Instance: b.instance, Archive: c.archive.Opened(), Fallback: options,
		Tables: b.tables, Capture: c.cfg.Filter.Table, Sources: c.cfg.Sources.Published(), Queries: c.cfg.Format.Query, Tags: c.cfg.Format.Tags, Logger: c.deps.Logger, Health: c.setSourceHealth,
		Undone: c.rolledBack, SpillDir: c.deps.SpillDir, Heartbeat: c.cfg.Heartbeat.ServerPeriod(),
		Parts:    c.cfg.SchemaChanges.Publish,
		LeaveOut: c.skipFunc(), Named: c.inspectStatementTable,
	}
}
