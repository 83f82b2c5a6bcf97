package sqlgen

import (
	"fmt"
	"slices"
	"strings"
)

// Forms that only one server or one sql_mode accepts, and rare forms of both grammars.

func (g *Generator) oracle() bool { return slices.Contains(g.modes, "ORACLE") }

// oracleType is a type that has a name of its own under sql_mode=ORACLE.
func (g *Generator) oracleType() typed {
	n, p := 1+g.Rand.IntN(60), 2+g.Rand.IntN(30)
	return Pick(g,
		typed{text: fmt.Sprintf("VARCHAR2(%d)", n), class: "char", size: n},
		typed{text: fmt.Sprintf("RAW(%d)", n), class: "binary", size: n},
		typed{text: fmt.Sprintf("NUMBER(%d,%d)", p, p/2), class: "decimal", size: p, scale: p / 2},
		typed{text: "NUMBER", class: "float"}, typed{text: "CLOB", class: "text", size: 200}, typed{text: "BLOB", class: "blob", size: 200},
		typed{text: "DATE", class: "datetime"}, typed{text: "mariadb_schema.date", class: "date"},
	)
}

// field names a column of a table, whose own name may stand in front.
func (a *alteration) field(name string) string {
	if !a.maria || !a.Chance(6) {
		return a.ref(name)
	}
	return a.Maybe(30, a.quoted(a.table.DB)+".") + a.quoted(a.table.Name) + "." + a.ref(name)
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
	return Pick(a.Generator,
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
	text := fmt.Sprintf("ADD %s DATETIME DEFAULT '2020-01-01 00:00:00', ADD %s DATETIME DEFAULT '2030-01-01 00:00:00', ADD PERIOD %sFOR %s (%s, %s)", from, to, a.Maybe(30, "IF NOT EXISTS "), name, from, to)
	if parts := a.parts(a.table.Columns); parts != "" && a.Chance(30) {
		text += ", ADD UNIQUE (" + parts + ", " + name + " WITHOUT OVERLAPS)"
	}
	return text
}

// converted makes a partition a table.
func (g *Generator) converted(partition string) string {
	if !g.maria {
		return "REMOVE PARTITIONING"
	}
	return "CONVERT PARTITION " + partition + " TO TABLE " + g.table(g.newKey())
}

// aria is the storage engine that has a row format of its own.
func (g *Generator) aria() string {
	if !g.maria {
		return ""
	}
	return "ENGINE=Aria TRANSACTIONAL=" + Pick(g, "0", "1") + " ROW_FORMAT" + Pick(g, "=", " ") + "PAGE"
}

// rareMode sometimes selects an sql_mode that changes the meaning of MariaDB's DDL.
func (g *Generator) rareMode() {
	if g.maria && g.Chance(6) {
		g.modes = []string{"ANSI_QUOTES", Pick(g, "MAXDB", "MSSQL", "DB2", "POSTGRESQL", "IGNORE_BAD_TABLE_OPTIONS")}
	}
}

// keywordNames are valid table and index names that cdcd or its parser could mistake for syntax.
var keywordNames = strings.Fields(`tables truncate wait nowait sequence view temporary policy user event charset engine storage
	stats_extended tidb_current_tso until ilike`)

// rareStatement adds statements with a rare form.
func (g *Generator) rareStatement() {
	forms := []func(){g.keywordTable, g.keywordTable, g.indirectAlter}
	if g.maria {
		forms = append(forms, g.dialectStatement, g.dialectStatement, g.sequence, g.versioning)
	}
	Pick(g, forms...)()
}

// keywordTable changes a table while its unquoted name is a keyword.
func (g *Generator) keywordTable() {
	tb, word := g.any(), Pick(g, keywordNames...)
	g.use = tb.DB
	name := word
	if g.Chance(30) { // even a reserved word needs no quotes after a dot
		name = Quote(tb.DB) + "." + Pick(g, "select", "table", "to", "like", "on", "partition")
	}
	g.say("RENAME TABLE", g.table(tb.Key()), "TO", name)
	g.say(Pick(g, "TRUNCATE "+name, "ALTER TABLE "+name+" ADD "+g.quoted(g.fresh("c"))+" INT FIRST", "CREATE TABLE "+g.table(g.newKey())+" LIKE "+name,
		"CREATE INDEX "+word+" ON "+name+" ("+g.ref(tb.Columns[0].Name)+")"))
	g.say(Pick(g, "RENAME TABLE "+name+" TO ", "ALTER TABLE "+name+" RENAME ") + g.table(tb.Key()))
}

// addFirst returns a statement that would shift all column names if cdcd missed it.
func (g *Generator) addFirst() string {
	return "ALTER TABLE " + g.table(g.any().Key()) + " ADD " + g.quoted(g.fresh("c")) + " INT DEFAULT /*!1*/ " + g.skipped() + " FIRST"
}

// indirectAlter runs DDL through a prepared statement.
func (g *Generator) indirectAlter() {
	g.rewritten = true // limit: the server logs the character set of EXECUTE, not that of PREPARE
	g.say("PREPARE ddl FROM", g.str(g.addFirst()))
	g.say("EXECUTE ddl")
	g.say("DEALLOCATE PREPARE ddl")
}

// dialectStatement adds a statement that only MariaDB accepts.
func (g *Generator) dialectStatement() {
	tb := g.any()
	switch g.Rand.IntN(5) {
	case 0:
		g.modes = []string{"ORACLE"}
		g.say("TRUNCATE", g.table(tb.Key()), g.Maybe(30, "WAIT 5"), Pick(g, "REUSE STORAGE", "DROP STORAGE"))
	case 1:
		g.modes = []string{"ANSI_QUOTES", "MSSQL"}
		g.say("ALTER TABLE ["+tb.DB+"].["+tb.Name+"] ADD [a]]"+g.fresh("c")+"] INT", g.Maybe(50, "FIRST"))
	case 2:
		g.say("SET STATEMENT lock_wait_timeout=length(substring('abcdef' FROM 1 FOR 5)) FOR SET STATEMENT max_statement_time=100 FOR", g.addFirst())
	case 3:
		g.modes = []string{"EMPTY_STRING_IS_NULL"}
		g.say("ALTER TABLE", g.table(tb.Key()), "ADD", g.quoted(g.fresh("c")), "CHAR(1) DEFAULT", Pick(g, "''", "N''", `\N`))
	default:
		g.say(Pick(g, "CREATE OR REPLACE INDEX", "CREATE INDEX IF NOT EXISTS"), "replaced", g.Maybe(30, "TYPE BTREE"), "ON", g.table(tb.Key()),
			"("+g.parts(tb.Columns)+")", g.Maybe(30, "NOWAIT"))
	}
}

// sequence creates a sequence, and drops it or turns it into a table.
func (g *Generator) sequence() {
	name := g.table(g.newKey())
	g.say("CREATE", g.Maybe(30, "OR REPLACE"), "SEQUENCE", name, g.Maybe(20, "AS SMALLINT UNSIGNED"), g.Maybe(50, "START WITH 5 NOCACHE"),
		g.Maybe(30, "ENGINE=MyISAM"), g.Maybe(30, g.charsetOption()))
	g.say("ALTER SEQUENCE", name, Pick(g, "RESTART", "MAXVALUE 900", "AS INT"))
	if g.Chance(50) {
		g.say("ALTER TABLE", name, "SEQUENCE="+Pick(g, "0", "DEFAULT"))
	}
	g.say("DROP SEQUENCE IF EXISTS", name+",", g.table(g.any().Key())) // it keeps tables
}

// versioning alters a new table while it is system-versioned. The statements run as one block that
// ends the versioning, because the history rows of such a table are not in the result of SELECT.
func (g *Generator) versioning() {
	g.modes = nil
	name := g.table(g.newKey())
	const declare = "ADD s TIMESTAMP(6) AS ROW START, ADD e TIMESTAMP(6) AS ROW END, ADD PERIOD FOR SYSTEM_TIME (s, e)"
	start, end := "ADD SYSTEM VERSIONING", "DROP SYSTEM VERSIONING"
	if g.Chance(50) {
		start, end = start+", "+declare, end+", DROP s, DROP e"
	}
	block := "BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR SQLEXCEPTION DROP TABLE IF EXISTS " + name + "; CREATE TABLE " + name + " (a INT, b INT);"
	var changes strings.Builder
	for _, clause := range []string{
		start,
		Pick(g, "MODIFY a INT WITH SYSTEM VERSIONING", "ADD c INT WITHOUT SYSTEM VERSIONING FIRST", "ADD c INT WITH SYSTEM VERSIONING"),
		Pick(g, "CHANGE b z BIGINT FIRST", "ADD KEY (b)", "DROP b", "ADD d TIMESTAMP(6) NULL"),
		end,
	} {
		changes.WriteString(" SET STATEMENT system_versioning_alter_history=KEEP FOR ALTER TABLE " + name + " " + clause + ";")
	}
	g.say(block+changes.String(), "END")
}

// alterAdded changes the default of a column that the same statement adds.
func (a *alteration) alterAdded() string {
	if !a.maria {
		return ""
	}
	name := a.quoted(a.fresh("c"))
	return "ADD " + name + " INT NOT NULL DEFAULT 1" + a.place() + ", ALTER " + name + Pick(a.Generator, " DROP DEFAULT", " SET DEFAULT 2")
}

// swapKeys exchanges the names of two indexes, or gives the name of a dropped one to another.
func (a *alteration) swapKeys() string {
	x, y := a.index(), a.index()
	if x == nil || y == nil || x.Name == "PRIMARY" || y.Name == "PRIMARY" {
		return ""
	}
	from, to := a.quoted(x.Name), a.quoted(y.Name)
	return "RENAME INDEX " + from + " TO " + to + Pick(a.Generator, ", RENAME INDEX "+to+" TO "+from, ", DROP INDEX "+to)
}

// foreignKey adds columns with a foreign key between them, which creates an implicit index.
func (a *alteration) foreignKey() string {
	parent, child := a.quoted(a.fresh("c")), a.quoted(a.fresh("c"))
	references := " REFERENCES " + a.table.Quoted() + " (" + parent + ")" + a.Maybe(30, " MATCH SIMPLE") + a.Maybe(30, " ON DELETE RESTRICT")
	text := "ADD " + parent + " INT UNIQUE, ADD " + child + " INT"
	if a.Chance(30) {
		return text + references
	}
	for range 1 + a.Rand.IntN(2) {
		text += ", ADD " + a.Maybe(50, "CONSTRAINT "+a.quoted(a.fresh("f"))+" ") + "FOREIGN KEY (" + child + ")" + references
	}
	return text + a.Maybe(20, ", ADD KEY ("+child+", "+parent+")")
}

// inlineKey declares an inline key after another index that has the same default name.
func (a *alteration) inlineKey() string {
	name := a.quoted(a.fresh("c"))
	return "ADD KEY (" + name + "), ADD" + a.exists("IF NOT EXISTS") + " " + name + " INT UNIQUE"
}

// maskingPolicy removes a masking policy. It sets none, because SELECT would then need a component.
func (a *alteration) maskingPolicy() string {
	c := a.column()
	if a.maria || c == nil {
		return ""
	}
	return "ALTER " + a.word(c.Name) + " DROP MASKING POLICY"
}
