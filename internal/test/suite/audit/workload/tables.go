package workload

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/internal/test/env/sqlgen"
	"cdcd/internal/test/suite/audit/oracle"
	"cdcd/internal/test/suite/audit/scenario"
)

// generations contains the prefixes of the tables' names. Each refers to the previous one.
var generations = []string{"base", "child", "leaf"}

// link describes the foreign keys of a family.
type link struct {
	depth              int // the number of foreign keys
	onDelete, onUpdate string
	inKey              bool // the last table's foreign key is part of its primary key
}

// generationOf returns -1 for a table that random DDL has created.
func generationOf(t *oracle.Table) int {
	return slices.IndexFunc(generations, func(prefix string) bool { return strings.HasPrefix(t.Name, prefix) })
}

func (l link) isParent(t *oracle.Table) bool {
	return generationOf(t) >= 0 && generationOf(t) < l.depth
}

func (g *Generator) listDescendants(t *oracle.Table) []*oracle.Table {
	return slices.DeleteFunc(slices.Clone(g.family.Tables()), func(other *oracle.Table) bool {
		return !g.link.isParent(t) || generationOf(other) <= generationOf(t)
	})
}

// createTables creates and fills the tables. Some families wait until the connector streams.
func (g *Generator) createTables() {
	if g.round.Number == 0 && g.Chance(25) {
		return
	}
	g.link = link{sqlgen.Pick(g.Generator, 0, 0, 0, 0, 0, 1, 1, 2), g.of("CASCADE", "SET NULL"), g.of("CASCADE", "SET NULL"), g.Chance(50)}
	if g.link.inKey {
		g.link.onDelete, g.link.onUpdate = "CASCADE", "CASCADE"
	}
	g.expires = g.Chance(45)
	keyType := g.of("INT", "INT", "INT", "BIGINT UNSIGNED", "VARCHAR(20) COLLATE utf8mb4_general_ci", "BINARY(4)", "DECIMAL(9,2)", "DATE", "DATETIME(3)")
	for n := 0; n <= g.link.depth; n++ {
		for attempt := 0; attempt < 10 && len(g.family.Tables()) == n; attempt++ {
			g.family.Run(g.defaultSession().run(g.defineTable(n, keyType))...)
		}
	}
	for _, t := range g.family.Tables() {
		if g.Chance(45) {
			g.offer("generated column", g.alterInPlace(t, g.addGenerated(t)))
		}
	}
	for _, t := range g.family.Tables() {
		s := g.defaultSession()
		g.offer("write", propose(touch(t, inserts).in(s), s.run(g.insert(t, (8+g.Rand.IntN(12))*(1+generationOf(t))))...))
		for _, c := range t.Columns {
			g.count("column types", c.DataType)
		}
	}
}

func (g *Generator) defineTable(generation int, keyType string) string {
	items, key := []string{"id " + keyType + " NOT NULL"}, "id"
	isLast := generation == g.link.depth
	if generation > 0 {
		items = append(items, "ref "+keyType,
			fmt.Sprintf("FOREIGN KEY (ref) REFERENCES %s (id) ON DELETE %s ON UPDATE %s", generations[generation-1], g.link.onDelete, g.link.onUpdate))
	}
	switch {
	case isLast && generation > 0 && g.link.inKey:
		key = "ref, id"
	case isLast && g.Chance(25):
		items, key = append(items, "line "+g.of("SMALLINT", "CHAR(6)", "ENUM('a','b','c')")+" NOT NULL"), "id, line"
	}
	for range 1 + g.Rand.IntN(4) {
		items = append(items, g.newName("v")+" "+g.of(g.Definition(), g.of(everydayTypes...)+g.of(" NULL", " NOT NULL")))
	}
	if g.Chance(50) {
		items = append(items, scenario.SecretColumn+" VARCHAR(20) NOT NULL DEFAULT 'private'")
	}
	if g.Chance(40) {
		items = append(items, "created TIMESTAMP NULL")
	}
	options := g.of("", "COLLATE utf8mb4_general_ci", "COLLATE utf8mb4_general_ci", "COLLATE utf8mb4_bin", "CHARSET latin1", "CHARSET utf8mb3")
	switch {
	case g.link.depth == 0 && keyType == "INT" && g.Chance(50):
		options += " PARTITION BY " + g.of("HASH (id) PARTITIONS 2",
			"RANGE (id) (PARTITION p0 VALUES LESS THAN (10), PARTITION p1 VALUES LESS THAN (100))",
			"LIST (id) (PARTITION p0 VALUES IN (1,2,3,7,8,9), PARTITION p1 VALUES IN (4,5,6,10,11,12))")
	case g.Chance(50):
		items = append(items, "name VARCHAR(20) UNIQUE")
	}
	if g.link.depth > 0 || g.Chance(95) {
		items = append(items, "PRIMARY KEY ("+key+")")
	}
	return "CREATE TABLE " + generations[generation] + " (" + strings.Join(items, ", ") + ") " + options
}

// everydayTypes are drawn as often as all others together.
var everydayTypes = []string{
	"INT", "BOOL", "BIT(1)", "DECIMAL(10,2)", "DOUBLE", "DATE", "DATETIME", "TIMESTAMP", "TIMESTAMP(3)", "VARCHAR(30)", "TEXT", "BLOB", "JSON",
	"ENUM('new','paid','sent')", "ENUM('1','2','3','4','5')", "SET('a','b','c')",
}

func (g *Generator) newName(prefix string) string {
	g.serial++
	return fmt.Sprint(prefix, g.serial)
}
