package event

import "cdcd/schema"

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

// WithAsked returns a copy of s in which b replaces the next blocking snapshot.
//
// Deprecated: use [Signals.WithNextBlocking].
func (s *Signals) WithAsked(b *Blocking) *Signals { return s.WithNextBlocking(b) }
