package connector

import (
	"context"
	"io"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
)

// scanTables stands for the tracker while the binlog is scanned.
type scanTables interface {
	binlog.Tables
	// Unknown is told which group commits an XA branch that was prepared before the
	// place where the scan begins.
	Unknown(group string)
}

// scan reads the binlog from b to an end that is known, through tables that stand for
// the tracker, and gives each item to f until that has enough. Rows come of the tables
// that are captured. No other dump of the connector may be open: the server would end
// it.
func (c *Connector) scan(ctx context.Context, b *startPoint, end event.Position, tables scanTables, capture func(schema.ID) bool,
	f func(event.Item) (enough bool, err error),
) error {
	cfg := c.tail(b)
	cfg.Tables, cfg.Capture, cfg.Heartbeat, cfg.Parts, cfg.LeaveOut = tables, capture, scanBeat, false, nil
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
		if enough, err := f(item); enough || err != nil || done(item, end) {
			return err
		}
	}
}

// scanBeat is after which silence the server says that there is nothing more.
const scanBeat = 10 * time.Millisecond

// firstDDL reads the binlog from b to end and returns the first statement there that
// counts, nil where there is none. See scan.
func (c *Connector) firstDDL(ctx context.Context, b *startPoint, end event.Position, counts func(schema.DDL) bool) (*schema.DDL, error) {
	watch := &ddlWatch{counts: counts}
	// What comes of the statement may be the last item, too.
	found := func(event.Item) (bool, error) { return watch.found != nil, nil }
	err := c.scan(ctx, b, end, watch, func(schema.ID) bool { return false }, found)
	if err != nil {
		return nil, err
	}
	return watch.found, nil
}

// done reports whether the binlog was read up to end: by a commit, or because the
// server is there and has nothing more. Any other heartbeat says less: the server
// has left groups out, and sends next what is after them.
func done(item event.Item, end event.Position) bool {
	switch i := item.(type) {
	case event.Heartbeat:
		return binlog.Reached(i.File, i.Offset, end)
	case event.Commit:
		return binlog.Reached(i.Position.File, i.Position.Offset, end)
	}
	return false
}

// ddlWatch stands for the tracker while only DDL is looked for.
type ddlWatch struct {
	counts func(schema.DDL) bool
	found  *schema.DDL
}

var _ scanTables = (*ddlWatch)(nil)

// Unknown has nothing to note.
func (w *ddlWatch) Unknown(string) {}

// Follow notes the first statement that counts.
func (w *ddlWatch) Follow(d schema.DDL) ([]schema.Change, error) {
	if w.found == nil && w.counts(d) {
		w.found = &d
	}
	return nil, nil
}

// Adopt is never called: nothing is captured.
func (w *ddlWatch) Adopt(schema.Transaction, schema.ID) []schema.Change { return nil }

// Resolve is never called: nothing is captured.
func (w *ddlWatch) Resolve(*schema.TableMap) (*schema.Table, error) { return nil, io.ErrUnexpectedEOF }

// Table knows no table.
func (w *ddlWatch) Table(schema.ID) *schema.Table { return nil }
