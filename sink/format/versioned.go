package format

import (
	"slices"

	"cdcd/event"
)

// writeVersioned writes the rows of a system-versioned table as SELECT shows them. Those of
// its history give no records, and count as others do.
func (w *writer) writeVersioned(r *event.Rows) error {
	before, after := w.scratch.before, w.scratch.after
	for ; ; w.row++ {
		ok, err := r.Next(before, after)
		if err != nil || !ok {
			return err
		}
		if w.op, err = r.Shown(before, after); err != nil {
			return err
		}
		if w.op == 0 || slices.Contains(w.json.cfg.Skip, w.op) {
			continue
		}
		if w.op == event.Delete && r.Op == event.Update {
			complete(before, after)
		}
		w.setChange(before, after)
		if err := w.writeChange(before, after); err != nil {
			return err
		}
	}
}

// complete gives a deleted row what its image leaves out. The one after the change is the
// same row in the history, but for the end of its life, which is in both.
func complete(before, after []event.Value) {
	for i := range before {
		if before[i].Kind == event.Absent {
			before[i] = after[i]
		}
	}
}
