package snapshot

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"sync/atomic"

	"cdcd/internal/base/panics"
	"cdcd/retry"
	"cdcd/schema"
)

// lockTable takes a table's metadata lock, and returns the result of SHOW CREATE TABLE.
func (w *worker) lockTable(ctx context.Context, t *table) (rows [][]sql.NullString, err error) {
	name := schema.Backquoted(t.Table.Table.ID)
	err = w.reader.awaitLocks(ctx, []*table{t}, func(ctx context.Context, _ *atomic.Bool) (err error) {
		rows, err = w.session.Query(ctx, "SAVEPOINT cdcd;SELECT 1 FROM "+name+" LIMIT 0;"+schema.ShowCreate+name)
		return err
	})
	return rows, err
}

// awaitLocks runs a query that takes the metadata locks of some tables. On MariaDB, it can wait behind DDL
// that waits for another worker's view. The server does not detect that deadlock, so a long wait returns
// ErrOld. A query that also reads rows sets received for each.
func (r *Reader) awaitLocks(ctx context.Context, tables []*table, query func(ctx context.Context, received *atomic.Bool) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	var received atomic.Bool
	if r.cfg.Renew > 0 && len(r.cfg.Sessions) > 1 {
		r.wg.Go(func() {
			defer panics.Recover(ctx, nil)
			for retry.Sleep(ctx, r.cfg.Renew) == nil {
				if !received.Swap(false) && r.shouldEndWait(tables) {
					cancel(ErrOld)
				}
			}
		})
	}
	err := query(ctx, &received)
	if errors.Is(context.Cause(ctx), ErrOld) {
		return ErrOld
	}
	for _, t := range tables {
		t.locked.Store(true)
	}
	return err
}

// shouldEndWait reports whether a long wait for some tables ends the view. It does if the view has locked one.
//
// Otherwise only a statement with several tables can wait for the view, and another session's lock is the
// likelier cause. The wait then continues while a new view would interrupt and restart a table.
func (r *Reader) shouldEndWait(tables []*table) bool {
	return slices.ContainsFunc(tables, func(t *table) bool { return t.locked.Load() }) || !r.throttling.readsRestartable.Load()
}
