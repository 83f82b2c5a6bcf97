package cascade

import (
	"encoding/json"
	"slices"
	"strings"

	"cdcd/connector/internal/confirm"
	"cdcd/event"
	"cdcd/schema"
)

// The names of stored notes.
const (
	horizonNote   = "cascade-horizon"
	uncheckedNote = "cascade-unchecked" // exists if a delete or update has preceded the horizon
)

// replay detects keys that neither the server nor the notes have, as after a rewind.
type replay struct {
	horizon     event.Position // from here on, the notes and the stream show every key
	provisional bool           // the horizon moves with each read, until no table is pending
	sawChange   bool           // the session has passed a delete or update
}

// hasReached returns false for positions that it cannot compare.
func hasReached(p, target event.Position) bool {
	return p.File != "" && target.File != "" && p.Server == target.Server && !confirm.Precedes(p, target)
}

func (w *Watch) loadHorizon() {
	marks := w.cfg.Marks
	switch err := json.Unmarshal([]byte(marks.Note(horizonNote)), &w.horizon); {
	case marks.Note(backlogNote) != "": // the notes lack the tables that were unread
		marks.SetNote(uncheckedNote, "1")
		w.horizon, w.provisional = w.cfg.Server.Position, !w.cfg.Logged
	case err != nil || !hasReached(w.cfg.Start, w.horizon):
		w.horizon, w.provisional = w.cfg.Server.Position, !w.cfg.Logged
	default:
		marks.SetNote(uncheckedNote, "")
	}
}

func (w *Watch) storeHorizon() {
	var note []byte
	if h := w.horizon; !w.cfg.Logged { // otherwise the keys are not stored
		note, _ = json.Marshal(event.Position{Flavor: h.Flavor, Server: h.Server, File: h.File, Offset: h.Offset}) //nolint:errchkjson // an empty note is safe
	}
	w.cfg.Marks.SetNote(horizonNote, string(note))
}

// noteChange records the session's first delete or update. txn is nil for the rows that the archive omits.
func (w *Watch) noteChange(txn *event.Txn) {
	if w.sawChange {
		return
	}
	w.sawChange = true
	if txn == nil || w.provisional || txn.Foreign != "" || !hasReached(event.Position{Server: w.horizon.Server, File: txn.File, Offset: txn.Pos}, w.horizon) {
		w.cfg.Marks.SetNote(uncheckedNote, "1")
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
		if w.dropsUnseenKey(subject, dropped, before) {
			w.markMissed(subject)
		}
		if len(dropped) > 0 || len(renames) > 0 && len(w.keys) > 0 {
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
	if w.cfg.Marks.Note(uncheckedNote) == "" {
		return
	}
	if len(dropped) > 0 && !w.created[subject] {
		w.markMissed(subject, subject)
	}
	for _, r := range renames {
		if !confirm.IsShadowName(r.From, r.To) {
			w.markMissed(r.To)
		} else if !w.created[r.From] && !strings.HasSuffix(r.From.Name, "_gho") { // gh-ost refuses tables with foreign keys
			w.markMissed(r.To, r.To) // the copy may have lost a key before the stream's start
		}
	}
}

// dropsUnseenKey reports whether an uncaptured ancestor loses a constraint that no read could show. The
// horizon does not cover a table that became an ancestor later.
func (w *Watch) dropsUnseenKey(id schema.ID, dropped []string, before event.Position) bool {
	isUnknown := func(name string) bool {
		return !slices.ContainsFunc(w.keys[id], func(k schema.ForeignKey) bool { return strings.EqualFold(k.Name, name) })
	}
	return !w.cfg.Logged && w.graph[id] != nil && !w.isCaptured(id) && !w.created[id] &&
		slices.ContainsFunc(dropped, isUnknown) && (w.pending[id] || !hasReached(before, w.readAt))
}

// markMissed marks the descendants of a table, including those that are still unread, and more tables.
func (w *Watch) markMissed(id schema.ID, more ...schema.ID) {
	w.mark(w.newCascade(append(w.graph.findReachable(id), more...), "changes may have cascaded through a foreign key that DDL changed before cdcd could read it"))
	if len(w.pending) > 0 && !w.dormant {
		w.setChanges(id, changes{Deleted: true, AnyColumn: true})
	}
}
