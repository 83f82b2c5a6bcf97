package daemon

import (
	"runtime/debug"
	"sync"
)

// bulkGCPercent is the GOGC value used while thousands of tables are stored or loaded. Their
// temporary encodings would otherwise double the memory of the process for a second's work.
const bulkGCPercent = 50

// gcTuner lowers GOGC while at least one caller needs it. Its methods may be called
// concurrently.
type gcTuner struct {
	mu           sync.Mutex
	users        int
	savedPercent int // the GOGC value to restore
}

// lowerPercent lowers GOGC until end is called.
func (t *gcTuner) lowerPercent() (end func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.users++; t.users == 1 {
		if t.savedPercent = debug.SetGCPercent(bulkGCPercent); t.savedPercent < bulkGCPercent { // already lower, or off with a memory limit
			debug.SetGCPercent(t.savedPercent)
		}
	}
	return sync.OnceFunc(t.restorePercent)
}

func (t *gcTuner) restorePercent() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.users--; t.users == 0 {
		debug.SetGCPercent(t.savedPercent)
	}
}
