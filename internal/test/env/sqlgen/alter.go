package sqlgen

import (
	"fmt"
	"slices"
	"strings"
)

// alter changes a table by one to four clauses, or its partitions.
func (g *Generator) alter() {
	if g.Chance(12) {
		g.rareStatement()
		return
	}
	g.rareMode()
	tb := g.any()
	if len(tb.Partitions) > 0 && g.Chance(50) {
		g.say("ALTER TABLE", g.table(tb.Key()), g.partitionClause(tb))
		return
	}
	a := alteration{Generator: g, table: tb}
	var clauses []string
	for range Pick(g, 1, 1, 1, 2, 2, 3, 4) {
		if c := a.clause(); c != "" {
			clauses = append(clauses, c)
		}
	}
	if i := slices.IndexFunc(clauses, func(c string) bool { return strings.Count(c, "RENAME COLUMN") > 1 }); g.maria && i >= 0 {
		clauses = clauses[i : i+1] // MariaDB confuses the columns where it adds an index beside
	}
	if strings.Contains(strings.Join(clauses, " "), "'é'") { // see convert
		clauses = slices.DeleteFunc(clauses, func(c string) bool { return strings.HasPrefix(c, "CONVERT") })
	}
	if len(clauses) == 0 {
		clauses = append(clauses, "FORCE")
	}
	if g.Chance(12) {
		clauses = append(clauses, Pick(g, "ALGORITHM=INPLACE", "ALGORITHM=COPY", "ALGORITHM = DEFAULT", "LOCK=NONE", "LOCK=SHARED", "ALGORITHM=INSTANT", "LOCK EXCLUSIVE", "ALGORITHM COPY", "LOCK=DEFAULT"))
	} else if g.maria && g.Chance(5) {
		clauses = append(clauses, "ALGORITHM=NOCOPY")
	}
	if g.Chance(4) {
		clauses = append(clauses, "ORDER BY "+g.ref(tb.Columns[0].Name)+g.Maybe(50, " DESC, "+g.ref(Pick(g, tb.Columns...).Name)))
	}
	verb, tail := "ALTER", ""
	if g.maria {
		verb = Pick(g, "ALTER", "ALTER", "ALTER", "ALTER", "ALTER ONLINE", "ALTER IGNORE")
	}
	if len(tb.Partitions) > 0 {
		tail = Pick(g, "", "REMOVE PARTITIONING", "PARTITION BY KEY () PARTITIONS 3")
	}
	exists, wait := "", ""
	if g.maria && g.Chance(8) {
		exists, wait = "IF EXISTS", Pick(g, "", "WAIT 5", "NOWAIT")
	}
	g.say(verb, "TABLE", exists, g.table(tb.Key()), wait, strings.Join(clauses, Pick(g, ",", ", ", "\n , ")), g.skipped(), tail)
}

// alteration is one ALTER TABLE; a column is named by one clause only.
type alteration struct {
	*Generator
	table *Table
	used  []string
	keyed bool
}

// column chooses a column that no other clause names, nil when there is none.
func (a *alteration) column() *Column {
	for range 5 {
		c := &a.table.Columns[a.Rand.IntN(len(a.table.Columns))]
		if !slices.Contains(a.used, c.Name) && c.Name != "my_row_id" {
			a.used = append(a.used, c.Name)
			return c
		}
	}
	return nil
}

func (a *alteration) clause() string {
	clauses := []func() string{
		a.add, a.add, a.add, a.addSeveral, a.addKey, a.addKey, a.dropColumn, a.dropColumn, a.modify, a.modify, a.modify, a.change, a.change,
		a.renameColumn, a.renameColumn, a.swapNames, a.setDefault, a.setDefault, a.setVisible, a.dropKey, a.dropKey, a.renameKey, a.convert, a.charset, a.option,
		a.reuseName, a.missing, a.period, a.alterAdded, a.swapKeys, a.foreignKey, a.inlineKey, a.maskingPolicy,
	}
	return Pick(a.Generator, clauses...)()
}

func (a *alteration) place() string {
	switch {
	case a.Chance(50):
		return ""
	case a.Chance(40):
		return " FIRST"
	}
	c := a.table.Columns[a.Rand.IntN(len(a.table.Columns))]
	if slices.Contains(a.used, c.Name) {
		return ""
	}
	return " AFTER " + a.ref(c.Name)
}

func (a *alteration) exists(word string) string {
	if a.maria && a.Chance(15) {
		return " " + word
	}
	return ""
}

func (a *alteration) add() string {
	d := a.define(a.columnName(a.table.Names()), a.table.Columns)
	a.used = append(a.used, d.name)
	key := ""
	if !d.generated && d.typ.class == "int" {
		key = a.Maybe(8, Pick(a.Generator, " UNIQUE", " UNIQUE KEY", " PRIMARY KEY", " AUTO_INCREMENT UNIQUE", " KEY"))
	}
	return "ADD" + Pick(a.Generator, "", " COLUMN") + a.exists("IF NOT EXISTS") + " " + a.quoted(d.name) + " " + d.text + key + a.place()
}

func (a *alteration) addSeveral() string {
	others := a.table.Names()
	var items []string
	for range 1 + a.Rand.IntN(3) {
		d := a.define(a.columnName(others), a.table.Columns)
		others = append(others, d.name)
		items = append(items, a.quoted(d.name)+" "+d.text)
	}
	if c := a.constraint(a.table.Columns, false); c != "" && a.Chance(20) {
		items = append(items, c)
	}
	return "ADD" + Pick(a.Generator, " ", " COLUMN ", "") + "(" + strings.Join(items, ", ") + ")"
}

func (a *alteration) addKey() string {
	primary := !a.keyed && !slices.ContainsFunc(a.table.Indexes, func(ix Index) bool { return ix.Name == "PRIMARY" })
	c := a.constraint(a.table.Columns, primary)
	if c == "" {
		return ""
	}
	a.keyed = a.keyed || strings.Contains(c, "PRIMARY")
	return "ADD " + a.ifNotExists(c)
}

func (a *alteration) dropColumn() string {
	if len(a.table.Columns) < 3 {
		return ""
	}
	c := a.column()
	if c == nil {
		return ""
	}
	return "DROP" + Pick(a.Generator, "", " COLUMN") + a.exists("IF EXISTS") + " " + a.word(c.Name)
}

// word is a column's name where a keyword could stand.
func (a *alteration) word(name string) string {
	switch strings.ToLower(name) {
	case "partition", "index", "key", "primary", "foreign", "check", "constraint", "column", "first", "default", "set", "visible", "system_", "period", "serial":
		return Quote(name)
	}
	return a.ref(name)
}

// similar is a type that values of the column mostly fit into.
func (a *alteration) similar(c *Column) typed {
	switch {
	case a.Chance(20):
		return a.newType()
	case strings.HasSuffix(c.DataType, "int"):
		return a.integer()
	case c.DataType == "float" || c.DataType == "double":
		return a.float()
	case c.DataType == "datetime" || c.DataType == "timestamp" || c.DataType == "time":
		return a.temporal()
	case strings.HasSuffix(c.DataType, "char"):
		if a.Chance(30) {
			return a.text()
		}
		return a.character()
	case strings.HasSuffix(c.DataType, "text"):
		return a.text()
	case strings.HasSuffix(c.DataType, "binary") || strings.HasSuffix(c.DataType, "blob"):
		return a.bytes()
	case c.DataType == "enum" || c.DataType == "set":
		return a.labels()
	}
	return a.newType()
}

func (a *alteration) modify() string {
	c := a.column()
	if c == nil {
		return ""
	}
	d := a.defineAs(c.Name, a.similar(c), nil)
	return "MODIFY" + Pick(a.Generator, "", " COLUMN") + a.exists("IF EXISTS") + " " + a.field(c.Name) + " " + d.text + a.place()
}

func (a *alteration) change() string {
	c := a.column()
	if c == nil {
		return ""
	}
	to := a.columnName(a.table.Names())
	if a.Chance(25) {
		to = c.Name
	}
	d := a.defineAs(to, a.similar(c), nil)
	a.used = append(a.used, to)
	return "CHANGE" + Pick(a.Generator, "", " COLUMN") + a.exists("IF EXISTS") + " " + a.field(c.Name) + " " + a.quoted(to) + " " + d.text + a.place()
}

func (a *alteration) renameColumn() string {
	c := a.column()
	if c == nil {
		return ""
	}
	to := a.columnName(a.table.Names())
	a.used = append(a.used, to)
	return "RENAME COLUMN" + a.exists("IF EXISTS") + " " + a.ref(c.Name) + " TO " + a.quoted(to)
}

// reuseName gives the name of a column that goes to a new one.
func (a *alteration) reuseName() string {
	c := a.column()
	if c == nil {
		return ""
	}
	d := a.define(c.Name, nil)
	add := ", ADD " + a.quoted(c.Name) + " " + d.text + a.place()
	if a.Chance(50) {
		return "DROP COLUMN " + a.ref(c.Name) + add
	}
	return "RENAME COLUMN " + a.ref(c.Name) + " TO " + a.quoted(a.fresh("c")) + add
}

func (a *alteration) swapNames() string {
	c, d := a.column(), a.column()
	if c == nil || d == nil {
		return ""
	}
	return "RENAME COLUMN " + a.ref(c.Name) + " TO " + a.quoted(d.Name) + ", RENAME COLUMN " + a.ref(d.Name) + " TO " + a.quoted(c.Name)
}

func (a *alteration) setDefault() string {
	c := a.column()
	if c == nil || (c.Extra != "" && !strings.Contains(c.Extra, "INVISIBLE")) || strings.Contains(c.Extra, " GENERATED") {
		return ""
	}
	typ := typed{class: c.DataType, size: LengthOf(c)}
	value := ""
	switch c.DataType {
	case "tinyint", "smallint", "mediumint", "int", "bigint":
		value = Pick(a.Generator, "7", "'5'", "(1 + 1)", "NULL", "-1", "+2")
	case "char", "varchar":
		typ.class = "char"
		value = a.defaultLiteral(typ)
	case "datetime", "timestamp":
		if !strings.Contains(c.ColumnType, "(") {
			value = Pick(a.Generator, "'2020-01-01 00:00:00'", "NULL")
		}
	case "date", "float", "double", "year", "uuid", "inet4", "inet6":
		typ.class = strings.Replace(c.DataType, "double", "float", 1)
		value = a.defaultLiteral(typ)
	case "json":
		value = "('[]')"
	}
	verb := "ALTER" + Pick(a.Generator, "", " COLUMN") + a.exists("IF EXISTS") + " " + a.word(c.Name)
	if value == "" || a.Chance(30) {
		return verb + " DROP DEFAULT"
	}
	return verb + " SET DEFAULT " + value
}

func (a *alteration) setVisible() string {
	c := a.column()
	if c == nil || a.maria {
		return ""
	}
	return "ALTER COLUMN " + a.ref(c.Name) + " SET " + Pick(a.Generator, "VISIBLE", "INVISIBLE")
}

func (a *alteration) index() *Index {
	if len(a.table.Indexes) == 0 {
		return nil
	}
	ix := &a.table.Indexes[a.Rand.IntN(len(a.table.Indexes))]
	if slices.Contains(a.used, "index "+ix.Name) {
		return nil
	}
	a.used = append(a.used, "index "+ix.Name)
	return ix
}

func (a *alteration) dropKey() string {
	ix := a.index()
	switch {
	case ix == nil:
		return ""
	case ix.Name == "PRIMARY" && a.maria && a.Chance(30):
		return "DROP PRIMARY KEY"
	case ix.Name == "PRIMARY":
		return Pick(a.Generator, "DROP PRIMARY KEY", "DROP INDEX `PRIMARY`")
	case a.Chance(10):
		return "DROP CONSTRAINT " + a.quoted(ix.Name)
	}
	return "DROP " + Pick(a.Generator, "INDEX", "KEY") + a.exists("IF EXISTS") + " " + a.quoted(ix.Name)
}

func (a *alteration) renameKey() string {
	ix := a.index()
	if ix == nil || ix.Name == "PRIMARY" {
		return ""
	}
	return "RENAME " + Pick(a.Generator, "INDEX", "KEY") + a.exists("IF EXISTS") + " " + a.quoted(ix.Name) + " TO " + a.quoted(a.fresh("i"))
}

// convert leaves labels of ENUM and SET alone that servers do not convert: they
// take the bytes for text of the new character set.
func (a *alteration) convert() string {
	set := Pick(a.Generator, charsets...)
	if First(a.table.Columns, func(c Column) bool { return c.DataType == "enum" || c.DataType == "set" }) != nil {
		if c := First(a.table.Columns, Column.HasFragileLabels); c != nil || isWide(set) {
			return ""
		}
		return "CONVERT TO CHARACTER SET " + set
	}
	return "CONVERT TO " + Pick(a.Generator, "CHARACTER SET ", "CHARSET ") + Pick(a.Generator, set, set, "utf8mb4", "DEFAULT", set+" COLLATE "+Pick(a.Generator, collations[set]...))
}

// HasFragileLabels reports whether the bytes of the column's labels depend on its character set.
func (c Column) HasFragileLabels() bool {
	return isWide(c.Charset) || !isASCII(c.ColumnType) || strings.Contains(c.ColumnType, `\\`)
}

// isWide tells the character sets in which ASCII has more than one byte.
func isWide(set string) bool {
	return strings.HasPrefix(set, "utf16") || set == "utf32" || set == "ucs2"
}

func isASCII(s string) bool {
	return strings.IndexFunc(s, func(r rune) bool { return r >= 0x80 }) < 0
}

func (a *alteration) charset() string {
	return Pick(a.Generator, "DEFAULT ", "") + a.charsetOption()
}

func (a *alteration) option() string {
	return Pick(a.Generator, "COMMENT="+a.str("a,b"), "ENGINE=InnoDB", "FORCE", "AUTO_INCREMENT=100", "ROW_FORMAT=COMPACT", "ENABLE KEYS", "DISABLE KEYS", "STATS_AUTO_RECALC=1", "ADD CHECK (1 = 1)",
		a.storageOption()+" "+a.storageOption(), "ADD CONSTRAINT "+a.quoted(a.fresh("ck"))+" CHECK (2 > 1)")
}

// partitionClause changes partitions.
func (g *Generator) partitionClause(tb *Table) string {
	p := g.quoted(Pick(g, tb.Partitions...))
	common := []string{"TRUNCATE PARTITION " + p, "TRUNCATE PARTITION " + strings.Join(tb.Partitions, ", "), "ALGORITHM=DEFAULT, TRUNCATE PARTITION ALL", "ANALYZE PARTITION " + p, "OPTIMIZE PARTITION ALL", "REBUILD PARTITION " + p, "REMOVE PARTITIONING", "CHECK PARTITION " + p}
	name := g.quoted(g.fresh("p"))
	out := g.converted(p)
	switch {
	case strings.Contains(tb.Method, "HASH") || strings.Contains(tb.Method, "KEY"):
		return Pick(g, append(common, "COALESCE PARTITION 1", "ADD PARTITION PARTITIONS 2", "ADD PARTITION (PARTITION "+name+")")...)
	case strings.Contains(tb.Method, "RANGE"):
		return Pick(g, append(common, out, "DROP PARTITION "+p, "ADD PARTITION (PARTITION "+name+" VALUES LESS THAN (1000))", "ADD PARTITION (PARTITION "+name+" VALUES LESS THAN (2000) COMMENT 'a,b)')",
			"REORGANIZE PARTITION p0 INTO (PARTITION "+name+" VALUES LESS THAN (5), PARTITION p0 VALUES LESS THAN (10))")...)
	}
	n := 100 + g.Rand.IntN(1000)
	return Pick(g, append(common, out, "DROP PARTITION "+p, fmt.Sprintf("ADD PARTITION (PARTITION %s VALUES IN (%d, %d))", name, n, n+2000), "REORGANIZE PARTITION "+p+" INTO (PARTITION "+name+" VALUES IN (1,2,3,4,5,6))")...)
}

// exchange swaps the rows of a partition with those of a table.
func (g *Generator) exchange() {
	for _, tb := range g.st.Tables {
		if len(tb.Partitions) > 0 && g.Chance(60) {
			other := g.table(g.newKey())
			g.say("CREATE TABLE", other, "LIKE", g.table(tb.Key()))
			g.say("ALTER TABLE", other, "REMOVE PARTITIONING")
			g.say("ALTER TABLE", g.table(tb.Key()), "EXCHANGE PARTITION", g.quoted(Pick(g, tb.Partitions...)), "WITH TABLE", other, Pick(g, "", "WITH VALIDATION", "WITHOUT VALIDATION"))
			return
		}
	}
	tb := g.any() // makes it partitioned, as far as its keys allow that
	if c := First(tb.Columns, func(c Column) bool { return strings.HasSuffix(c.DataType, "int") }); c != nil {
		g.say("ALTER TABLE", g.table(tb.Key()), Pick(g, "ADD "+g.quoted(g.fresh("c"))+" INT", ""), "PARTITION BY HASH ("+g.ref(c.Name)+") PARTITIONS 2")
	}
}

func (g *Generator) createIndex() {
	tb := g.any()
	c := g.constraint(tb.Columns, false)
	head, rest, ok := strings.Cut(c, " (")
	if !ok || strings.Contains(head, "CONSTRAINT") || strings.Contains(c, "USING") {
		return
	}
	kind := ""
	for _, k := range []string{"UNIQUE", "FULLTEXT", "SPATIAL"} {
		if strings.HasPrefix(head, k) {
			kind = k
		}
	}
	g.say("CREATE", kind, "INDEX", g.quoted(g.fresh("i")), "ON", g.table(tb.Key()), "("+rest, Pick(g, "", "", "ALGORITHM=INPLACE", "LOCK=DEFAULT"))
}

func (g *Generator) dropIndex() {
	tb := g.any()
	if len(tb.Indexes) == 0 {
		return
	}
	ix := Pick(g, tb.Indexes...)
	g.say("DROP INDEX", g.quoted(ix.Name), "ON", g.table(tb.Key()), Pick(g, "", "", "LOCK=NONE", "ALGORITHM=COPY"))
}
