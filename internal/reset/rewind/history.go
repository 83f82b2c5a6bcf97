package rewind

import (
	"cmp"
	"maps"
	"slices"

	"cdcd/internal/prune"
	"cdcd/schema"
)

// history is a list of schema history entries in version order. The two entries of a rename
// share a version.
type history []*schema.Table

func sortByVersion(h history) history {
	return slices.SortedStableFunc(slices.Values(h), func(a, b *schema.Table) int { return cmp.Compare(a.Version, b.Version) })
}

func (h history) version() schema.Version {
	if len(h) == 0 {
		return 0
	}
	return h[len(h)-1].Version
}

func (h history) upTo(v schema.Version) history {
	for h.version() > v {
		h = h[:len(h)-1]
	}
	return slices.Clip(h)
}

// latest returns the newest entry for each name.
func (h history) latest() map[schema.ID]*schema.Table {
	latest := map[schema.ID]*schema.Table{}
	for _, t := range h {
		if t.From == "" {
			latest[t.ID] = t
		}
	}
	return latest
}

// sinceLoad returns the entries since the definitions were last loaded from the server. Older
// entries prove nothing, because the connector may have skipped DDL before that load. A load
// stores the defaults of the databases, then those of the server, and then the tables.
//
// A pruned part has gaps, so it is reduced to its final definitions, like a load.
//
// The definitions from cdcd schema set are returned separately.
func (h history) sinceLoad() (entries, supplied history) {
	load := len(h) - 1
	for load > 0 && h[load].ID != (schema.ID{}) {
		load--
	}
	for id, t := range h[:load].latest() {
		if id.IsDatabase() && id.Database != "" && !t.Dropped {
			entries = append(entries, t)
		}
	}
	floor := prune.Floor(h)
	atFloor := h.upTo(floor).latest()
	for _, t := range h[load:] {
		switch {
		case isSetting(t.ID), t.From == "" && t.Version <= floor && atFloor[t.ID] != t:
		case t.From == "":
			entries = append(entries, t)
		default:
			supplied = append(supplied, t)
		}
	}
	return sortByVersion(entries), supplied
}

// isSetting reports whether an entry records the connector's configuration, which a rewind keeps.
func isSetting(id schema.ID) bool { return id.Database == "" && id.Name != "" }

// replaceWith returns the entries to append to h so that it has the same effect as next alone.
func (h history) replaceWith(next history) (appended history) {
	version, kept := h.version(), next.latest()
	for _, t := range sortByVersion(slices.Collect(maps.Values(h.latest()))) {
		if kept[t.ID] == nil && (!t.Dropped || t.Unread != "") {
			version++
			appended = append(appended, &schema.Table{ID: t.ID, Dropped: true, Version: version})
		}
	}
	for i, t := range next {
		if i == 0 || t.Version != next[i-1].Version || t.From != "" {
			version++
		}
		renumbered := *t
		renumbered.Version = version
		appended = append(appended, &renumbered)
	}
	return appended
}

// equal reports whether two lists contain the same entries, ignoring version numbers.
func (h history) equal(other history) bool {
	if len(h) != len(other) {
		return false
	}
	counts := map[schema.Hash]int{}
	for i := range h {
		a, err1 := hashEntry(h[i])
		b, err2 := hashEntry(other[i])
		if err1 != nil || err2 != nil {
			return false
		}
		counts[a]++
		counts[b]--
	}
	maps.DeleteFunc(counts, func(_ schema.Hash, n int) bool { return n == 0 })
	return len(counts) == 0
}

func entriesOf(changes []schema.Change) (entries history) {
	for _, c := range changes {
		entries = append(entries, c.Stored()...)
	}
	return entries
}

// hashEntry hashes an entry without the details that earlier releases stored differently: the definition
// of a sequence, the implicit indexes of foreign keys, and a unique index that repeats the primary key, as
// with MariaDB's SERIAL PRIMARY KEY. They also stored no Default.Value.
func hashEntry(t *schema.Table) (schema.Hash, error) {
	switch {
	case t == nil:
	case t.Sequence:
		t = &schema.Table{ID: t.ID, Sequence: true, Dropped: t.Dropped, From: t.From}
	default:
		t = new(*t)
		t.Columns = slices.Clone(t.Columns)
		for i := range t.Columns {
			t.Columns[i].Default.Value = ""
		}
		t.Indexes = slices.DeleteFunc(slices.Clone(t.Indexes), func(ix schema.Index) bool {
			return ix.Foreign || (ix.Unique && t.PrimaryKey && slices.EqualFunc(ix.Columns, t.Key, func(name string, i int) bool { return t.Column(name) == i }))
		})
	}
	return t.Hash()
}
