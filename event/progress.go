package event

import (
	"slices"

	"cdcd/schema"
)

// Progress records which rows a snapshot has read, and which binlog transactions those rows
// already reflect. It is immutable.
type Progress struct {
	// Views lists the consistent read views in which the snapshot read rows, oldest first. A
	// resumed snapshot adds one. Binlog streaming starts at the position of the first.
	Views []View `json:"views"`
	// Tables holds the progress of each table, in snapshot order. It omits the tables that were
	// read completely in Views[0].
	Tables []*TableProgress `json:"tables,omitempty"`
	Rows   int64            `json:"rows"` // number of rows read so far
	// Replay is set if an interrupted session may have published rows that Tables lists as unread or
	// in a later view. The stream must then skip no change, or a deleted row would stay published.
	Replay bool `json:"replay,omitempty"`
}

// View is a consistent read view in which a snapshot reads rows. It reflects every transaction
// before the binlog position Low, and possibly a few later ones. Changes that it does not
// reflect are read from the binlog.
type View struct {
	Low Position `json:"low"` // only the last view has a fingerprint, which is that of Window
	// Window is the GTID set after the transactions that ran while the view was opened. The
	// snapshot leaves their rows to the stream, so a failover needs them. It may be empty.
	Window string `json:"window,omitempty"`
	// Omitted lists the tables whose rows the snapshot leaves to the stream.
	Omitted []schema.ID `json:"omitted,omitempty"`
	// Drops is a digest of the options that drop changes, with which the omitted rows were chosen.
	Drops string `json:"drops,omitempty"`
}

// TableProgress is the snapshot progress of one table.
type TableProgress struct {
	ID schema.ID `json:"id"`
	// Parts divides the table into ascending key ranges, the last of which is unbounded. It is
	// nil if nothing was read.
	Parts []Part `json:"parts,omitempty"`
	Rows  int64  `json:"rows,omitempty"` // rows read so far; set only while the table is unfinished
}

// Part is a range of a table's keys in a snapshot. It starts after the last key of the previous
// Part.
type Part struct {
	To   []string `json:"to,omitempty"` // key of the last row, as SQL literals; nil if unbounded
	View int      `json:"view"`         // index in Progress.Views of the read view used, or Unread
}

// Unread is the value of [Part.View] for a key range that the snapshot has not read yet.
const Unread = -1

// IsComplete reports whether no table remains to be read. p may be nil.
func (p *Progress) IsComplete() bool {
	return p == nil || !slices.ContainsFunc(p.Tables, func(t *TableProgress) bool { return !t.IsComplete() })
}

// IsComplete reports whether the snapshot has read the whole table.
func (t *TableProgress) IsComplete() bool {
	return len(t.Parts) > 0 && !slices.ContainsFunc(t.Parts, func(p Part) bool { return p.View == Unread })
}

// Begun reports whether the snapshot has read any part of the table.
func (t *TableProgress) Begun() bool { return len(t.Parts) > 1 || t.IsComplete() }

// PartlyRead reports whether the snapshot has begun a table and not finished it. p may be nil.
func (p *Progress) PartlyRead(id schema.ID) bool {
	return p != nil && slices.ContainsFunc(p.Tables, func(t *TableProgress) bool { return t.ID == id && t.Begun() && !t.IsComplete() })
}

// WithView returns a copy of p with a new consistent read view in which to read the remaining
// rows. The tables in the given set are marked as complete, because all their rows will be read
// from the binlog.
func (p *Progress) WithView(v View, streamed map[schema.ID]bool) *Progress {
	next := p.Streamed(streamed)
	next.Views = append(slices.Clone(p.Views[:p.viewsInUse()]), v)
	for i := range len(next.Views) - 1 {
		next.Views[i].Low.Fingerprint = ""
	}
	return next
}

// Streamed returns a copy of p with the given tables marked as complete, because all their rows
// will be read from the binlog.
func (p *Progress) Streamed(tables map[schema.ID]bool) *Progress {
	return p.updateTables(tables, (*TableProgress).markStreamed)
}

// Restarted returns a copy of p with the given tables reset to unread.
func (p *Progress) Restarted(tables map[schema.ID]bool) *Progress {
	return p.updateTables(tables, func(t *TableProgress) *TableProgress { return &TableProgress{ID: t.ID} })
}

// updateTables returns a copy of p in which the function has been applied to the progress of
// each given table.
func (p *Progress) updateTables(tables map[schema.ID]bool, change func(*TableProgress) *TableProgress) *Progress {
	next := *p
	next.Tables = make([]*TableProgress, len(p.Tables))
	for i, t := range p.Tables {
		next.Tables[i] = t
		if tables[t.ID] {
			next.Tables[i] = change(t)
		}
	}
	return &next
}

// markStreamed returns a copy of t in which the unread key ranges count as read in the
// snapshot's first read view. The snapshot then skips those ranges. All changes to them since
// that view are published from the binlog.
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

// viewsInUse returns how many entries of p.Views must be kept: all up to the last view in which
// rows were read. The first view is always kept.
func (p *Progress) viewsInUse() int {
	n := min(1, len(p.Views))
	for _, t := range p.Tables {
		for _, part := range t.Parts {
			n = max(n, part.View+1)
		}
	}
	return n
}

// WithoutKeys returns a copy of p without key values, for storage that must not contain row
// data. An unfinished table is reset to unread. A table that was read in several views counts
// as read in the first. Streaming then replays, in order, some changes that the table's
// snapshot rows already include.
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
	case !t.IsComplete():
		return &TableProgress{ID: t.ID}
	case len(t.Parts) == 1:
		return t
	}
	return &TableProgress{ID: t.ID, Parts: []Part{{}}}
}
