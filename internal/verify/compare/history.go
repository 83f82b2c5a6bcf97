package compare

import (
	"cmp"
	"slices"

	"cdcd/schema"
)

// history indexes a connector's stored table versions.
type history struct {
	versions map[schema.ID][]*schema.Table // newest first
	removed  map[schema.Version]schema.ID  // the name that each version dropped or renamed
	lists    int                           // the number of entries with include and exclude lists
}

// lineage is the past of one table.
type lineage struct {
	versions    []*schema.Table // newest first
	formerNames []schema.ID     // newest first
	// sourceNames also has all earlier names of the tables that replaced an earlier one.
	sourceNames []schema.ID
	listsEdited bool // the connector may have captured other names than it does now
}

func indexHistory(tables []*schema.Table) history {
	h := history{versions: map[schema.ID][]*schema.Table{}, removed: map[schema.Version]schema.ID{}}
	for _, t := range slices.SortedFunc(slices.Values(tables), func(a, b *schema.Table) int { return cmp.Compare(b.Version, a.Version) }) {
		if t.Lists != "" {
			h.lists++
		}
		if t.Dropped {
			h.removed[t.Version] = t.ID
		} else {
			h.versions[t.ID] = append(h.versions[t.ID], t)
		}
	}
	return h
}

// lineage follows a table back through renames. A table that replaced another one, as in an online
// schema change, continues the past of the replaced table, whose topic it uses.
func (h history) lineage(id schema.ID) (l lineage) {
	l.sourceNames, l.listsEdited = h.listSources(id), h.lists > 1
	for versions := h.versions[id]; len(versions) > 0; {
		l.versions = append(l.versions, versions...)
		first := versions[len(versions)-1].Version
		former, renamed := h.removed[first]
		if !renamed {
			break
		}
		l.formerNames = append(l.formerNames, former)
		versions = slices.DeleteFunc(slices.Clone(h.versions[former]), func(t *schema.Table) bool { return t.Version >= first })
	}
	return l
}

// listSources returns the names from which a sequence of renames leads to id.
func (h history) listSources(id schema.ID) (sources []schema.ID) {
	searched := map[schema.ID]schema.Version{} // the renames below these versions are followed
	var follow func(schema.ID, schema.Version)
	follow = func(name schema.ID, below schema.Version) {
		from := searched[name]
		searched[name] = max(from, below)
		for _, t := range h.versions[name] {
			if source, renamed := h.removed[t.Version]; renamed && t.Version >= from && t.Version < below {
				if searched[source] == 0 {
					sources = append(sources, source)
				}
				follow(source, t.Version)
			}
		}
	}
	if versions := h.versions[id]; len(versions) > 0 {
		follow(id, versions[0].Version+1)
	}
	return sources
}
