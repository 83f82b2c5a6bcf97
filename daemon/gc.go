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
}

// lowerPercent lowers GOGC until the returned function is called.
func (t *gcTuner) lowerPercent() (end func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.users++; t.users == 1 {
		if t.savedPercent = debug.SetGCPercent(bulkGCPercent); t.savedPercent < bulkGCPercent { // GOGC was already lower or off, so keep it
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
