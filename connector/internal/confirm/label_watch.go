package confirm

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/source"
)

// LabelQueue holds the tables that [Checker.WatchLabels] checks next. The zero value is ready to use, and
// safe for concurrent use.
type LabelQueue struct {
	tables sync.Map // a queuedTable for each schema.ID
}

type queuedTable struct {
	*schema.Table
	since event.Position
	group string
}

// Add queues a definition that is valid after a position and the transaction group, which may be "".
// The position is zero if the definition has just been compared with SHOW CREATE TABLE.
func (q *LabelQueue) Add(t *schema.Table, since event.Position, group string) {
	q.tables.Store(t.ID, queuedTable{t, since, group})
}

// Wrap extends a snapshot's check of a definition, which cannot see all labels, so that it queues the table.
func (q *LabelQueue) Wrap(same func(*schema.Table, string) (bool, error)) func(*schema.Table, string) (bool, error) {
	return func(t *schema.Table, create string) (bool, error) {
		ok, err := same(t, create)
		if ok {
			q.Add(t, event.Position{}, "")
		}
		return ok, err
	}
}

// WatchLabels reports the ENUM and SET columns of queued tables whose labels differ on the server although
// SHOW CREATE TABLE agrees. It runs until ctx ends, and does not use c.Tracker.
func (c *Checker) WatchLabels(ctx context.Context, q *LabelQueue, report func(id schema.ID, columns []string)) {
	reported := map[schema.ID]*schema.Table{}
	for delay := time.Second; retry.Sleep(ctx, delay) == nil; delay = min(2*delay, time.Minute) {
		var due []queuedTable
		for id := range q.tables.Range {
			queued, _ := q.tables.LoadAndDelete(id)
			if t, ok := queued.(queuedTable); ok && reported[t.ID] != t.Table && t.MayHideLabels(c.Binlog.Flavor.Dialect()) {
				due = append(due, t)
			}
		}
		unchecked := c.compareLabels(ctx, due, func(t *schema.Table, columns []string) {
			reported[t.ID] = t
			report(t.ID, columns)
		})
		for _, t := range unchecked {
			q.tables.LoadOrStore(t.ID, t)
		}
	}
}

// compareLabels returns the tables that a temporary error has left unchecked.
func (c *Checker) compareLabels(ctx context.Context, tables []queuedTable, report func(*schema.Table, []string)) (unchecked []queuedTable) {
	if len(tables) == 0 {
		return nil
	}
	srv, err := source.Dial(ctx, c.Source)
	if err != nil {
		return tables
	}
	defer func() { _ = srv.Quit() }()
	var info source.ServerInfo
	if source.InspectVariables(ctx, srv, &info) != nil {
		return tables
	}
	for i, t := range tables {
		columns, err := t.FindOtherLabels(ctx, srv, info.Flavor.Dialect(), !info.Release.AtLeast(8, 0, 0))
		var later map[schema.ID]*schema.DDL // such a statement queues the table again
		if ids := []schema.ID{t.ID}; err == nil && columns != nil && !t.since.IsZero() {
			later, _, err = c.findLaterDDL(ctx, srv, t.since, t.group, ids, ids)
		}
		switch {
		case ctx.Err() != nil, c.dropPermanent(err) != nil:
			return tables[i:]
		case source.IsNoSuchTable(err):
		case err != nil: // unread DDL may have dropped the column
			c.Logger.Info("cannot compare the ENUM and SET labels with the server", zap.Stringer("table", t.ID), zap.Error(err))
		case columns != nil && (later[t.ID] == nil || !c.isKind(*later[t.ID], "ALTER TABLE", "RENAME TABLE", "DROP", "CREATE INDEX")):
			report(t.Table, columns)
		}
	}
	return nil
}
