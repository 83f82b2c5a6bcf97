package daemon

import (
	"runtime"
	"runtime/debug"
	"testing"

	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
	"cdcd/schema"
)

// percent is what the collector goes by.
func percent() int {
	p := debug.SetGCPercent(100)
	debug.SetGCPercent(p)
	return p
}

func TestGCTuner(t *testing.T) {
	f := func(before, during int) {
		t.Helper()
		defer debug.SetGCPercent(debug.SetGCPercent(before))
		var th gcTuner
		first, second := th.lowerPercent(), th.lowerPercent()
		first()
		first() // counts once
		if got := percent(); got != during {
			t.Errorf("GOGC=%d: %d while it is asked for, want %d", before, got, during)
		}
		second()
		if percent() != before {
			t.Errorf("GOGC=%d: %d afterwards", before, percent())
		}
	}
	f(100, bulkGCPercent)
	f(20, 20)
	f(-1, -1)
}

func TestTableCache_LowersGOGCWhileManyTablesAreUsed(t *testing.T) {
	var cache tableCache
	isRestored := func() bool {
		runtime.GC()
		cache.gc.mu.Lock()
		defer cache.gc.mu.Unlock()
		return !cache.gc.lowered
	}
	for range 2 { // a resumed connector loads the same definitions
		var tables []*schema.Table
		for i := range manyTables {
			tables = append(tables, cache.put(offsets.Hash{byte(i), byte(i >> 8)}, &schema.Table{}))
		}
		if isRestored() {
			t.Error("GOGC is not lowered")
		}
		runtime.KeepAlive(tables)
		if !wait.Within(wait.Timeout, isRestored) {
			t.Error("GOGC stays low without tables")
		}
	}
}
