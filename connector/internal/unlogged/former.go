package unlogged

import (
	"maps"

	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// formerColumns has the last table version with each column that a change topic no longer receives.
// Its records keep the old values, which become wrong if a later statement reuses the name.
type formerColumns map[string]schema.Version

const (
	maxFormerColumns = 64
	anyColumn        = "" // stands for the names beyond maxFormerColumns
)

// precedes reports whether a version before t had the column. A replay also finds later ones in the note.
func (f formerColumns) precedes(t *schema.Table, column string) bool {
	version, ok := f[column]
	if !ok {
		version, ok = f[anyColumn]
	}
	return ok && version < t.Version
}

// noteFormerColumns stores the columns that an alteration removes, and returns all former ones.
func (d *Detector) noteFormerColumns(id schema.ID, a *alteration) formerColumns {
	stored, former := note.FormerColumns.Of(id), formerColumns{}
	maps.Copy(former, stored.Get(d.cfg.Marks))
	for _, c := range a.before.Columns {
		if a.after.Column(c.Name) >= 0 || !d.cfg.Connector.Filter.Column(id, c.Name) || former.precedes(a.before, c.Name) {
			continue
		}
		if _, known := former[c.Name]; !known && len(former) >= maxFormerColumns {
			c.Name = anyColumn
		}
		former[c.Name] = a.before.Version
	}
	if len(former) > 0 {
		stored.Set(d.cfg.Marks, former)
	}
	return former
}
