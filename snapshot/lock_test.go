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

// blockedGroupSession never answers a prefetch.
type blockedGroupSession struct{ served }

func (blockedGroupSession) StreamAll(ctx context.Context, _ string, _ func([]byte) error, _ func(int)) error {
	<-ctx.Done()
	return ctx.Err()
}

func TestPrefetch_LockWaitEndsView(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := blockedGroupSession{served{"a": 1, "b": 1}}
		ctx, cancel := context.WithTimeout(t.Context(), 90*time.Second)
		defer cancel()
		_, err := new(throttledRun).readView(ctx, Config{
			Progress: beginning("a", "b").WithView(event.View{}, nil), Tables: []Table{{Table: of("a")}, {Table: of("b")}},
			Sessions: []Session{s, s}, Renew: time.Minute,
			// The other worker may plan a table before the failed prefetch cancels it.
			Same: func(*schema.Table, string) (bool, error) { return true, nil },
		})
		if !errors.Is(err, ErrOld) {
			t.Errorf("got %v, want %v", err, ErrOld)
		}
	})
}

// No later view has a row for a change topic, so this one must mark the last.
func TestLockTable_KeepsLastMarker(t *testing.T) {
	for want, outputs := range map[event.Snapshot]*Outputs{event.LastRow: {{Name: "contract", Writes: func(event.Op, []event.Value, []event.Value) bool { return true }}}, event.LastOfTable: nil} {
		synctest.Test(t, func(t *testing.T) {
			s := &blockedSession{served: served{"a": 1, "b": 5000, "c": 0, "z": 1}}
			r, err := Open(t.Context(), Config{
				Progress: beginning("a", "b", "c", "z").WithView(event.View{}, nil),
				Tables:   []Table{{Table: of("a")}, {Table: of("b")}, {Table: of("c")}, {Table: of("z"), Outputs: outputs}},
				Sessions: []Session{s, s}, Renew: time.Minute, Same: func(*schema.Table, string) (bool, error) { return true, nil },
			})
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			var last event.Snapshot
			for err == nil {
				var item event.Item
				item, err = r.Next(t.Context())
				switch item := item.(type) {
				case *event.Rows:
					last = item.Meta.Snapshot
				case event.Commit:
					r.Durable(item.Snapshot)
				}
			}
			if !errors.Is(err, ErrOld) || last != want {
				t.Errorf("got %v after the marker %v, want %v", err, last, want)
			}
		})
	}
}
