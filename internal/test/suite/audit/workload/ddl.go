package workload

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/test/env/sqlgen"
	"cdcd/internal/test/suite/audit/oracle"
	"cdcd/internal/test/suite/audit/scenario"
)

// rehearse returns nil if the server refuses a statement.
func (g *Generator) rehearse(t *oracle.Table, s session, steps []scenario.Step, traits trait) *proposal {
	tables := g.family.Rehearse(t, steps)
	if !slices.ContainsFunc(tables, func(after *oracle.Table) bool { return after.Name == t.Name }) {
		return nil
	}
	p := &proposal{steps: steps}
	for _, after := range tables {
		e := touch(after, 0) // a new table
		if after.Name == t.Name {
			e = observe(t, after, traits)
		}
		p.effects = append(p.effects, e.in(s))
	}
	return g.addChildren(p, t)
}

// addChildren adds the descendants of t, which DDL on it can mark if cdcd cannot read the foreign keys in time.
func (g *Generator) addChildren(p *proposal, t *oracle.Table) *proposal {
	for _, child := range g.listDescendants(t) {
		p.effects = append(p.effects, touch(child, 0))
	}
	return p
}

var renamesColumn = regexp.MustCompile(`^(RENAME COLUMN|CHANGE)`)

// alter runs any form that package sqlgen knows.
func (g *Generator) alter(t *oracle.Table) *proposal {
	var steps []scenario.Step
	s := g.drawSession()
	for _, statement := range g.Alter(withoutSecret(t)) {
		s.mode = statement.Settings
		steps = append(steps, scenario.Session.With(statement.Settings+", time_zone='"+s.zone+"'"), scenario.SQL.With(statement.Text))
	}
	if steps == nil {
		return nil
	}
	return g.rehearse(t, s, steps, 0)
}

func (g *Generator) migrate(t *oracle.Table) *proposal { return g.alterInPlace(t, g.drawMigration(t)) }

func (g *Generator) alterInPlace(t *oracle.Table, clause string) *proposal {
	s := g.drawSession()
	return g.rehearse(t, s, s.run("ALTER TABLE "+sqlgen.Quote(t.Name)+" "+clause), 0)
}

// drawCopy returns a clause, and the statements with which gh-ost applies it. The proposal may be nil.
func (g *Generator) drawCopy(t *oracle.Table, s session) (clause string, _ *proposal) {
	clause = g.of(g.drawMigration(t), g.drawMigration(t), g.Clause(withoutSecret(t)))
	if clause == "" || generationOf(t) < 0 || t.KeyColumns() == nil || renamesColumn.MatchString(clause) {
		return "", nil
	}
	ghost, old := "_"+t.Name+"_gho", "_"+t.Name+"_del"
	create, alter := "CREATE TABLE "+ghost+" LIKE "+t.Name, "ALTER TABLE "+ghost+" "+clause
	isDropped := func(c sqlgen.Column) bool { return clause == "DROP "+quoteColumn(c) }
	shared := join(slices.DeleteFunc(listWritable(t), isDropped), quoteColumn)
	return clause, g.rehearse(t, s, s.run(create, alter,
		fmt.Sprintf("INSERT IGNORE %s (%s) SELECT %[2]s FROM %s", ghost, shared, t.Name),
		fmt.Sprintf("RENAME TABLE %s TO %s, %s TO %[1]s", t.Name, old, ghost), "DROP TABLE "+old), 0)
}

func (g *Generator) alterLikeGhost(t *oracle.Table) *proposal {
	if g.link.depth > 0 { // gh-ost refuses foreign keys
		return nil
	}
	_, p := g.drawCopy(t, g.drawSession())
	return p
}

// alterWithPercona relies on both tools having the same effect.
func (g *Generator) alterWithPercona(t *oracle.Table) *proposal {
	s := g.defaultSession()
	s.mode = "NO_AUTO_VALUE_ON_ZERO"
	clause, p := g.drawCopy(t, s)
	if p == nil || (g.link.isParent(t) && p.effects[0].orphansChildren()) { // the tool would fail halfway
		return nil
	}
	p.steps = []scenario.Step{scenario.Percona.With(t.Name, clause)}
	return p
}

func (g *Generator) truncate(t *oracle.Table) *proposal {
	if g.link.isParent(t) {
		return nil
	}
	return propose(touch(t, dropsKeys), g.defaultSession().run("TRUNCATE "+sqlgen.Quote(t.Name))...)
}

func (g *Generator) rename(t *oracle.Table) *proposal {
	if generationOf(t) < 0 {
		return nil
	}
	statement := fmt.Sprintf(g.of("RENAME TABLE %s TO %s", "ALTER TABLE %s RENAME %s"), t.Name, g.newName(generations[generationOf(t)]))
	return g.addChildren(propose(touch(t, 0), g.defaultSession().run(statement)...), t)
}

var keyDefinition = regexp.MustCompile(`,\n  ((?:\w+ )?KEY .*[^,\n]|CONSTRAINT .*[^,\n])`)

// reloadDump runs the statements of a dump, which may lack some rows. mysqldump creates the keys with
// the table, and phpMyAdmin after the rows.
func (g *Generator) reloadDump(t *oracle.Table) *proposal {
	s, name, columns := g.defaultSession(), sqlgen.Quote(t.Name), join(listWritable(t), quoteColumn)
	s.mode = "NO_AUTO_VALUE_ON_ZERO"
	create, limit, traits := g.family.ShowCreate(t.Name), "", inserts
	if !g.link.isParent(t) && g.Chance(50) {
		limit, traits = " LIMIT 5", traits|dropsKeys
	}
	last := []string{"DROP TEMPORARY TABLE dumped"}
	if keys := keyDefinition.FindAllStringSubmatch(create, -1); keys != nil && !g.link.isParent(t) && g.Chance(40) {
		create = keyDefinition.ReplaceAllString(create, "")
		last = append(last, "ALTER TABLE "+name+" "+join(keys, func(match []string) string { return "ADD " + match[1] }))
	}
	return g.rehearse(t, s, s.run(append([]string{
		"SET foreign_key_checks = 0", "CREATE TEMPORARY TABLE dumped AS SELECT " + columns + " FROM " + name + limit,
		"DROP TABLE " + name, strings.ReplaceAll(create, "\n", ""), "INSERT " + name + " (" + columns + ") SELECT " + columns + " FROM dumped",
	}, last...)...), traits)
}
