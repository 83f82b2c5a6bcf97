package cascade

import (
	"cmp"
	"sync/atomic"

	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// Link describes a table that has or is the parent of a cascading key which leads to a captured table.
type Link struct {
	Table    *schema.Table // nil unless its definition and all its keys are known
	Keys     []schema.ForeignKey
	Captured bool
	Revision uint64 // changes with each DDL statement for the table
}

// revisions notifies the user of Links.
type revisions struct {
	revision atomic.Uint64
	changed  chan struct{}
	tables   map[schema.ID]uint64 // see Link.Revision
}

func (r *revisions) revise() uint64 {
	select {
	case r.changed <- struct{}{}:
	default:
	}
	return r.revision.Add(1)
}

func (w *Watch) reviseTable(id schema.ID) {
	if w.keys[id] != nil || w.graph[id] != nil {
		w.tables[id] = w.revise()
	} else {
		delete(w.tables, id)
	}
}

// Redefine reports that the tracker has added or replaced the definition of a table without a statement.
func (w *Watch) Redefine(id schema.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.reviseTable(id)
	if !w.isCaptured(id) || w.needed[id] {
		return
	}
	w.need(id)
	if w.pending[id] && !w.cfg.Logged { // as at a start, unread DDL may have changed its keys
		w.provisional, w.sawChange = true, false
		note.CascadeHorizon.Delete(w.cfg.Marks)
	}
}

// Revision returns a number that grows whenever the result of Links may change.
func (w *Watch) Revision() uint64 { return w.revision.Load() }

// Changed receives a value when Revision grows. It may be concurrent with the other methods.
func (w *Watch) Changed() <-chan struct{} { return w.changed }

// HasUnloggedCascades reports whether a captured table has a key that may change it without row events.
// It may be concurrent with the other methods.
func (w *Watch) HasUnloggedCascades() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id := range w.keys {
		if !w.cfg.Logged && w.needed[id] && w.isCaptured(id) {
			return true
		}
	}
	return false
}

// Links returns the tables that cascades connect at the stream's position.
func (w *Watch) Links() map[schema.ID]Link {
	w.mu.Lock()
	defer w.mu.Unlock()
	links := map[schema.ID]Link{}
	add := func(id schema.ID) {
		link := Link{Keys: w.keys[id], Captured: w.isCaptured(id), Revision: w.tables[id]}
		if _, surplus := w.surplus[id]; !surplus && !w.pending[id] && !w.unreadable[id] {
			link.Table = cmp.Or(w.cfg.Tracker.Table(id), w.definitions[id])
		}
		links[id] = link
	}
	for id, keys := range w.keys {
		if w.cfg.Logged || !w.needed[id] {
			continue
		}
		add(id)
		for _, k := range keys {
			add(k.Parent)
		}
	}
	return links
}
