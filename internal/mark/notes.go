package mark

import (
	"time"

	"go.uber.org/zap"

	"cdcd/internal/mark/note"
	"cdcd/internal/problem/frozen"
)

// ReadNote implements [note.Reader].
func (s *Set) ReadNote(n note.Name) string { return s.notes.ReadNote(n) }

// ListNotes implements [note.Reader].
func (s *Set) ListNotes() []note.Name { return s.notes.ListNotes() }

// ReadNote implements [note.Reader].
func (s *storage) ReadNote(n note.Name) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.set.ReadNote(n)
}

// ListNotes implements [note.Reader].
func (s *storage) ListNotes() []note.Name {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.set.ListNotes()
}

// WriteNote implements [note.Writer]. The change is durable before the next commit, and no earlier than
// the marks that precede it.
func (s *storage) WriteNote(n note.Name, value string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setEntry(n.String(), value)
}

// lockedNotes is the [note.Store] of a caller that holds storage.mu.
type lockedNotes struct {
	*Set

	storage *storage
}

func (s *storage) locked() lockedNotes { return lockedNotes{&s.set, s} }

func (l lockedNotes) WriteNote(n note.Name, value string) { l.storage.setEntry(n.String(), value) }

// Evict deletes a note that is still needed, and sets the mark that its kind declares.
func (r *Recorder) Evict(n note.Name) {
	loss, o := n.Loss()
	r.cfg.Logger.Info("discarded a note", zap.Stringer("note", n))
	m := Mark{Key: Key{o, Reason(loss)}, Cause: frozen.LostNote, Time: time.Now().UTC()}
	m.KeyChanged = m.Reason == Values // such a note may have revealed other keys, which no snapshot removes
	r.mu.Lock()
	defer r.mu.Unlock()
	n.Delete(r.locked()) // first, because the mark may replace a guard
	switch {
	case loss == note.Harmless:
	case o.IsAll() && r.tables != nil:
		r.logMarked(m, r.markTables(nil, m, r.listExisting()))
	default:
		r.logMarked(m, r.mark(nil, m, false))
	}
	switch { // the mark omits the tables that do not exist yet
	case loss == note.MarksSource && o.IsAll():
		beginHistory(r.locked())
	case n == note.Expired.Name:
		note.Expired.Set(r.locked(), note.FullFilter())
	}
}

// EvictUnreadable calls Evict for each note that cannot be decoded. A session calls it before it reads any.
func (r *Recorder) EvictUnreadable() {
	for _, n := range note.FindUnreadable(r) {
		r.Evict(n)
	}
}
