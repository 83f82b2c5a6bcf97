package event

import (
	"slices"

	"cdcd/schema"
)

// Copied reports whether the snapshot has read all tables.
//
// Deprecated: use [Progress.IsComplete].
func (p *Progress) Copied() bool { return p.IsComplete() }

// Copied reports whether the snapshot has read the whole table.
//
// Deprecated: use [TableProgress.IsComplete].
func (t *TableProgress) Copied() bool { return t.IsComplete() }

// Anew returns a copy of p with the given tables reset to unread.
//
// Deprecated: use [Progress.Restarted].
func (p *Progress) Anew(tables map[schema.ID]bool) *Progress { return p.Restarted(tables) }

// Asked returns the next blocking snapshot, or nil if there is none.
//
// Deprecated: use [Signals.NextBlocking].
func (s *Signals) Asked() *Blocking { return s.NextBlocking() }

// WithAsked returns a copy of s in which b replaces the first blocking snapshot in the queue.
// If b is nil, that snapshot is removed.
//
// Deprecated: it can remove a snapshot without a report, so cdcd does not use it.
func (s *Signals) WithAsked(b *Blocking) *Signals {
	next := *s
	next.Blocking = nil
	if b != nil {
		next.Blocking = append(next.Blocking, b)
	}
	next.Blocking = append(next.Blocking, s.Blocking[1:]...)
	return &next
}

// WithoutBackfill returns a copy of s without the matching backfills. It returns s itself, which
// may be nil, if none matches.
//
// Deprecated: it can remove a snapshot without a report, so cdcd does not use it.
func (s *Signals) WithoutBackfill(match func(Backfill) bool) *Signals {
	if !slices.ContainsFunc(s.Backfilling(), match) {
		return s
	}
	matches := func(b Backfill, ok bool) bool { return ok && match(b) }
	next := *s
	next.Backfill = slices.DeleteFunc(slices.Clone(s.Backfill), match)
	next.Tables = slices.DeleteFunc(slices.Clone(s.Tables), func(t *Incremental) bool { return matches(t.Backfills()) })
	next.Blocking = slices.DeleteFunc(slices.Clone(s.Blocking), func(b *Blocking) bool { return matches(b.Backfills()) })
	next.Paused = next.Paused && len(next.Tables) > 0
	return &next
}
