package unlogged

import (
	"encoding/json"

	"cdcd/schema"
)

// formerColumns has the last table version with each column that a change topic no longer receives.
// Its records keep the old values, which become wrong if a later statement reuses the name.
type formerColumns map[string]schema.Version

const (
	formerPrefix     = "former-columns/"
	maxFormerColumns = 64
	anyColumn        = "" // stands for the names beyond maxFormerColumns
)

func formerNote(id schema.ID) string { return formerPrefix + id.String() }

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
	former := formerColumns{}
	_ = json.Unmarshal([]byte(d.cfg.Marks.Note(formerNote(id))), &former) // most tables have no note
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
		note, _ := json.Marshal(former) // cannot fail for these types
		d.cfg.Marks.SetNote(formerNote(id), string(note))
	}
	return former
}
