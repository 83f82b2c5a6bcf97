package schema

import (
	"cmp"
	"slices"
	"strings"
)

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

// ColumnRenames returns the new name of each column that ALTER TABLE renames, and "" for each that it
// drops. The keys are in lower case. It reads only the text, so the table and other clauses may be unknown.
func (t *Tracker) ColumnRenames(d DDL) map[string]string {
	k, tokens := scanStatement(d, t.flavor)
	if k != alterTable || !hasSubject(tokens) {
		return nil
	}
	renames, rest := map[string]string{}, tokens[subjectIndex(tokens):]
	for _, clause := range splitItems(afterWait(rest[nameLen(rest):])) {
		if len(clause) < 2 || isIndexOrOption(clause) || (!clause[0].isAny("CHANGE", "DROP") && !startsWith(clause, "RENAME", "COLUMN")) {
			continue
		}
		old, more := cutColumn(afterExists(skipAny(clause[1:], "COLUMN")))
		name, _ := cutColumn(skipAny(more, "TO"))
		switch {
		case old == "", renames[strings.ToLower(old)] != "": // IF EXISTS skips a later clause
		case !clause[0].is("DROP"):
			renames[strings.ToLower(old)] = cmp.Or(name, old)
		case len(skipAny(more, "RESTRICT", "CASCADE")) == 0: // not DROP PRIMARY KEY, for example
			renames[strings.ToLower(old)] = ""
		}
	}
	return renames
}

// cutColumn returns a leading column name without its qualifiers, or "", and the remaining tokens.
func cutColumn(tokens []token) (name string, rest []token) {
	n := columnLen(tokens)
	if n == 0 {
		return "", tokens
	}
	return tokens[n-1].text, tokens[n:]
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
