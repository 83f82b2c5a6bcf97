package hide

import (
	"maps"
	"slices"
	"sync/atomic"

	"cdcd/internal/base/java"
	"cdcd/schema"
)

// State holds the names that a connector hides in addition to those that its rules match.
type State struct {
	Aliases  map[Name][]Link // by folded name
	Withheld map[schema.ID]bool
	Ordinary map[schema.ID]bool // see [Record]
}

// NewState returns an empty State.
func NewState() *State { return &State{map[Name][]Link{}, map[schema.ID]bool{}, map[schema.ID]bool{}} }

// Add makes the rules of a link's origin apply to a name.
func (s *State) Add(n Name, link Link) {
	n = n.Fold()
	if !slices.Contains(s.Aliases[n], link) {
		s.Aliases[n] = append(slices.Clip(s.Aliases[n]), link)
	}
}

// View holds a connector's rules and current [State]. One goroutine may change it while others read it.
// A nil View can be read, and has no aliases.
type View struct {
	Rules Rules

	state atomic.Pointer[State]
	owned atomic.Bool // a connector maintains state
}

func (v *View) load() (s State) {
	if v != nil {
		if current := v.state.Load(); current != nil {
			return *current
		}
	}
	return s
}

// Set replaces the state. The caller must not change s afterwards.
func (v *View) Set(s *State) {
	v.owned.Store(true)
	v.state.Store(s)
}

// Extend is like Set, but keeps the current aliases, which the rows of older definitions may need.
func (v *View) Extend(s *State) {
	union := &State{maps.Clone(s.Aliases), s.Withheld, s.Ordinary}
	for n, links := range v.load().Aliases {
		for _, link := range links {
			union.Add(n, link)
		}
	}
	v.Set(union)
}

// Observe derives the state from a connector's stored records and current tables. It has no effect
// on the View of a running connector.
func (v *View) Observe(records []Record, tables []*schema.Table) {
	if v == nil || v.owned.Load() {
		return
	}
	s, ids, exists := NewState(), make([]schema.ID, len(tables)), map[schema.ID]*schema.Table{}
	for i, t := range tables {
		ids[i], exists[t.ID] = t.ID, t
	}
	for _, id := range ids {
		if MayBeHelper(id) { // a cluster before level 5 stores no records
			s.Withheld[id] = v.Rules.Withholds(id, FindOriginals(id, ids))
		}
	}
	for _, r := range records {
		s.Withheld[r.Table], s.Ordinary[r.Table] = v.Rules.Withholds(r.Table, r.Originals), r.Ordinary
		for _, link := range r.Links {
			if link.Until == "" || !Has(exists[r.Table], link.Column) {
				s.Add(Name{r.Table, link.Column}, link)
			}
		}
	}
	v.state.Store(s)
}

// Has reports whether t, which may be nil, has a column. Every table has the column "", its rows.
func Has(t *schema.Table, column string) bool {
	return t != nil && (column == "" || t.Column(column) >= 0)
}

// Withholds reports whether a table is a helper that is not published.
func (v *View) Withholds(id schema.ID) bool { return v.load().Withheld[id] }

// IsOrdinary reports whether a table that is named like a helper has no original, or is listed by name.
func (v *View) IsOrdinary(id schema.ID) bool {
	return v.load().Ordinary[id] || (v != nil && v.Rules.Requests(id))
}

// Aliases returns the links to the other names whose rules apply to a column.
func (v *View) Aliases(id schema.ID, column string) []Link {
	aliases := v.load().Aliases
	if len(aliases) == 0 {
		return nil
	}
	return aliases[Name{id, column}.Fold()]
}

// Matches reports whether the patterns of a [Rule] match a column under any of its names.
func (v *View) Matches(m *java.Matcher, id schema.ID, column string) bool {
	return matchName(m, Name{id, column}) ||
		slices.ContainsFunc(v.Aliases(id, column), func(l Link) bool { return matchName(m, l.Origin) })
}

// Includes reports whether an include list selects a column under all of its names.
func (v *View) Includes(m *java.Matcher, id schema.ID, column string) bool {
	return m.Match(Name{id, column}.String()) &&
		!slices.ContainsFunc(v.Aliases(id, column), func(l Link) bool { return l.Omitted && !m.Match(l.Origin.String()) })
}
