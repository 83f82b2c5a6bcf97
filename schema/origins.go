package schema

import "slices"

// ColumnOrigin describes a column that ALTER TABLE adds, renames or redefines.
type ColumnOrigin struct {
	Name      string // the name before the statement, or "" for a new column
	Redefined bool   // the statement contains the column's definition
}

// ColumnOrigins returns the columns that an ALTER TABLE statement adds, renames or redefines, by their
// new names. ok is false if the statement cannot be applied to a known definition. Other statements
// return nil and true. Call it before [Tracker.Follow].
func (t *Tracker) ColumnOrigins(d DDL) (origins map[string]ColumnOrigin, ok bool) {
	k, tokens := scanStatement(d, t.flavor)
	if k != alterTable {
		return nil, true
	}
	f, node, err := t.newApplier(d, k, tokens)
	if err != nil || t.Table(subjectOf(tokens, d.Database)) == nil {
		return nil, false
	}
	f.origins = map[string]ColumnOrigin{}
	return f.origins, f.applyStatement(node) == nil
}

func (a *alteration) recordOrigins(slots []columnSlot) {
	if a.f.origins == nil {
		return
	}
	for _, slot := range slots {
		o := ColumnOrigin{Redefined: slices.ContainsFunc(a.definitions, func(d columnDefinition) bool { return d.column.Name == slot.column.Name })}
		if i := a.before.Column(slot.old); i >= 0 {
			o.Name = a.before.Columns[i].Name
		}
		if o != (ColumnOrigin{}) {
			a.f.origins[slot.column.Name] = o
		}
	}
}
