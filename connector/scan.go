package connector

import (
	"context"
	"io"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
)

// scanTables handles DDL and table lookups during scanBinlog, in place of the connector's
// schema tracker.
type scanTables interface {
	binlog.Tables
	// Unknown is called with the transaction ID of an XA COMMIT whose XA PREPARE precedes the
	// start of the scan, so that its rows are unknown.
	Unknown(group string)
}

// scanBinlog reads the binlog from b to the end position and calls f for each item until f
// returns true. DDL goes to the given scanTables, and rows are returned only for tables that
// the capture function accepts. The connector must have no other binlog dump open, because the
// server would terminate it.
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
	for {
		item, err := t.Next(ctx)
		if err != nil {
			return err
		}
		if enough, err := f(item); enough || err != nil || reachesEnd(item, end) {
			return err
		}
	}
}

// scanHeartbeat is the server heartbeat period during a scan. A heartbeat signals the end of
// the binlog.
const scanHeartbeat = 10 * time.Millisecond

// firstDDL returns the first DDL statement between b and end that satisfies match, or nil. See
// scanBinlog.
func (c *Connector) firstDDL(ctx context.Context, b *startPoint, end event.Position, match func(schema.DDL) bool) (*schema.DDL, error) {
	watch := &ddlWatch{match: match}
	// Check watch.found after the scan too, because the match may be the scan's last item.
	found := func(event.Item) (bool, error) { return watch.found != nil, nil }
	err := c.scanBinlog(ctx, b, end, watch, func(schema.ID) bool { return false }, found)
	if err != nil {
		return nil, err
	}
	return watch.found, nil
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

// Unknown does nothing.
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

// Table always returns nil.
func (w *ddlWatch) Table(schema.ID) *schema.Table { return nil }
