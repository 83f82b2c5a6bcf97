package snapshot

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/event"
	"cdcd/internal/base/throttle"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
)

// meteredSession counts the rows and bytes that the server sends.
type meteredSession struct {
	served
	rows, bytes atomic.Int64
	stalled     atomic.Bool // a query waited for the client while it held a metadata lock
}

func (s *meteredSession) Stream(ctx context.Context, query string, row func([]byte) error) error {
	start := time.Now()
	defer func() { s.stalled.CompareAndSwap(false, virtual.Since(start) > 0) }()
	return s.served.Stream(ctx, query, func(packet []byte) error {
		s.rows.Add(1)
		s.bytes.Add(int64(len(packet)))
		return row(packet)
	})
}

func (*meteredSession) StreamAll(context.Context, string, func([]byte) error, func(int)) error {
	return errors.New("a throttled snapshot must not prefetch")
}

// throttledRun describes a completed snapshot.
type throttledRun struct {
	views              int
	took               time.Duration
	longestGap         time.Duration // between two commits
	longestTransaction time.Duration // from a row to its commit
}

// runThrottled reads all tables of s, and renews the view as a connector does.
func runThrottled(t *testing.T, s *meteredSession, workers int, cfg Config) (run throttledRun) {
	t.Helper()
	cfg.Sessions = slices.Repeat([]Session{s}, workers)
	cfg.Same = func(*schema.Table, string) (bool, error) { return true, nil }
	progress, start := beginning(slices.Sorted(maps.Keys(s.served))...), time.Now()
	for err := ErrOld; !errors.Is(err, io.EOF); run.views++ {
		if !errors.Is(err, ErrOld) || run.views == 100 {
			t.Fatalf("view %d: %v", run.views, err)
		}
		cfg.Progress, cfg.Tables = progress.WithView(event.View{}, nil), nil
		for _, p := range progress.Tables {
			if !p.IsComplete() {
				cfg.Tables = append(cfg.Tables, Table{Table: of(p.ID.Name)})
			}
		}
		progress, err = run.readView(t.Context(), cfg)
	}
	want := 0
	for _, rows := range s.served {
		want += rows
	}
	if progress.Rows != int64(want) {
		t.Errorf("committed %d rows, want %d", progress.Rows, want)
	}
	run.took = virtual.Since(start)
	return run
}

func (run *throttledRun) readView(ctx context.Context, cfg Config) (*event.Progress, error) {
	r, err := Open(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	progress, committed, opened := cfg.Progress, time.Now(), time.Time{}
	for {
		item, err := r.Next(ctx)
		if err != nil {
			return progress, err
		}
		if opened.IsZero() {
			opened = time.Now()
		}
		if c, ok := item.(event.Commit); ok {
			run.longestGap, run.longestTransaction = max(run.longestGap, virtual.Since(committed)), max(run.longestTransaction, virtual.Since(opened))
			progress, committed, opened = c.Snapshot, time.Now(), time.Time{}
			r.Durable(progress)
		}
	}
}

func TestThrottle_ServerRate(t *testing.T) {
	for _, limits := range []throttle.Limits{{Rows: 1}, {Rows: 70}, {Bytes: 200}, {Rows: 1000, Bytes: 100}, {Rows: 20, Bytes: 1 << 50}} {
		for _, tables := range []served{{"a": 900, "b": 0, "c": 3, "d": 900, "e": 900}, {"a": 900, "k": 900}} {
			for _, workers := range []int{1, 3} {
				synctest.Test(t, func(t *testing.T) { checkServerRate(t, limits, tables, workers) })
			}
		}
	}
}

func checkServerRate(t *testing.T, limits throttle.Limits, tables served, workers int) {
	t.Helper()
	s := &meteredSession{served: tables}
	cost := func() (d time.Duration) {
		if limits.Rows > 0 {
			d = time.Duration(s.rows.Load() * int64(time.Second) / limits.Rows)
		}
		if limits.Bytes > 0 {
			d = max(d, time.Duration(s.bytes.Load()*int64(time.Second)/limits.Bytes))
		}
		return d
	}
	time.AfterFunc(10*time.Second, func() {
		if got := cost(); got > 12*time.Second {
			t.Errorf("%+v, %d workers: read the budget of %v in 10s", limits, workers, got)
		}
	})
	run := runThrottled(t, s, workers, Config{Throttle: throttle.New(limits), Transactional: true, Repeats: true})
	if (run.took-cost()).Abs() > 2*time.Second || run.longestGap > 4*time.Second || s.stalled.Load() != (tables["k"] > 0) {
		t.Errorf("%+v, %d workers: got %+v, stalled %t; want %v", limits, workers, run, s.stalled.Load(), cost())
	}
}

func TestThrottle_ViewRenewal(t *testing.T) {
	for name, tc := range map[string]struct {
		tables                 served
		transactional, renewed bool
	}{
		"each row outlasts a view":      {served{"a": 20}, true, true},
		"a keyless table would restart": {served{"k": 40, "z": 20}, true, false},
		"a keyed table would restart":   {served{"a": 20}, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			cfg := Config{Throttle: throttle.New(throttle.Limits{Bytes: 1}), Renew: time.Second, Transactional: tc.transactional, Repeats: true}
			if run := runThrottled(t, &meteredSession{served: tc.tables}, 2, cfg); (run.views > 1) != tc.renewed {
				t.Errorf("%s: used %d views", name, run.views)
			}
		})
	}
}

// A keyless table's transaction must not stay open while the next table waits for its debt.
func TestThrottle_KeylessTransactionStaysShort(t *testing.T) {
	for workers := 1; workers <= 3; workers++ {
		synctest.Test(t, func(t *testing.T) {
			s := &meteredSession{served: served{"k": 30_000, "y": 0, "z": 1000}}
			run := runThrottled(t, s, workers, Config{Throttle: throttle.New(throttle.Limits{Rows: 100}), Transactional: true})
			if run.longestTransaction > 2*time.Second || run.took < 300*time.Second {
				t.Errorf("%d workers: %+v", workers, run)
			}
		})
	}
}
