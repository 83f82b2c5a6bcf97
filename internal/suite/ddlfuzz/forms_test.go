package ddlfuzz_test

import (
	"fmt"
	"slices"
	"strings"
)

// What only MariaDB has, or takes under sql_mode=ORACLE.

func (g *generator) oracle() bool { return slices.Contains(g.modes, "ORACLE") }

// oracleType is a type that has a name of its own under sql_mode=ORACLE.
func (g *generator) oracleType() typed {
	n, p := 1+g.r.IntN(60), 2+g.r.IntN(30)
	return pick(g,
		typed{text: fmt.Sprintf("VARCHAR2(%d)", n), class: "char", size: n},
		typed{text: fmt.Sprintf("RAW(%d)", n), class: "binary", size: n},
		typed{text: fmt.Sprintf("NUMBER(%d,%d)", p, p/2), class: "decimal", size: p, scale: p / 2},
		typed{text: "NUMBER", class: "float"}, typed{text: "CLOB", class: "text", size: 200}, typed{text: "BLOB", class: "blob", size: 200},
		typed{text: "DATE", class: "datetime"}, typed{text: "mariadb_schema.date", class: "date"},
	)
}

// field names a column of a table, whose own name may stand in front.
func (a *alteration) field(name string) string {
	if !a.maria || !a.chance(6) {
		return a.ref(name)
	}
	return a.maybe(30, a.quoted(a.table.db)+".") + a.quoted(a.table.name) + "." + a.ref(name)
}

// ifNotExists puts the words behind the kind of an index now and then.
func (a *alteration) ifNotExists(constraint string) string {
	if a.exists("IF NOT EXISTS") == "" {
		return constraint
	}
	for _, kind := range []string{"UNIQUE KEY ", "UNIQUE INDEX ", "UNIQUE ", "FULLTEXT KEY ", "FULLTEXT ", "PRIMARY KEY ", "KEY ", "INDEX "} {
		if rest, ok := strings.CutPrefix(constraint, kind); ok {
			return kind + "IF NOT EXISTS " + rest
		}
	}
	return constraint
}

// missing is a change of what is not there.
func (a *alteration) missing() string {
	if !a.maria {
		return ""
	}
	name := a.quoted(a.fresh("none"))
	return pick(a.generator,
		"DROP FOREIGN KEY IF EXISTS "+name, "RENAME COLUMN IF EXISTS "+name+" TO "+a.quoted(a.fresh("none")), "RENAME INDEX IF EXISTS "+name+" TO x",
		"ALTER COLUMN IF EXISTS "+name+" SET DEFAULT 5", "ALTER IF EXISTS "+name+" DROP DEFAULT", "DROP CONSTRAINT IF EXISTS "+name, "DROP PERIOD IF EXISTS FOR "+name,
		"ADD CONSTRAINT IF NOT EXISTS "+name+" CHECK (1 = 1)", "ALTER INDEX IF EXISTS "+name+" IGNORED")
}

// period adds a period of application time, and maybe a key on it.
func (a *alteration) period() string {
	if !a.maria {
		return ""
	}
	from, to, name := a.quoted(a.fresh("s")), a.quoted(a.fresh("e")), a.quoted(a.fresh("p"))
	text := fmt.Sprintf("ADD %s DATETIME DEFAULT '2020-01-01 00:00:00', ADD %s DATETIME DEFAULT '2030-01-01 00:00:00', ADD PERIOD %sFOR %s (%s, %s)", from, to, a.maybe(30, "IF NOT EXISTS "), name, from, to)
	if parts := a.parts(a.table.columns); parts != "" && a.chance(30) {
		text += ", ADD UNIQUE (" + parts + ", " + name + " WITHOUT OVERLAPS)"
	}
	return text
}

// converted makes a partition a table.
func (g *generator) converted(partition string) string {
	if !g.maria {
		return "REMOVE PARTITIONING"
	}
	return "CONVERT PARTITION " + partition + " TO TABLE " + g.table(g.newKey())
}

// aria is the storage engine that has a row format of its own.
func (g *generator) aria() string {
	if !g.maria {
		return ""
	}
	return "ENGINE=Aria TRANSACTIONAL=" + pick(g, "0", "1") + " ROW_FORMAT" + pick(g, "=", " ") + "PAGE"
}
