package confirm

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/problem/stall"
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
// SHOW CREATE TABLE agrees. It runs until ctx ends, and needs its own Checker and Tracker.
//
// Before MySQL 8.0, the check reads rows. It then runs only once, and only with a snapshot.
func (c *Checker) WatchLabels(ctx context.Context, q *LabelQueue, release source.Release, report func(id schema.ID, columns []string)) {
	done, fromRows := map[schema.ID]*schema.Table{}, !release.AtLeast(8, 0, 0)
	task := stall.New(ctx, stall.LabelCheck, "")
	for delay := time.Second; retry.Sleep(ctx, delay) == nil; delay = min(2*delay, time.Minute) {
		var due []queuedTable
		for id := range q.tables.Range {
			queued, _ := q.tables.LoadAndDelete(id)
			if t, ok := queued.(queuedTable); ok && done[t.ID] != t.Table && t.MayHideLabels(c.Tracker.Flavor()) && (!fromRows || t.since.IsZero()) {
				due = append(due, t)
			}
		}
		task.Wait(source.ErrNoResponse)
		unchecked, err := c.compareLabels(ctx, due, fromRows, func(t *schema.Table, columns []string) {
			task.Advance(source.ErrNoResponse)
			if columns != nil || fromRows {
				done[t.ID] = t
			}
			if columns != nil {
				report(t.ID, columns)
			}
		})
		task.Report(err)
		if err != nil {
			delay = min(delay, 10*time.Second) // a single failure must not last until it is a stall
		}
		for _, t := range unchecked {
			q.tables.LoadOrStore(t.ID, t)
		}
	}
}

// compareLabels calls result with the differing columns of each table. It returns the tables that a
// temporary error has left unchecked, and that error.
func (c *Checker) compareLabels(ctx context.Context, tables []queuedTable, fromRows bool, result func(*schema.Table, []string)) (unchecked []queuedTable, _ error) {
	if len(tables) == 0 {
		return nil, nil
	}
	srv, err := source.Dial(ctx, c.Source)
	if err != nil {
		return tables, err
	}
	defer func() { _ = srv.Quit() }()
	for i, t := range tables {
		columns, err := t.FindOtherLabels(ctx, srv, c.Tracker.Flavor(), fromRows)
		outdated := false // a later statement queues the table again
		if columns != nil && !t.since.IsZero() {
			c.unread = unreadDDL{} // the tables are not in binlog order
			_, err = c.hasUnread(ctx, srv, t.since, t.group, func(s statement) bool {
				outdated = s.complete && s.changes(t.ID) && !schema.MayBeSkipped(s.DDL, c.Tracker.Flavor())
				return outdated
			})
		}
		switch {
		case ctx.Err() != nil, c.dropPermanent(err) != nil:
			return tables[i:], err
		case outdated, source.IsNoSuchTable(err):
		case err != nil: // unread DDL may have dropped the column
			c.Logger.Info("cannot compare the ENUM and SET labels with the server", zap.Stringer("table", t.ID), zap.Error(err))
		default:
			result(t.Table, columns)
		}
	}
	return nil, nil
}
