package schema

import "unique"

// Share interns the strings of a table definition. Equal strings in different tables then share
// memory, and the DDL text that they were sliced from can be garbage-collected. Call it before
// other goroutines can read the table.
func (t *Table) Share() {
	internStrings(&t.ID.Database, &t.ID.Name, &t.Charset, &t.Collation, &t.Comment, &t.Engine)
	for i := range t.Columns {
		c := &t.Columns[i]
		internStrings(&c.Name, &c.Charset, &c.Collation, &c.TypeText, &c.Comment, &c.Default.Text)
		for j := range c.Members {
			internStrings(&c.Members[j])
		}
	}
	for i := range t.Indexes {
		internStrings(&t.Indexes[i].Name)
		for j := range t.Indexes[i].Columns {
			internStrings(&t.Indexes[i].Columns[j])
		}
	}
}

func internStrings(texts ...*string) {
	for _, s := range texts {
		if *s != "" {
			*s = unique.Make(*s).Value()
		}
	}
}
