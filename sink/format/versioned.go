package format

import (
	"slices"

	"cdcd/event"
)

// writeVersioned encodes a row event of a MariaDB system-versioned table. Only changes to
// current rows produce records. History rows are skipped, but still advance w.row.
func (w *writer) writeVersioned(r *event.Rows) error {
	before, after := w.scratch.before, w.scratch.after
	for ; ; w.row++ {
		ok, err := r.Next(before, after)
		if err != nil || !ok {
			return err
		}
		if w.op, err = visibleChange(r, before, after); err != nil {
			return err
		}
		if w.op == 0 || slices.Contains(w.encoder.cfg.Skip, w.op) {
			continue
		}
		w.setChange(before, after)
		if err := w.writeChange(before, after); err != nil {
			return err
		}
	}
}

// visibleChange is like [event.Rows.Shown], but also completes the before image of a delete.
func visibleChange(r *event.Rows, before, after []event.Value) (event.Op, error) {
	op, err := r.Shown(before, after)
	if op == event.Delete && r.Op == event.Update {
		fillOmittedValues(before, after)
	}
	return op, err
}

// fillOmittedValues copies the columns that the before image omits from the after image. This
// is safe for a delete in a system-versioned table: MariaDB logs it as an update that changes
// only ROW END, and ROW END is in both images.
func fillOmittedValues(before, after []event.Value) {
	for i := range before {
		if before[i].Kind == event.Absent {
			before[i] = after[i]
		}
	}
}
