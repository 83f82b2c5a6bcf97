package impact

import (
	"slices"
	"strings"

	"cdcd/schema"
)

// version is a table definition with identities that survive renames.
type version struct {
	*schema.Table

	identity int   // differs between a table and its copy
	family   int   // shared by a table and its copies
	columns  []int // the identity of each column; a copy inherits them
	// definitions counts the redefinitions of each column, which may change an untracked expression.
	definitions []int
}

// successor returns the index in next of the column that continues column i, or -1. Columns of
// unrelated tables are matched by name.
func (v *version) successor(i int, next *version) int {
	if v.family != next.family {
		return next.Column(v.Columns[i].Name)
	}
	return slices.Index(next.columns, v.columns[i])
}

// tableChange is the net effect of a statement on one table name.
type tableChange struct {
	id            schema.ID
	before, after *version // nil if no table has the name
	source        *version // the version that was altered, renamed or copied to produce after, or nil
	movedTo       *version // the new version of before, if it now has another name
}

// history follows tables and columns through renames and copies.
type history struct {
	current    map[schema.ID]*version
	identities int
}

func (h *history) start(tables []*schema.Table) (versions []*version) {
	h.current = map[schema.ID]*version{}
	for _, t := range tables {
		h.current[t.ID] = h.derive(t, nil, nil)
		versions = append(versions, h.current[t.ID])
	}
	return versions
}

func (h *history) newIdentity() int {
	h.identities++
	return h.identities
}

// derive returns the version of t, which inherits its identities from source unless that is nil.
func (h *history) derive(t *schema.Table, source *version, renamed map[string]string) *version {
	v := &version{Table: t, identity: h.newIdentity(), family: h.newIdentity(), columns: make([]int, len(t.Columns))}
	v.definitions = make([]int, len(t.Columns))
	for i := range v.columns {
		v.columns[i] = h.newIdentity()
	}
	if source == nil {
		return v
	}
	v.identity, v.family = source.identity, source.family
	for i, c := range source.Columns {
		name, changed := renamed[strings.ToLower(c.Name)]
		if !changed {
			name = c.Name
		}
		if j := t.Column(name); j >= 0 {
			v.columns[j], v.definitions[j] = source.columns[i], source.definitions[i]
			if changed {
				v.definitions[j]++
			}
		}
	}
	return v
}

// apply records the outcome of a statement, and returns its net effects.
func (h *history) apply(out schema.Outcome) (changes []*tableChange) {
	byName, sources := map[schema.ID]*tableChange{}, map[int]*version{}
	set := func(id schema.ID, v *version) {
		old := h.current[id]
		if byName[id] == nil {
			byName[id] = &tableChange{id: id, before: old}
			changes = append(changes, byName[id])
			if old != nil {
				sources[old.identity] = old
			}
		}
		h.current[id], byName[id].after = v, v
	}
	for _, c := range out.Changes {
		switch c.Kind {
		case schema.Created:
			v := h.derive(c.Table, h.current[out.Copied], nil)
			v.identity = h.newIdentity()
			sources[v.identity] = h.current[out.Copied]
			set(c.ID, v)
		case schema.Altered:
			set(c.ID, h.derive(c.Table, h.current[c.ID], out.RenamedColumns))
		case schema.Renamed:
			v := h.derive(c.Table, h.current[c.Previous], out.RenamedColumns)
			set(c.Previous, nil)
			set(c.ID, v)
		case schema.Dropped, schema.Lost:
			set(c.ID, nil)
		case schema.Truncated, schema.DatabaseChanged, schema.SequenceChanged:
		}
	}
	for _, c := range changes {
		if c.after == nil {
			continue
		}
		c.source = sources[c.after.identity]
		if c.isRename() {
			byName[c.source.ID].movedTo = c.after
		}
	}
	return slices.DeleteFunc(changes, func(c *tableChange) bool { return c.before == c.after })
}

// isRename reports whether an existing table received the name.
func (c *tableChange) isRename() bool {
	return c.source != nil && c.source.identity == c.after.identity && c.source.ID != c.id
}
