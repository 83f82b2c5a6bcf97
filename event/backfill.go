package event

import (
	"slices"

	"cdcd/schema"
)

// BackfillSignal is the signal ID of the snapshots that cdcd.snapshot.new.tables requests.
const BackfillSignal = "cdcd.snapshot.new.tables"

// Backfilling returns the tables whose backfill is waiting, queued or running. s may be nil.
func (s *Signals) Backfilling() []schema.ID {
	if s == nil {
		return nil
	}
	ids := slices.Clone(s.Backfill)
	for _, t := range s.Tables {
		if t.Signal == BackfillSignal {
			ids = append(ids, t.ID)
		}
	}
	for _, b := range s.Blocking {
		if id, ok := b.Backfills(); ok {
			ids = append(ids, id)
		}
	}
	return ids
}

// Backfills reports whether b is a backfill, and returns its only table.
func (b *Blocking) Backfills() (schema.ID, bool) {
	if b.Signal != BackfillSignal || len(b.Tables) != 1 {
		return schema.ID{}, false
	}
	return b.Tables[0].ID, true
}

// WithBackfill returns a copy of s in which the given tables also wait for a backfill. s may be
// nil.
func (s *Signals) WithBackfill(ids ...schema.ID) *Signals {
	var next Signals
	if s != nil {
		next = *s
	}
	seen := map[schema.ID]bool{}
	next.Backfill = slices.DeleteFunc(slices.Concat(next.Backfill, ids), func(id schema.ID) bool {
		repeated := seen[id]
		seen[id] = true
		return repeated
	})
	return &next
}

// WithoutBackfill returns a copy of s without the backfills of the matching tables. It returns s
// itself, which may be nil, if none matches.
func (s *Signals) WithoutBackfill(match func(schema.ID) bool) *Signals {
	if !slices.ContainsFunc(s.Backfilling(), match) {
		return s
	}
	next := *s
	next.Backfill = slices.DeleteFunc(slices.Clone(s.Backfill), match)
	next.Tables = slices.DeleteFunc(slices.Clone(s.Tables), func(t *Incremental) bool { return t.Signal == BackfillSignal && match(t.ID) })
	next.Blocking = slices.DeleteFunc(slices.Clone(s.Blocking), func(b *Blocking) bool {
		id, ok := b.Backfills()
		return ok && match(id)
	})
	next.Paused = next.Paused && len(next.Tables) > 0
	return &next
}
