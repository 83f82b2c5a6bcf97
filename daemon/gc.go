package daemon

import (
	"runtime/debug"
	"sync"
)

// bulkGCPercent is the GOGC value used while thousands of table definitions are stored, loaded or
// in use. With the default value, garbage would double the memory of the process.
const bulkGCPercent = 40

// gcTuner lowers GOGC while at least one caller needs it. Its methods may be called
// concurrently.
type gcTuner struct {
	mu           sync.Mutex
	users        int
	savedPercent int // the GOGC value to restore
	tables       int // the estimated number of definitions in use
	lowered      bool
}

// lowerPercent lowers GOGC until the returned function is called.
func (t *gcTuner) lowerPercent() (end func()) {
	t.add(&t.users, 1)
	return sync.OnceFunc(func() { t.add(&t.users, -1) })
}

// manyTables is the number of definitions from which GOGC stays low. They and their encoders then fill
// most of the heap, and streaming causes few collections, because a row allocates nothing.
const manyTables = 4096

// countTables adds n, which may be negative, to the number of definitions in use.
func (t *gcTuner) countTables(n int) { t.add(&t.tables, n) }

func (t *gcTuner) add(counter *int, n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	*counter += n
	needed := t.users > 0 || t.tables >= manyTables
	if needed == t.lowered {
		return
	}
	t.lowered = needed
	if needed {
		t.savedPercent = debug.SetGCPercent(bulkGCPercent)
	}
	if !needed || t.savedPercent < bulkGCPercent { // a lower value, or off, is kept
		debug.SetGCPercent(t.savedPercent)
	}
}
