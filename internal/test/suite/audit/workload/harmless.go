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

// alterHarmlessly runs a statement that [IsHarmless] recognizes.
func (g *Generator) alterHarmlessly(t *oracle.Table) *proposal {
	if len(t.Partitions) > 0 && g.Chance(70) {
		name := g.newName("added")
		values := fmt.Sprintf(g.of("LESS THAN (%d)", "IN (%d)"), 1000*g.serial)
		return g.alterInPlace(t, "ADD PARTITION (PARTITION "+name+" VALUES "+values+")")
	}
	return g.alterInPlace(t, g.of("ADD INDEX ("+quoteColumn(g.drawColumn(t))+")", "COMMENT 'altered'", "ADD "+g.newName("added")+" "+g.of(everydayTypes...)+" NULL"))
}

var (
	rowChange   = regexp.MustCompile(`^(INSERT|UPDATE|DELETE) `)
	harmlessDDL = regexp.MustCompile(`^ALTER TABLE \S+ (ADD INDEX \(\S+\)|COMMENT '\w*'|ADD PARTITION \(PARTITION added\d* [^,]*|(ADD added\d* \w+(\(\S+\))? NULL))$`)
	strictMode  = regexp.MustCompile(`sql_mode='[^']*(STRICT|TRADITIONAL)`)
)

// IsHarmless reports whether the steps of a round plainly keep the existing values of some tables: they only
// change rows, or add a non-unique index, a comment, a partition or a nullable column with a new name.
func IsHarmless(steps []scenario.Step, tables []*oracle.Table) bool {
	hasColumn := func(matches func(sqlgen.Column) bool) bool {
		return slices.ContainsFunc(tables, func(t *oracle.Table) bool { return slices.ContainsFunc(t.Columns, matches) })
	}
	isStrict := false
	for _, step := range steps {
		switch match := harmlessDDL.FindStringSubmatch(step.Text); {
		case step.Verb == scenario.Session && strings.Contains(step.Text, "sql_mode"):
			isStrict = strictMode.MatchString(step.Text)
		case step.Verb == scenario.Session, step.Verb == scenario.Kill, step.Verb == scenario.Pause, step.Verb == scenario.Repair, step.Verb == scenario.Expire:
		case step.Verb == scenario.SQL && rowChange.MatchString(step.Text):
		case step.Verb != scenario.SQL, match == nil, hasColumn(func(c sqlgen.Column) bool { return c.IsGenerated() }):
			return false
		case (match[2] != "" || slices.ContainsFunc(tables, hasUniqueBlob)) && !isStrict && hasColumn(func(c sqlgen.Column) bool { return isKind(&c, "date", "datetime") }):
			return false // the server may copy the table, and then replaces invalid dates
		}
	}
	return len(tables) > 0
}

// hasUniqueBlob reports whether a table has a key for which MariaDB copies it in any statement.
func hasUniqueBlob(t *oracle.Table) bool {
	return slices.ContainsFunc(t.Columns, func(c sqlgen.Column) bool {
		isUnique := func(ix sqlgen.Index) bool { return ix.Unique && slices.Contains(ix.Columns, c.Name) }
		return (strings.HasSuffix(c.DataType, "text") || strings.HasSuffix(c.DataType, "blob")) && slices.ContainsFunc(t.Indexes, isUnique)
	})
}
