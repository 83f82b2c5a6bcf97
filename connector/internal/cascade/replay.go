package cascade

import (
	"slices"
	"strings"

	"cdcd/connector/internal/confirm"
	"cdcd/event"
	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// replay detects keys that neither the server nor the notes have, as after a rewind.
type replay struct {
	horizon     event.Position     // from here on, the notes and the stream show every key
	provisional bool               // the horizon moves with each read, until no table is pending
	newParents  map[schema.ID]bool // the uncaptured parents that DDL has added, until the stream passes their read
	sawChange   bool               // the session has passed a delete or update
}

// hasReached returns false for positions that it cannot compare.
func hasReached(p, target event.Position) bool {
	return p.File != "" && target.File != "" && p.Server == target.Server && !confirm.Precedes(p, target)
}

func (w *Watch) loadHorizon() {
	marks := w.cfg.Marks
	w.newParents = map[schema.ID]bool{}
	horizon, stored := note.CascadeHorizon.Lookup(marks)
	switch {
	case w.hasStoredBacklog(): // the notes lack the tables that were unread
		note.CascadeUnchecked.Set(marks, true)
		w.horizon, w.provisional = w.cfg.Server.Position, !w.cfg.Logged
	case !stored || !hasReached(w.cfg.Start, horizon):
		w.horizon, w.provisional = w.cfg.Server.Position, !w.cfg.Logged
	default:
		w.horizon = horizon
		note.CascadeUnchecked.Delete(marks)
	}
}

func (w *Watch) storeHorizon() {
	if w.cfg.Logged || len(w.newParents) > 0 { // the keys are not stored
		note.CascadeHorizon.Delete(w.cfg.Marks)
		return
	}
	h := w.horizon
	note.CascadeHorizon.Set(w.cfg.Marks, event.Position{Flavor: h.Flavor, Server: h.Server, File: h.File, Offset: h.Offset})
}

// noteChange records a delete or update. txn is nil for the rows that the archive omits.
func (w *Watch) noteChange(txn *event.Txn) {
	var at event.Position
	if txn != nil && txn.Foreign == "" {
		at = event.Position{Flavor: w.horizon.Flavor, Server: w.horizon.Server, File: txn.File, Offset: txn.Pos}
	}
	w.passNewParents(at)
	if w.sawChange {
		return
	}
	w.sawChange = true
	if w.provisional || !hasReached(at, w.horizon) {
		note.CascadeUnchecked.Set(w.cfg.Marks, true)
	}
	if len(w.pending) == 0 {
		w.storeHorizon()
	}
}

// checkReplayed handles a statement that drops a constraint or renames a parent. Before the horizon,
// the stream has checked the earlier rows against the keys that result from it.
func (w *Watch) checkReplayed(subject schema.ID, d schema.DDL, before event.Position) {
	_, dropped := schema.ForeignKeys(d, w.cfg.Tracker.Flavor())
	renames := w.cfg.Tracker.Renames(d)
	if hasReached(before, w.horizon) && !w.provisional {
		w.checkNewAncestors(subject, dropped, renames, before)
		if len(dropped) > 0 || (len(renames) > 0 && len(w.keys) > 0) {
			w.horizon = before
			w.storeHorizon()
		}
		return
	}
	if len(dropped) > 0 && !w.cfg.Logged {
		for id := range w.needed {
			if id.Database == subject.Database && confirm.IsShadowName(subject, id) { // the key applies until the swap
				w.markMissed(id, id)
			}
		}
	}
	if !note.CascadeUnchecked.Get(w.cfg.Marks) {
		return
	}
	if len(dropped) > 0 && !w.created[subject] {
		w.markMissed(subject, subject)
	}
	for _, r := range renames {
		if !confirm.IsShadowName(r.From, r.To) {
			w.markMissed(r.To)
		} else if len(renames) > 1 && w.mayLackKey(r.From) { // a swap in two statements has other marks
			w.markMissed(r.To, r.To)
		}
	}
}

// mayLackKey reports whether the copy of an online schema change may lack a key of its original.
// gh-ost refuses tables with foreign keys.
func (w *Watch) mayLackKey(id schema.ID) bool {
	shadow, seen := note.Shadow.Of(id).Lookup(w.cfg.Marks)
	switch {
	case strings.HasSuffix(id.Name, "_gho"):
		return false
	case w.created[id]:
		return shadow.Relaxes && !w.cfg.Logged
	}
	return shadow.Relaxes || !seen
}

// noteParent records that a statement adds a cascading key.
func (w *Watch) noteParent(child, parent schema.ID) {
	matters := w.needed[child] || w.isCaptured(child) || strings.HasPrefix(child.Name, "_") // a swap may capture it
	isOther := func(e *edge) bool { return e.child != child && w.needed[e.child] }
	if w.cfg.Logged || !matters || w.isCaptured(parent) || w.created[parent] || slices.ContainsFunc(w.graph[parent], isOther) {
		return
	}
	w.newParents[parent] = true
	w.need(parent) // the child may be a copy that is not needed before its swap
	note.CascadeUnchecked.Set(w.cfg.Marks, true)
	w.storeHorizon()
}

// passNewParents restores the horizon once the stream has passed the first read of the new parents.
func (w *Watch) passNewParents(p event.Position) {
	if len(w.newParents) > 0 && len(w.pending) == 0 && hasReached(p, w.readAt) {
		clear(w.newParents)
		w.horizon = p
		w.storeHorizon()
	}
}

// checkNewAncestors is like checkReplayed for the tables whose first read followed the horizon.
func (w *Watch) checkNewAncestors(subject schema.ID, dropped []string, renames []schema.Rename, before event.Position) {
	w.passNewParents(before)
	if len(w.newParents) == 0 {
		return
	}
	leadsToNew := func(id schema.ID) bool {
		return slices.ContainsFunc(w.graph.findReachable(id), func(id schema.ID) bool { return w.newParents[id] })
	}
	if len(dropped) > 0 && (w.newParents[subject] || leadsToNew(subject)) {
		w.markMissed(subject)
	}
	for _, r := range renames {
		if w.newParents[r.From] || (leadsToNew(r.To) && !confirm.IsShadowName(r.From, r.To)) {
			w.markMissed(r.From)
			w.markMissed(r.To)
		}
	}
}

// markMissed marks the descendants of a table, including those that are still unread, and more tables.
func (w *Watch) markMissed(id schema.ID, more ...schema.ID) {
	w.mark(w.newCascade(append(w.findDamagedBelow(id), more...), "changes may have cascaded through a foreign key that DDL changed before cdcd could read it"))
	if len(w.pending) > 0 && !w.dormant {
		w.setChanges(id, changes{Deleted: true, AnyColumn: true})
	}
}
