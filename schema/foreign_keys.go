package schema

import "strings"

// ForeignKey is a foreign key that changes the rows of its table when a parent row changes.
type ForeignKey struct {
	Name       string // "" if the server chooses it
	Columns    []string
	Parent     ID
	Referenced []string // empty for the parent's primary key
	// OnDelete and OnUpdate are "CASCADE", "SET NULL" or "". InnoDB treats SET DEFAULT as RESTRICT.
	OnDelete, OnUpdate string
	Inline             bool // it is an attribute of a column, which MySQL ignores before 9.0
}

// String returns the name and the actions, as in "name (ON DELETE CASCADE)".
func (k ForeignKey) String() string {
	var actions []string
	if k.OnDelete != "" {
		actions = append(actions, "ON DELETE "+k.OnDelete)
	}
	if k.OnUpdate != "" {
		actions = append(actions, "ON UPDATE "+k.OnUpdate)
	}
	return k.Name + " (" + strings.Join(actions, " ") + ")"
}

// CascadingKeys describes each [ForeignKey] in the output of SHOW CREATE TABLE.
func CascadingKeys(createTable string) (keys []string) {
	if !strings.Contains(createTable, "REFERENCES") {
		return nil
	}
	added, _ := ForeignKeys(DDL{Statement: createTable}, FlavorUnknown)
	for _, k := range added {
		keys = append(keys, k.String())
	}
	return keys
}

// ForeignKeys returns the cascading keys that CREATE TABLE or ALTER TABLE declares, and the names of
// the constraints that it drops.
func ForeignKeys(d DDL, flavor Flavor) (added []ForeignKey, dropped []string) {
	k, tokens := scanStatement(d, flavor)
	if k != createTable && k != alterTable {
		return nil, nil
	}
	rest := tokens[subjectIndex(tokens):]
	for items := splitItems(afterWait(rest[nameLen(rest):])); len(items) > 0; items = items[1:] {
		item := afterExists(skipAny(items[0], "ADD", "MODIFY", "COLUMN"))
		switch size := parenLen(item); {
		case size > 0:
			items = append(items, splitItems(item[1:size-1])...)
		case startsWith(item, "DROP", "FOREIGN", "KEY"), startsWith(item, "DROP", "CONSTRAINT"):
			name := afterExists(skipAny(item[2:], "KEY"))
			if n := columnLen(name); n > 0 {
				dropped = append(dropped, name[n-1].text)
			}
		default:
			if key := readForeignKey(item, subjectOf(tokens, d.Database).Database); key.OnDelete != "" || key.OnUpdate != "" {
				added = append(added, key)
			}
		}
	}
	return added, dropped
}

// readForeignKey parses a constraint or a column definition of a table in the given database.
func readForeignKey(item []token, database string) (k ForeignKey) {
	at := indexKeywords(item, "REFERENCES")
	if at <= 0 {
		return k
	}
	parent, n := nameAt(item[at+1:], database)
	rest := item[at+1+n:]
	k.Parent, k.Referenced = parent, readNames(rest)
	k.OnDelete, k.OnUpdate = readAction(rest, "DELETE"), readAction(rest, "UPDATE")
	foreign := indexKeywords(item, "FOREIGN", "KEY")
	if foreign < 0 {
		k.Columns, k.Inline = []string{item[0].text}, true
		return k
	}
	if foreign > 1 {
		k.Name = item[foreign-1].text
	}
	k.Columns = readNames(item[max(0, indexAny(item, "(")):])
	return k
}

// readNames returns the names in a leading list in parentheses.
func readNames(tokens []token) (names []string) {
	for _, t := range tokens[:parenLen(tokens)] {
		if t.isName() {
			names = append(names, t.text)
		}
	}
	return names
}

func readAction(tokens []token, operation string) string {
	switch {
	case indexKeywords(tokens, "ON", operation, "CASCADE") >= 0:
		return "CASCADE"
	case indexKeywords(tokens, "ON", operation, "SET", "NULL") >= 0:
		return "SET NULL"
	}
	return ""
}

// CascadingOperations reports whether a DML statement may delete or update existing rows.
func CascadingOperations(d DDL, flavor Flavor) (deletes, updates bool) {
	head, _ := leadingTokens(d, flavor)
	tokens := head.allTokens()
	for i, t := range tokens {
		replaces := t.is("REPLACE") && !startsWith(tokens[i+1:], "(")
		deletes = deletes || replaces || t.is("DELETE")
		updates = updates || replaces || (t.is("UPDATE") && (i == 0 || !tokens[i-1].is("FOR")))
	}
	return deletes, updates
}
