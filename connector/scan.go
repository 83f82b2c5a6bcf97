package connector

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/internal/confirm"
	"cdcd/event"
	"cdcd/internal/contract/publish"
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

func (s *session) newChecker(b *startPoint) *confirm.Checker {
	return &confirm.Checker{
		Source: s.cfg.Source(), Binlog: s.binlogConfig(b), Tracker: b.tracker, Encoder: s.encoder, Logger: s.deps.Logger,
		NewTracker: func() *schema.Tracker { return newTracker(s.info) }, IsSameServer: b.isSameServer, IsPermanent: isDefinitionUnavailable,
	}
}

// correctLabels replaces the ENUM and SET labels that the schema history stores with "?".
func (s *session) correctLabels(ctx context.Context, b *startPoint) error {
	checker := s.newChecker(b)
	added, corrected, err := checker.StoredLabels(ctx, s.srv, b.state.Position)
	if err != nil {
		return err
	}
	for i := 0; b.snapshot != nil && i < len(b.snapshot.tables); i++ {
		t := &b.snapshot.tables[i]
		if t.Table, err = checker.CurrentLabels(ctx, s.srv, t.Table); err != nil {
			return err
		}
	}
	if len(added) == 0 {
		return nil
	}
	for _, id := range corrected {
		if !b.initial {
			s.warnCorrectedLabels(id)
		}
	}
	b.state.Schema, b.reconfigured = b.tracker.Version(), true
	return s.storeTables(ctx, added)
}

func (c *Connector) warnCorrectedLabels(id schema.ID) {
	c.deps.Logger.Warn("corrected the ENUM or SET labels of a table; earlier records have ? for each four-byte character",
		zap.Stringer("table", id), zap.String("fix", "run cdcd verify "+c.cfg.Name+" --repair"))
}

// checkedTracker adds the methods with which package binlog checks a statement on the server.
type checkedTracker struct {
	*warningTracker
	checker *confirm.Checker
	ctx     context.Context //nolint:containedctx // the reader applies a statement without a context
	keys    *publish.KeyWatch
}

// withServerChecks extends the tracker of [session.withDDLWarnings] in cfg, if there is one.
func (s *session) withServerChecks(ctx context.Context, cfg binlog.Config) binlog.Config {
	if tracker, ok := cfg.Tables.(*warningTracker); ok {
		cfg.Tables = &checkedTracker{tracker, s.newChecker(s.at), ctx, publish.NewKeyWatch(&s.cfg, s.encoder, s.deps.Logger)}
	}
	return cfg
}

// WatchesExcluded reports whether InspectExcluded needs the changes of a table.
func (t *checkedTracker) WatchesExcluded(table *schema.Table) bool {
	return t.c.inbox.IsReading(table.ID) && t.keys.Watches(table)
}

// InspectExcluded receives the changes of excluded GTID sources.
func (t *checkedTracker) InspectExcluded(r *event.Rows) { t.keys.CheckExcluded(r) }

// CheckRename calls [confirm.Checker.Rename].
func (t *checkedTracker) CheckRename(d *schema.DDL, before event.Position) (bool, error) {
	return t.checker.Rename(t.ctx, d, before)
}

// CheckSkippedDML calls [confirm.Checker.SkippedDML].
func (t *checkedTracker) CheckSkippedDML(id schema.ID, before event.Position) error {
	return t.checker.SkippedDML(t.ctx, id, before)
}

// errTableQuery ends a session after a temporary failure. The next session applies the DDL again.
var errTableQuery = errors.New("cannot query the definition of a changed table")

// CheckChanges calls [confirm.Checker.ChangedLabels] and [confirm.Checker.ChangedTables]. An error restarts
// the session. It does not wrap its cause, for which the reader would reconnect and apply the statement twice.
func (t *checkedTracker) CheckChanges(d schema.DDL, before event.Position, changes []schema.Change) error {
	if err := t.checker.ChangedLabels(t.ctx, d, before, changes); err != nil {
		return fmt.Errorf("%w: %s", errTableQuery, err.Error())
	}
	if err := t.checker.ChangedTables(t.ctx, d, before, changes); err != nil {
		return fmt.Errorf("%w: %s", errTableQuery, err.Error())
	}
	t.queueLabelChecks(changes, before, d.Group)
	return nil
}
