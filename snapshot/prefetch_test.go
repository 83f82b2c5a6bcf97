package snapshot

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
)

// slowSession returns rows that exceed the prefetch buffer, and delays its responses.
type slowSession struct {
	served
	prefetchTime, queryTime time.Duration
}

func (s slowSession) Stream(ctx context.Context, query string, row func([]byte) error) error {
	virtual.Sleep(s.queryTime)
	return s.served.Stream(ctx, query, row)
}

func (s slowSession) StreamAll(_ context.Context, statements string, row func([]byte) error, end func(int)) error {
	results := [][]byte{packet("1")}
	for range strings.Count(statements, rollbackToSavepoint) {
		results = append(results, make([]byte, groupRowBytes+1), packet("t", "CREATE"))
	}
	for _, result := range results {
		virtual.Sleep(s.prefetchTime / time.Duration(len(results)))
		if err := row(result); err != nil {
			return err
		}
		end(0)
	}
	return nil
}

func TestPrefetch_DiscardedRowsDoNotExpireView(t *testing.T) {
	check := func(workers int, queryTime time.Duration, want error) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			cfg := Config{
				Progress: beginning("a", "b").WithView(event.View{}, nil), Tables: []Table{{Table: of("a")}, {Table: of("b")}},
				Renew: time.Minute, Same: func(*schema.Table, string) (bool, error) { return true, nil },
			}
			for range workers {
				cfg.Sessions = append(cfg.Sessions, slowSession{served{"a": 1, "b": 1}, 2 * time.Minute, queryTime})
			}
			r, err := Open(t.Context(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			defer r.Close()
			for err == nil {
				_, err = r.Next(t.Context())
			}
			if !errors.Is(err, want) {
				t.Errorf("%d workers, %v per query: got %v, want %v", workers, queryTime, err, want)
			}
		})
	}
	check(1, time.Second, io.EOF)
	check(3, time.Second, io.EOF)
	check(1, time.Minute+time.Second, ErrOld)
}

// Without Kafka transactions, a new view restarts the table, so a table that outlasts a view must
// keep it.
func TestViewRenewal_SlowTable(t *testing.T) {
	for transactional, want := range map[bool]error{false: io.EOF, true: ErrOld} {
		synctest.Test(t, func(t *testing.T) {
			_, err := new(throttledRun).readView(t.Context(), Config{
				Progress: beginning("a").WithView(event.View{}, nil), Tables: []Table{{Table: of("a")}}, Rows: 10,
				Sessions: []Session{slowSession{served: served{"a": 1000}, queryTime: time.Second}},
				Renew:    time.Minute, Same: func(*schema.Table, string) (bool, error) { return true, nil }, Transactional: transactional,
			})
			if !errors.Is(err, want) {
				t.Errorf("transactional %t: got %v, want %v", transactional, err, want)
			}
		})
	}
}
