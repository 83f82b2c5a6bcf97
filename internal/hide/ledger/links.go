package ledger

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"cdcd/internal/hide"
	"cdcd/schema"
)

const (
	maxEnded   = 256  // the ended links of a table
	maxRemoved = 1024 // the records of names without a table
)

// endedOutside is the [hide.Link.Until] of a link that no statement has ended.
const endedOutside = "start"

// linkSet holds a connector's records, and interprets them at one binlog position.
type linkSet struct {
	records map[schema.ID]hide.Record // their slices are never modified
	unsaved map[schema.ID]bool
	// ahead holds the transactions of links that follow the position, because of a rewind.
	ahead map[string]bool
	stale bool // the result of buildState may have changed
}

func (s *linkSet) record(id schema.ID) hide.Record {
	r := s.records[id]
	r.Table = id
	return r
}

func (s *linkSet) put(r hide.Record) {
	if reflect.DeepEqual(s.record(r.Table), r) {
		return
	}
	s.records[r.Table], s.unsaved[r.Table], s.stale = r, true, true
	if r.IsEmpty() {
		delete(s.records, r.Table)
	}
}

func (s *linkSet) isLive(l hide.Link) bool {
	return !s.ahead[l.From] && (l.Until == "" || s.ahead[l.Until])
}

// listLive returns the links that apply to a name at the position.
func (s *linkSet) listLive(n hide.Name) (links []hide.Link) {
	for _, l := range s.records[n.Table].Links {
		if strings.EqualFold(l.Column, n.Column) && s.isLive(l) {
			links = append(links, l)
		}
	}
	return links
}

// add stores a link, unless a replay repeats it. If the names are already linked, only a rewind needs it.
func (s *linkSet) add(id schema.ID, link hide.Link) {
	if link.Origin == (hide.Name{Table: id, Column: link.Column}) {
		return
	}
	r := s.record(id)
	for _, old := range r.Links {
		switch {
		case old.Column != link.Column || old.Origin != link.Origin:
		case old.From == link.From && s.ahead[old.From]:
			return
		case !s.isLive(old) || (link.Omitted && !old.Omitted) || (old.Until != "" && old.Until == link.From):
		case !link.Renamed || old.From == link.From || hide.IsHelperOf(id, link.Origin.Table):
			return
		default:
			link.Until = link.From
		}
	}
	r.Links = append(slices.Clip(r.Links), link)
	ended := 0
	for i, l := range slices.Backward(r.Links) {
		if l.Until != "" {
			ended++
		}
		if l.Until != "" && ended > maxEnded {
			r.Links = slices.Delete(r.Links, i, i+1)
		}
	}
	s.put(r)
}

// end ends the matching live links of a table in a transaction, unless a replay repeats that.
func (s *linkSet) end(id schema.ID, group string, match func(hide.Link) bool) {
	r := s.record(id)
	r.Links = slices.Clone(r.Links)
	for i, l := range r.Links {
		if l.Until == "" && s.isLive(l) && !s.ahead[group] && match(l) {
			r.Links[i].Until = cmp.Or(group, endedOutside)
		}
	}
	s.put(r)
}

// evict deletes the oldest stored records of names without a table.
func (s *linkSet) evict(exists func(schema.ID) bool) {
	removed := slices.DeleteFunc(slices.Collect(maps.Values(s.records)), func(r hide.Record) bool { return s.unsaved[r.Table] || exists(r.Table) })
	slices.SortFunc(removed, func(a, b hide.Record) int { return cmp.Compare(b.Version, a.Version) })
	for _, r := range removed[min(len(removed), maxRemoved):] {
		s.put(hide.Record{Table: r.Table})
	}
}

// buildState returns the aliases and helpers at the position. An ended link applies while its name is unused, for the
// sake of older definitions and records. A rename that lies ahead applies in both directions, because the
// configuration may have only the later name.
func (s *linkSet) buildState(table func(schema.ID) *schema.Table) *hide.State {
	state, later := hide.NewState(), map[hide.Name][]hide.Name{}
	for id, r := range s.records {
		if r.Withheld {
			state.Withheld[id] = true
		}
		if r.Ordinary {
			state.Ordinary[id] = true
		}
		for _, l := range r.Links {
			name := hide.Name{Table: id, Column: l.Column}
			if l.Until == "" || (s.ahead[l.Until] && l.Until != l.From) || !hide.Has(table(id), l.Column) {
				state.Add(name, l)
			}
			if l.Renamed && s.ahead[l.From] && !hide.IsHelperOf(id, l.Origin.Table) {
				later[l.Origin.Fold()] = append(later[l.Origin.Fold()], name)
			}
		}
	}
	for name := range later {
		seen := map[hide.Name]bool{}
		for queue := slices.Clone(later[name]); len(queue) > 0; queue = queue[1:] {
			if next := queue[0]; !seen[next] {
				seen[next], queue = true, append(queue, later[next.Fold()]...)
				state.Add(name, hide.Link{Column: name.Column, Origin: next})
			}
		}
	}
	return state
}

func sortIDs(ids []schema.ID) []schema.ID {
	slices.SortFunc(ids, func(a, b schema.ID) int {
		return cmp.Or(cmp.Compare(a.Database, b.Database), cmp.Compare(a.Name, b.Name))
	})
	return slices.Compact(ids)
}
