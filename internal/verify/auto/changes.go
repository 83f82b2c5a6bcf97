package auto

import (
	"sync"
	"sync/atomic"
	"time"

	"cdcd/schema"
)

// changeWatch notes when the tables with a running or waiting repair last changed. The zero value watches none.
type changeWatch struct {
	active atomic.Bool // keeps the lock out of the stream's path

	mu   sync.Mutex
	last map[schema.ID]time.Time // zero until the first change
}

// NoteRows records that the connector has published changes of a table.
func (s *Scheduler) NoteRows(id schema.ID) {
	w := &s.tables
	if !w.active.Load() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, watched := w.last[id]; watched {
		w.last[id] = time.Now()
	}
}

// watch starts to watch a table, and returns the time of its last change. If the table was not watched,
// that time is unwatched.
func (w *changeWatch) watch(id schema.ID, unwatched time.Time) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, watched := w.last[id]; !watched {
		if w.last == nil {
			w.last = map[schema.ID]time.Time{}
		}
		w.last[id] = unwatched
		w.active.Store(true)
	}
	return w.last[id]
}

// retain stops watching the other tables.
func (w *changeWatch) retain(keep map[schema.ID]bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id := range w.last {
		if !keep[id] {
			delete(w.last, id)
		}
	}
	w.active.Store(len(w.last) > 0)
}
