package prune

import (
	"maps"
	"reflect"
	"slices"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/hide"
	"cdcd/schema"
)

const (
	minVersions = 64  // fewer versions are not worth a checkpoint or a deletion
	maxSettings = 32  // the entries with lists, and those with contracts, that remain below the floor
	maxDropped  = 256 // the dropped, captured tables that remain below the floor
	maxRenames  = 256 // the renames that remain for the published tables, and again for the others
)

// Floor returns the version up to which a history was pruned, or 0.
func Floor(history []*schema.Table) (floor schema.Version) {
	for _, t := range history {
		floor = max(floor, t.Pruned)
	}
	return floor
}

// compact returns the entries that replace a history, which ends at its new floor, or nil if too few
// can be deleted. later holds the entries above the floor. The result includes a new entry with
// [schema.Table.Pruned].
func compact(history, later []*schema.Table, captured func(schema.ID) bool) (kept []*schema.Table) {
	if len(history) == 0 {
		return nil
	}
	floor := history[len(history)-1].Version
	s := newSelection(history)
	s.keep[floor] = true
	s.keepCurrent()
	published := s.selectPublished(later, captured)
	s.keepRenames(maps.Clone(published))
	s.keepRenames(s.selectDestinations(published))
	s.keepLineages(published)
	s.keepRemovals()
	deleted := 0
	for _, t := range history {
		if s.keep[t.Version] {
			kept = append(kept, t)
		} else if deleted++; deleted == 1 {
			// A history that is truncated before the first deleted version is complete again.
			kept = append(kept, &schema.Table{ID: schema.ID{Name: "pruned"}, Dropped: true, Pruned: floor, Version: t.Version})
		}
	}
	if deleted < minVersions {
		return nil
	}
	return kept
}

// selection collects the versions to keep. The two entries of a rename share a version, so they stay together.
type selection struct {
	history []*schema.Table
	newest  map[schema.ID]*schema.Table
	first   map[schema.ID]*schema.Table  // the first entry in which each name exists
	removed map[schema.Version]schema.ID // the name that each version dropped or renamed
	keep    map[schema.Version]bool
}

func newSelection(history []*schema.Table) selection {
	s := selection{history, map[schema.ID]*schema.Table{}, map[schema.ID]*schema.Table{}, map[schema.Version]schema.ID{}, map[schema.Version]bool{}}
	for _, t := range slices.Backward(history) {
		if t.Dropped {
			s.removed[t.Version] = t.ID
		}
	}
	for _, t := range history {
		if t.From != "" {
			continue
		}
		s.newest[t.ID] = t
		if s.first[t.ID] == nil && exists(t) {
			s.first[t.ID] = t
		}
	}
	return s
}

// exists reports whether an entry describes an object, whose definition may be unknown. A rewind
// stores the reason for an unknown database in Comment.
func exists(t *schema.Table) bool { return !t.Dropped || t.Unread != "" || t.Comment != "" }

// keepCurrent keeps the definitions at the floor, those of cdcd schema set, and the newest settings.
func (s selection) keepCurrent() {
	settings := map[schema.ID]int{}
	for _, t := range slices.Backward(s.history) {
		needed := t.From != "" || (s.newest[t.ID] == t && exists(t))
		if hide.IsEntry(t) {
			needed = s.newest[t.ID] == t && t.Lineage != ""
		} else if t.ID.Database == "" && t.ID.Name != "" && t.Pruned == 0 {
			settings[t.ID]++
			needed = settings[t.ID] <= maxSettings
		}
		if needed {
			s.keep[t.Version] = true
		}
	}
}

// selectPublished returns the tables whose topics may have records of older definitions. It includes
// unknown tables, whose last definitions locate their hidden columns.
func (s selection) selectPublished(later []*schema.Table, captured func(schema.ID) bool) map[schema.ID]bool {
	reused, published, dropped := map[schema.ID]bool{}, map[schema.ID]bool{}, 0
	for _, t := range later {
		reused[t.ID] = true
	}
	for _, t := range slices.Backward(s.history) {
		switch {
		case s.newest[t.ID] != t || s.first[t.ID] == nil || !t.IsTable():
		case exists(t) || reused[t.ID]:
			published[t.ID] = captured(t.ID) || t.Unread != ""
		case dropped < maxDropped && captured(t.ID):
			published[t.ID] = true
			dropped++
		}
	}
	return published
}

// selectDestinations returns the other names to which renames lead from the tables. They may be published later.
func (s selection) selectDestinations(tables map[schema.ID]bool) map[schema.ID]bool {
	reached := map[schema.ID]bool{}
	for _, t := range s.history {
		if source, renamed := s.removed[t.Version]; renamed && !t.Dropped && !tables[t.ID] && (tables[source] || reached[source]) {
			reached[t.ID] = true
		}
	}
	return reached
}

// keepRenames keeps the renames that lead to one of the tables. A lookup reports the topics of their
// names. Of repeated renames, the newest suffices, unless the destination was renamed in between.
func (s selection) keepRenames(tables map[schema.ID]bool) {
	kept, count := map[schema.Rename]bool{}, 0
	for _, t := range slices.Backward(s.history) {
		source, renamed := s.removed[t.Version]
		r := schema.Rename{From: source, To: t.ID}
		if !renamed || t.Dropped || !tables[t.ID] || kept[r] || count == maxRenames {
			continue
		}
		maps.DeleteFunc(kept, func(other schema.Rename, _ bool) bool { return other.To == source })
		kept[r], tables[source], s.keep[t.Version] = true, true, true
		count++
	}
}

// keepLineages keeps the entries that marks and verifications read: the first one, the last
// definition before each change of the columns, and the same for the former name.
func (s selection) keepLineages(tables map[schema.ID]bool) {
	firstDefined := map[schema.ID]*schema.Table{}
	for _, t := range slices.Backward(s.history) {
		if !t.Dropped {
			firstDefined[t.ID] = t
		}
	}
	next := map[schema.ID]*schema.Table{}
	for _, t := range slices.Backward(s.history) {
		if !tables[t.ID] {
			continue
		}
		needed := s.first[t.ID] == t || firstDefined[t.ID] == t
		if !t.Dropped {
			needed = needed || next[t.ID] == nil || !reflect.DeepEqual(t.Columns, next[t.ID].Columns)
			next[t.ID] = t
		}
		if needed {
			s.keep[t.Version] = true
		}
		if former, renamed := s.removed[t.Version]; renamed && firstDefined[t.ID] == t {
			tables[former], next[former] = true, nil
		}
	}
}

// keepRemovals keeps the newest entry of each name with an older definition, which would otherwise be current.
func (s selection) keepRemovals() {
	defined := map[schema.ID]bool{}
	for rest := s.history; len(rest) > 0; {
		var entries []*schema.Table
		version := rest[0].Version
		entries, rest = split(rest, version)
		if slices.ContainsFunc(entries, func(t *schema.Table) bool { return defined[t.ID] && s.newest[t.ID] == t }) {
			s.keep[version] = true
		}
		for _, t := range entries {
			if s.keep[version] && exists(t) {
				defined[t.ID] = true
			}
		}
	}
}

// split divides a history after a version.
func split(history []*schema.Table, v schema.Version) (upTo, later []*schema.Table) {
	if i := slices.IndexFunc(history, func(t *schema.Table) bool { return t.Version > v }); i >= 0 {
		return history[:i], history[i:]
	}
	return history, nil
}

// matchCaptured returns a function that reports whether any lists in a history include a table. Missing
// or unreadable lists include every table.
func matchCaptured(history []*schema.Table, connector string, key property.Key) func(schema.ID) bool {
	filters := map[string]*config.Filter{}
	for _, t := range history {
		if t.Lists == "" {
			continue
		}
		if text, _ := key.OpenText(connector, t.Lists); filters[text] == nil {
			filters[text], _ = config.ParseLists(text)
		}
	}
	return func(id schema.ID) bool {
		for _, f := range filters {
			if f == nil || f.Table(id) {
				return true
			}
		}
		return len(filters) == 0
	}
}
