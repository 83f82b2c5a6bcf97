package snapshot

import (
	"context"
	"database/sql"
	"errors"

	"cdcd/internal/base/panics"
	"cdcd/retry"
	"cdcd/schema"
)

// lockTable takes a table's metadata lock, and returns the result of SHOW CREATE TABLE. On MariaDB, it can
// wait behind DDL that waits for another worker's view. The server does not detect that deadlock, so
// a long wait returns ErrOld.
func (w *worker) lockTable(ctx context.Context, t *table) ([][]sql.NullString, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if r := w.reader; r.cfg.Renew > 0 && len(r.cfg.Sessions) > 1 {
		r.wg.Go(func() {
			defer panics.Recover(ctx, nil)
			r.limitLockWait(ctx, t, cancel)
		})
	}
	name := schema.Backquoted(t.Table.Table.ID)
	rows, err := w.session.Query(ctx, "SAVEPOINT cdcd;SELECT 1 FROM "+name+" LIMIT 0;"+schema.ShowCreate+name)
	if errors.Is(context.Cause(ctx), ErrOld) {
		return nil, ErrOld
	}
	t.locked.Store(true)
	return rows, err
}

// limitLockWait cancels a wait for t after the view's maximum age, if the view holds a lock on t.
//
// Otherwise only a statement with several tables can wait for the view, and another session's lock is the
// likelier cause. The wait then continues while a new view would interrupt and restart a table.
func (r *Reader) limitLockWait(ctx context.Context, t *table, cancel context.CancelCauseFunc) {
	for retry.Sleep(ctx, r.cfg.Renew) == nil {
		if t.locked.Load() || !r.throttling.readsRestartable.Load() {
			cancel(ErrOld)
		}
	}
}
