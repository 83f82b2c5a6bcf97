package snapshot

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
)

// blockedSession returns 200 rows per second, and grants only some locks on table z.
type blockedSession struct {
	served
	grants atomic.Int32
}

func (s *blockedSession) Query(ctx context.Context, query string) ([][]sql.NullString, error) {
	if strings.Contains(query, "`z` LIMIT 0") && s.grants.Add(-1) < 0 {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return s.served.Query(ctx, query)
}

func (s *blockedSession) Stream(ctx context.Context, query string, row func([]byte) error) error {
	return s.served.Stream(ctx, query, func(packet []byte) error {
		virtual.Sleep(5 * time.Millisecond)
		return errors.Join(ctx.Err(), row(packet))
	})
}

func TestLockTable_EndsView(t *testing.T) {
	const rows = 40_000 // more than three minutes
	for name, c := range map[string]struct {
		table         string // read while a worker waits for z
		transactional bool
		grants        int32
		completes     bool
	}{
		"keyless table":             {"k", true, 0, true},
		"table without transaction": {"a", false, 0, true},
		"resumable table":           {"a", true, 0, false},
		"the view holds the lock":   {"k", true, 1, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &blockedSession{served: served{c.table: rows, "z": 1}}
			s.grants.Store(c.grants)
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
			defer cancel()
			progress, err := new(throttledRun).readView(ctx, Config{
				Progress: beginning(c.table, "z").WithView(event.View{}, nil), Tables: []Table{{Table: of(c.table)}, {Table: of("z")}},
				Sessions: []Session{s, s}, Renew: time.Minute, Transactional: c.transactional,
				Same: func(*schema.Table, string) (bool, error) { return true, nil },
			})
			if !errors.Is(err, ErrOld) || (progress.Rows == rows) != c.completes {
				t.Errorf("%s: got %v after %d of %d rows", name, err, progress.Rows, rows)
			}
		})
	}
}
