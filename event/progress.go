package event

import (
	"slices"

	"cdcd/schema"
)

// Progress records which rows a snapshot has read, and which binlog transactions those rows
// already reflect. It is immutable.
type Progress struct {
	// Views are the read views that the snapshot used, oldest first. Streaming starts at the
	// first one.
	Views []View `json:"views"`
	// Tables lists, in snapshot order, the tables that were not read entirely in the first
	// view: those that are unfinished or were also read in later views.
	Tables []*TableProgress `json:"tables,omitempty"`
	Rows   int64            `json:"rows"` // number of rows read so far
}

// View is a read view of a snapshot. It reflects every transaction before Low and possibly a
// few later ones. The stream delivers the changes that the snapshot missed.
type View struct {
	Low Position `json:"low"`
}

// TableProgress is the snapshot progress of one table.
type TableProgress struct {
	ID schema.ID `json:"id"`
	// Parts divides the table into ascending key ranges, the last of which is unbounded. It is
	// nil if nothing was read.
	Parts []Part `json:"parts,omitempty"`
	Rows  int64  `json:"rows,omitempty"` // rows read so far; set only while the table is unfinished
}

// Part is a key range of a table. It starts after the previous part.
type Part struct {
	To   []string `json:"to,omitempty"` // key of the last row, as SQL literals; nil if unbounded
	View int      `json:"view"`         // index of the view in which the range was read, or Unread
}

// Unread is the View of a part that the snapshot has not read yet.
const Unread = -1

// Copied reports whether the snapshot has read all tables.
func (p *Progress) Copied() bool {
	for _, t := range p.Tables {
		if !t.Copied() {
			return false
		}
	}
	return true
}

// Copied reports whether the snapshot has read the whole table.
func (t *TableProgress) Copied() bool {
	for _, p := range t.Parts {
		if p.View == Unread {
			return false
		}
	}
	return len(t.Parts) > 0
}

// Begun reports whether the snapshot has read any part of the table.
func (t *TableProgress) Begun() bool { return len(t.Parts) > 1 || t.Copied() }

// WithView returns a copy of p with a new view in which to read the remaining rows. Tables in
// streamed are marked as complete, because the stream delivers all their rows.
func (p *Progress) WithView(v View, streamed map[schema.ID]bool) *Progress {
	next := p.Streamed(streamed)
	next.Views = append(slices.Clone(p.Views[:p.viewsInUse()]), v)
	return next
}

// Streamed returns a copy of p with the given tables marked as complete, because the stream
// delivers all their rows.
func (p *Progress) Streamed(tables map[schema.ID]bool) *Progress {
	return p.updateTables(tables, (*TableProgress).markStreamed)
}

// Anew returns a copy of p with the given tables reset to unread.
func (p *Progress) Anew(tables map[schema.ID]bool) *Progress {
	return p.updateTables(tables, func(t *TableProgress) *TableProgress { return &TableProgress{ID: t.ID} })
}

// updateTables returns a copy of p with change applied to the given tables.
func (p *Progress) updateTables(tables map[schema.ID]bool, change func(*TableProgress) *TableProgress) *Progress {
	next := *p
	next.Tables = make([]*TableProgress, len(p.Tables))
	for i, t := range p.Tables {
		if next.Tables[i] = t; tables[t.ID] {
			next.Tables[i] = change(t)
		}
	}
	return &next
}

// markStreamed returns a copy of t with its unread parts assigned to the first view, which
// leaves them to the stream.
func (t *TableProgress) markStreamed() *TableProgress {
	if len(t.Parts) == 0 {
		return &TableProgress{ID: t.ID, Parts: []Part{{}}}
	}
	parts := slices.Clone(t.Parts)
	for i := range parts {
		if parts[i].View == Unread {
			parts[i].View = 0
		}
	}
	return &TableProgress{ID: t.ID, Parts: parts}
}

// viewsInUse returns the number of views to keep: the first, and all up to the last one in
// which rows were read.
func (p *Progress) viewsInUse() int {
	n := min(1, len(p.Views))
	for _, t := range p.Tables {
		for _, part := range t.Parts {
			n = max(n, part.View+1)
		}
	}
	return n
}

// WithoutKeys returns a copy of p for stores that must not contain row values. An unfinished
// table is reset to unread. A table that was read in several views is assigned to the first, so
// the stream repeats some of its changes, in order.
func (p *Progress) WithoutKeys() *Progress {
	if p == nil {
		return nil
	}
	next := *p
	next.Tables = make([]*TableProgress, len(p.Tables))
	for i, t := range p.Tables {
		next.Tables[i] = t.withoutKeys()
	}
	return &next
}

func (t *TableProgress) withoutKeys() *TableProgress {
	switch {
	case !t.Copied():
		return &TableProgress{ID: t.ID}
	case len(t.Parts) == 1:
		return t
	}
	return &TableProgress{ID: t.ID, Parts: []Part{{}}}
}
