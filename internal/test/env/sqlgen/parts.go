package sqlgen

// These methods serve a caller that chooses the tables and the order of the statements itself.

// Alter returns statements that alter tb, or none. Some forms also create another table.
func (g *Generator) Alter(tb *Table) []Statement {
	g.st, g.out, g.rewritten = &State{Databases: []string{tb.DB}, Tables: []*Table{tb}}, nil, false
	g.session()
	if g.Chance(85) {
		g.alter()
	} else {
		Pick(g, g.createIndex, g.dropIndex, g.exchange)()
	}
	return g.out
}

// Clause returns a clause of ALTER TABLE for the default sql_mode, or "".
func (g *Generator) Clause(tb *Table) string {
	g.modes = nil
	return (&alteration{Generator: g, table: tb}).clause()
}

// Definition returns the type and attributes of a column, for the default sql_mode.
func (g *Generator) Definition() string {
	g.modes = nil
	return g.define("", nil).text
}
