package pipeline

import (
	"cdcd/event"
	"cdcd/sink/format"
)

// Revisions configures the revision header, an increasing number that shows which of two
// records of a row is newer. The zero value disables revisions.
type Revisions struct {
	Counted bool
	Stream  string // the cdcd.stream header value; "" disables revision headers
}

// revisions numbers row records, so that a consumer can determine which of two is newer; see
// docs/reference/revisions.md. It is a hybrid logical clock over the source's commit times.
//
// Without Kafka transactions, records may be published again after a crash. They must get the
// same revisions as before. Otherwise a new change could reuse a revision that a consumer has
// seen. In that mode, every advance of the clock must therefore be derived from the binlog, or
// be stored before a record uses the new value.
type revisions struct {
	Revisions
	atomic bool // records and position are committed atomically
	last   int64

	contracts contractClock
}

// next returns the first revision for the records of a row event. Change records get
// consecutive revisions, and snapshot records all get the same one.
func (r *revisions) next(rows *event.Rows, records int) int64 {
	switch {
	case !r.Counted || records == 0:
		return 0
	case rows.Op != event.Read:
		first := max(r.last+2, rows.Meta.Micros) // last+1 is reserved for snapshot rows
		r.last = first + int64(records) - 1
		return first
	case rows.Meta.Snapshot == event.IncrementalRead && r.atomic:
		r.last++
	}
	return r.last + 1
}

// identifyRepair adds revisions to b.Records[from:], which belong to one output. They exceed all earlier
// revisions, even those of snapshot rows, so that consumers apply the records.
func (r *revisions) identifyRepair(b *format.Batch, from int) {
	records := len(b.Records) - from
	if r.Stream == "" || records == 0 {
		return
	}
	change, id := &event.Rows{Op: event.Update}, format.Identity{Stream: r.Stream}
	if b.Records[from].Contract {
		id.Revision = r.contracts.next(change, int64(records))
	} else {
		id.Revision = r.next(change, records)
	}
	b.Identify(from, len(b.Records), id)
}
