package workload

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/internal/test/env/sqlgen"
	"cdcd/internal/test/suite/audit/oracle"
	"cdcd/internal/test/suite/audit/scenario"
)

// withoutSecret keeps DDL away from the column that may be hidden. Package hidetest covers its renames.
func withoutSecret(t *oracle.Table) *sqlgen.Table {
	visible := *t.Table
	visible.Columns = slices.DeleteFunc(slices.Clone(t.Columns), func(c sqlgen.Column) bool { return c.Name == scenario.SecretColumn })
	return &visible
}

func (g *Generator) drawColumn(t *oracle.Table) sqlgen.Column {
	return sqlgen.Pick(g.Generator, withoutSecret(t).Columns...)
}

// drawMigration returns a clause of the kind that applications use. Package sqlgen draws each definition
// independently of the previous one, so it rarely makes such small changes.
func (g *Generator) drawMigration(t *oracle.Table) string {
	c := g.drawColumn(t)
	name := quoteColumn(c)
	switch n := g.Rand.IntN(100); {
	case n < 35 && c.Nullable:
		return "MODIFY " + name + " " + g.resize(c) + g.Maybe(15, " NOT") + " NULL"
	case n < 35:
		return "MODIFY " + name + " " + g.resize(c) + " NOT NULL"
	case n < 45:
		return "ADD " + g.newName("v") + " " + g.of(g.of(everydayTypes...)+" NULL", g.Definition())
	case n < 55:
		return g.addGenerated(t)
	case n < 72:
		return "CONVERT TO CHARACTER SET " + g.of("utf8mb4", "utf8mb4", "utf8mb4 COLLATE utf8mb4_unicode_ci", "latin1")
	case n < 77:
		return "DROP PRIMARY KEY, ADD PRIMARY KEY (" + join(slices.Concat(t.KeyColumns(), []string{c.Name}), sqlgen.Quote) + ")"
	case n < 85:
		return "ADD CHECK (" + name + g.of(" IS NOT NULL", " <> "+g.drawValue(t, c), " >= "+g.drawValue(t, c)) + ")"
	case n < 95 && len(t.Partitions) > 0:
		return g.of("DROP", "TRUNCATE") + " PARTITION " + sqlgen.Quote(g.of(t.Partitions...))
	}
	return g.of("DROP "+name, "ADD INDEX ("+name+")", "ADD UNIQUE ("+name+")", "ENGINE=InnoDB")
}

// resize returns a type of the same kind.
func (g *Generator) resize(c sqlgen.Column) string {
	length, scale := oracle.Size(&c)
	delta := sqlgen.Pick(g.Generator, -1, 2, 7)
	switch oracle.Kind(&c) {
	case "integer":
		return g.of("BIGINT", "BIGINT", "SMALLINT", "INT UNSIGNED")
	case "decimal":
		return fmt.Sprintf("DECIMAL(%d,%d)", length+delta, scale+delta*g.Rand.IntN(2))
	case "float", "double":
		return g.of("FLOAT", "DOUBLE")
	case "bit":
		return fmt.Sprintf("BIT(%d)", length+delta)
	case "time", "datetime", "timestamp":
		return c.DataType + g.of("", "(3)", "(6)")
	case "date":
		return "DATETIME"
	case "text":
		return g.of("VARCHAR(3)", "VARCHAR(100)", "CHAR(40)", "TEXT")
	case "bytes":
		return g.of("VARBINARY(100)", "BINARY(40)", "MEDIUMBLOB")
	case "enum", "set":
		labels := strings.Split(c.ColumnType[len(c.DataType)+1:len(c.ColumnType)-1], ",")
		i, added := g.Rand.IntN(len(labels)), []string{"'" + g.newName("l") + "'"}
		labels = sqlgen.Pick(g.Generator, slices.Concat(labels, added), slices.Concat(labels[:i], labels[i+1:]), slices.Concat(labels[i:], labels[:i]))
		return c.DataType + "(" + strings.Join(labels, ",") + ")"
	}
	return c.ColumnType
}

// addGenerated returns a clause that adds a function of another column.
func (g *Generator) addGenerated(t *oracle.Table) string {
	c, definition := g.drawColumn(t), "INT AS (ISNULL(?))"
	switch oracle.Kind(&c) {
	case "integer", "decimal":
		definition = "DECIMAL(10,2) AS (? % 100 * 5)"
	case "date", "datetime", "timestamp":
		definition = g.of("DATE AS (DATE(?))", "INT AS (HOUR(?))")
	case "text", "bytes":
		definition = g.of("VARCHAR(80) AS (HEX(LEFT(?, 9)))", "INT AS (LENGTH(?))")
	}
	return "ADD " + g.newName("g") + " " + strings.Replace(definition, "?", quoteColumn(c), 1) + g.of(" VIRTUAL", " STORED")
}
