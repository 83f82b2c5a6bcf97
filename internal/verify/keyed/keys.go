package keyed

import (
	"cmp"
	"maps"
	"slices"

	"cdcd/event"
)

// entry is a key to repair.
type entry struct {
	name    string
	order   int
	tuple   []event.Value
	before  []event.Value // the row for the key's delete; nil if the key must not be deleted
	deleted bool          // the last change has removed the key
	retries int
}

// keySet holds each key of a job once. The zero value is empty.
type keySet struct {
	entries   map[string]*entry
	added     int
	rejection error // why the current attempt could not write some keys
}

func (s *keySet) add(name string, tuple []event.Value) *entry {
	if s.entries == nil {
		s.entries = map[string]*entry{}
	}
	if s.entries[name] == nil {
		s.entries[name] = &entry{name: name, order: s.added, tuple: tuple}
		s.added++
	}
	return s.entries[name]
}

// list returns the removed keys or the others, in the order of their first changes.
func (s *keySet) list(deleted bool) []*entry {
	all := slices.DeleteFunc(slices.Collect(maps.Values(s.entries)), func(e *entry) bool { return e.deleted != deleted })
	slices.SortFunc(all, func(a, b *entry) int { return cmp.Compare(a.order, b.order) })
	return all
}

func (s *keySet) takeRejection() (err error) {
	err, s.rejection = s.rejection, nil
	return err
}
