package note

import (
	"strings"
)

// prefix distinguishes notes from the topics that share their stored map. No Kafka topic has a slash in
// its name.
const prefix = "/"

// Name identifies a note.
type Name struct{ stored string }

// String returns the note's key in the stored map.
func (n Name) String() string { return n.stored }

// Reader holds encoded notes.
type Reader interface {
	// ReadNote returns "" if the note does not exist.
	ReadNote(n Name) string
	// ListNotes returns the names of all notes, in any order.
	ListNotes() []Name
}

// Writer changes encoded notes.
type Writer interface {
	// WriteNote deletes the note if the value is "".
	WriteNote(n Name, value string)
}

// Store is a Reader and a Writer.
type Store interface {
	Reader
	Writer
}

// Delete removes the note.
func (n Name) Delete(w Writer) { w.WriteNote(n, "") }

// Note is one note, with values of type V.
type Note[V any] struct {
	Name

	rule  *Rule
	codec codec[V]
}

// Lookup returns the value, and whether the note exists and is readable.
func (n Note[V]) Lookup(r Reader) (V, bool) { return n.codec.parse(r.ReadNote(n.Name)) }

// Get is like Lookup, but returns only the value, which may be zero.
func (n Note[V]) Get(r Reader) V {
	v, _ := n.Lookup(r)
	return v
}

// Set stores a value. False, an empty string and an empty list delete the note.
func (n Note[V]) Set(w Writer, v V) { w.WriteNote(n.Name, n.codec.encode(v)) }

// Kind is a class of notes, with one note for each key of type K.
type Kind[K comparable, V any] struct {
	rule  *Rule
	keys  keyCodec[K]
	codec codec[V]
}

// Of returns the note for the given key.
func (k Kind[K, V]) Of(key K) Note[V] {
	return Note[V]{k.rule.name(k.keys.encode(key)), k.rule, k.codec}
}

// Names returns the existing notes of the kind.
func (k Kind[K, V]) Names(r Reader) map[Name]bool {
	names := map[Name]bool{}
	for _, n := range r.ListNotes() {
		if _, ok := k.rule.cutKey(n); ok {
			names[n] = true
		}
	}
	return names
}

// Enumerable is a [Kind] whose stored names identify their keys. Other names are ambiguous, because a
// table's name may contain a dot.
type Enumerable[K comparable, V any] struct{ Kind[K, V] }

// Keys returns the keys of the existing notes of the kind.
func (k Enumerable[K, V]) Keys(r Reader) map[K]bool {
	keys := map[K]bool{}
	for _, n := range r.ListNotes() {
		text, isKind := k.rule.cutKey(n)
		if !isKind {
			continue
		}
		if key, ok := k.keys.decode(text); ok {
			keys[key] = true
		}
	}
	return keys
}

// Map holds encoded notes by their stored names. It implements [Store].
type Map map[string]string

// IsNote reports whether a key of the stored map belongs to a note.
func IsNote(key string) bool { return strings.HasPrefix(key, prefix) }

// ReadNote implements [Reader].
func (m Map) ReadNote(n Name) string { return m[n.stored] }

// WriteNote implements [Writer]. It keeps an empty value, which is a deletion in an update.
func (m Map) WriteNote(n Name, value string) { m[n.stored] = value }

// ListNotes implements [Reader].
func (m Map) ListNotes() []Name {
	names := make([]Name, 0, len(m))
	for stored := range m {
		names = append(names, Name{stored})
	}
	return names
}
