package format

import (
	"slices"

	"cdcd/event"
)

// writeVersioned writes the changes to a MariaDB system-versioned table that a plain SELECT
// would see. History rows produce no records, but still advance the row number.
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
		if w.op == 0 || slices.Contains(w.encoder.cfg.Skip, w.op) {
			continue
		}
		if w.op == event.Delete && r.Op == event.Update {
			fillOmittedValues(before, after)
		}
		w.setChange(before, after)
		if err := w.writeChange(before, after); err != nil {
			return err
		}
	}
}

// fillOmittedValues completes the before image of a deleted row from the after image. The after
// image is the history row, which differs only in ROW END, and both images contain that column.
func fillOmittedValues(before, after []event.Value) {
	for i := range before {
		if before[i].Kind == event.Absent {
			before[i] = after[i]
		}
	}
}
