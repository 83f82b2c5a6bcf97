package incremental

import (
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/base/throttle"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
)

func TestThrottle_DelaysOnlyChunks(t *testing.T) {
	// The table has 40 rows and 190 bytes. The last chunk's cost causes no wait.
	for limits, want := range map[throttle.Limits]time.Duration{{Rows: 2}: 19 * time.Second, {Bytes: 1}: 185 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			w, start := newWorld(1, 40), time.Now()
			state := event.State{Position: w.position(0), Signals: &event.Signals{Tables: []*event.Incremental{{ID: w.table.ID}}}}
			e := newStream(t.Context(), &worldSource{world: w, busy: func() bool { return true }}, options{
				Signals: func(schema.ID) bool { return false }, Capture: func(schema.ID) bool { return true },
				Current: func(schema.ID) *schema.Table { return w.table }, Rows: 7, Threads: 1, Throttle: throttle.New(limits),
			}, NewInbox(), &worldReader{w}, state, zap.NewNop())
			defer e.Close()
			for len(e.signals.Tables) > 0 {
				w.mu.Lock()
				pending, before := w.sent < len(w.log), time.Now()
				w.mu.Unlock()
				if _, err := e.Next(t.Context()); err != nil {
					t.Fatal(err)
				}
				if waited := virtual.Since(before); pending && waited > 0 {
					t.Fatalf("%+v: a change waited for %v", limits, waited)
				}
			}
			if took := virtual.Since(start); took != want {
				t.Errorf("%+v: took %v, want %v", limits, took, want)
			}
		})
	}
}
