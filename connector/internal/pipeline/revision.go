package pipeline

import "cdcd/event"

// Revisions configures the revisions of records. The zero value counts nothing.
type Revisions struct {
	Counted bool
	Stream  string // the header cdcd.stream; if empty, records get no revision headers
}

// revisions numbers the records of rows, so that a consumer can tell which of two is the
// later: see docs/reference/revisions.md. It is a hybrid logical clock over the source's commit times.
//
// Without Kafka transactions records may be out whose state is not stored. They have to get
// the same revisions when they are written again, or a new change could get one that a
// consumer has seen. So there the clock moves only by what the binlog holds, or is stored
// before anything carries it.
type revisions struct {
	Revisions
	atomic bool // records and state are one Kafka transaction
	last   int64
}

// next returns the revision of the first of so many records that rows have made. Those of
// changes go on from it, and copied rows all have it.
func (r *revisions) next(rows *event.Rows, records int) int64 {
	switch {
	case !r.Counted || records == 0:
		return 0
	case rows.Op != event.Read:
		first := max(r.last+2, rows.Meta.Micros) // last+1 is left to copied rows
		r.last = first + int64(records) - 1
		return first
	case rows.Meta.Snapshot == event.IncrementalRead && r.atomic:
		r.last++
	}
	return r.last + 1
}
