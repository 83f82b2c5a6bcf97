package sqlgen

import (
	"fmt"
	"slices"
	"strings"
)

// planned predicts the fields of a definition in information_schema that the choice of keys needs.
func (d *defined) planned() Column {
	types := map[string]string{"bool": "tinyint", "char": "varchar", "compressed": "json", "binary": "varbinary", "spatial": "point"}
	c := Column{Name: d.name, DataType: d.typ.class, Nullable: d.nullable, ColumnType: fmt.Sprintf("x(%d)", d.typ.size)}
	if t, ok := types[d.typ.class]; ok {
		c.DataType = t
	}
	if d.generated {
		c.Extra = "VIRTUAL GENERATED"
		c.DataType = "json" // in no key
	}
	return c
}

func (g *Generator) createTable() {
	g.rareMode()
	if g.Chance(12) {
		g.createPartitioned()
		return
	}
	var taken []string
	var columns []Column
	var items []string
	if g.Chance(60) {
		name := g.columnName(nil)
		typ := Pick(g, "INT PRIMARY KEY", "BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY", "INT NOT NULL AUTO_INCREMENT KEY", "SERIAL", "BIGINT SERIAL DEFAULT VALUE", "INT UNIQUE KEY", "VARCHAR(20) NOT NULL PRIMARY KEY",
			"INT AUTO_INCREMENT UNIQUE", "INT NULL SERIAL DEFAULT VALUE", "SERIAL PRIMARY KEY", "INT UNIQUE PRIMARY KEY", "INT NOT NULL UNIQUE UNIQUE", "DECIMAL(9,2) PRIMARY KEY", "DATE NOT NULL UNIQUE", "CHAR(3) CHARACTER SET latin1 COLLATE latin1_bin PRIMARY KEY")
		items, taken = append(items, g.quoted(name)+" "+typ), append(taken, name)
		columns = append(columns, Column{Name: name, DataType: "json"})
	}
	for range 1 + g.Rand.IntN(7) {
		d := g.define(g.columnName(taken), columns)
		items, taken = append(items, g.quoted(d.name)+Pick(g, " ", "\n ", "\t")+d.text), append(taken, d.name)
		columns = append(columns, d.planned())
	}
	primary := len(columns) < 2 || columns[0].DataType != "json"
	for range g.Rand.IntN(3) {
		if c := g.constraint(columns, primary); c != "" {
			at := len(items)
			if g.Chance(10) {
				at = g.Rand.IntN(at + 1)
			}
			items = slices.Insert(items, at, c)
			primary = primary && !strings.Contains(c, "PRIMARY")
		}
	}
	if g.Chance(5) {
		items = append(items, Pick(g, "CHECK (1 = 1)", "CONSTRAINT CHECK ('),(' <> '')"))
	}
	verb, k := "CREATE TABLE", g.tableKey()
	if g.maria && g.Chance(20) {
		verb = "CREATE OR REPLACE TABLE"
		if len(g.st.Tables) > 0 && g.Chance(60) {
			k = g.any().Key()
		}
	}
	g.say(verb, g.Maybe(15, "IF NOT EXISTS"), g.table(k),
		"("+strings.Join(items, Pick(g, ",", ", ", "\n,"))+")", g.skipped(), g.tableOptions())
}

// Key is a new name, or one that exists already.
func (g *Generator) tableKey() Key {
	if len(g.st.Tables) > 0 && g.Chance(5) {
		return g.any().Key()
	}
	return g.newKey()
}

func (g *Generator) tableOptions() string {
	options := []string{g.Maybe(40, Pick(g, "", "DEFAULT ")+g.charsetOption())}
	options = append(options, Pick(g, "", "", "", "ENGINE=InnoDB", "ENGINE InnoDB", "ENGINE=innodb", "engine=MyISAM", g.aria()), g.Maybe(10, "COMMENT="+g.str("it's, a")),
		g.Maybe(5, Pick(g, "ROW_FORMAT=DYNAMIC", "AUTO_INCREMENT=5", "STATS_PERSISTENT=0", "KEY_BLOCK_SIZE=8", "CHECKSUM=1", "MAX_ROWS=100")),
		g.Maybe(8, g.storageOption()))
	if g.maria {
		options = append(options, g.Maybe(4, Pick(g, "PAGE_COMPRESSED=1", "`encrypted`=NO", "TRANSACTIONAL=1")))
	}
	var text strings.Builder
	for _, o := range options {
		if o != "" {
			text.WriteString(Pick(g, " ", " ", ", ") + o)
		}
	}
	return strings.TrimPrefix(text.String(), ",")
}

// storageOption returns a table option that does not affect the definition.
func (g *Generator) storageOption() string {
	option := Pick(g, [2]string{"MIN_ROWS", "1.5"}, [2]string{"AVG_ROW_LENGTH", "0x10"}, [2]string{"PASSWORD", "'x'"}, [2]string{"PACK_KEYS", "DEFAULT"},
		[2]string{"TABLE_CHECKSUM", "1"}, [2]string{"DELAY_KEY_WRITE", "1"}, [2]string{"CONNECTION", "'a'"}, [2]string{"INSERT_METHOD", "FIRST"},
		[2]string{"STATS_SAMPLE_PAGES", "7"}, [2]string{"STATS_AUTO_RECALC", "DEFAULT"}, [2]string{"UNION", "()"}, [2]string{"AUTO_INCREMENT", "9"})
	return option[0] + Pick(g, " ", "=") + option[1]
}

// createPartitioned makes a table whose only key is an integer.
func (g *Generator) createPartitioned() {
	id := g.columnName(nil)
	d := g.defineAs(g.columnName([]string{id}), g.integer(), nil)
	by := Pick(g,
		fmt.Sprintf("HASH (%s) PARTITIONS %d", g.ref(id), 1+g.Rand.IntN(4)),
		fmt.Sprintf("LINEAR HASH (%s) PARTITIONS 3", g.ref(id)),
		fmt.Sprintf("KEY (%s) PARTITIONS 2", g.ref(id)),
		"KEY ALGORITHM=2 () PARTITIONS 2",
		fmt.Sprintf("RANGE (%s) (PARTITION p0 VALUES LESS THAN (10), PARTITION p1 VALUES LESS THAN (100))", g.ref(id)),
		fmt.Sprintf("RANGE COLUMNS (%s) (PARTITION p0 VALUES LESS THAN (10) COMMENT = 'x', PARTITION p1 VALUES LESS THAN (MAXVALUE))", g.ref(id)),
		fmt.Sprintf("LIST (%s) (PARTITION p0 VALUES IN (1,2,3), PARTITION p1 VALUES IN (4,5,6))", g.ref(id)),
		fmt.Sprintf("RANGE (%s) SUBPARTITION BY HASH (%s) SUBPARTITIONS 2 (PARTITION p0 VALUES LESS THAN (50), PARTITION p1 VALUES LESS THAN MAXVALUE)", g.ref(id), g.ref(id)),
	)
	by = "PARTITION BY " + by
	if g.Chance(30) {
		by = "/*!50100 " + by + " */"
	}
	g.say("CREATE TABLE", g.table(g.newKey()), "("+g.quoted(id)+" INT NOT NULL PRIMARY KEY,", g.quoted(d.name), d.text+")", Pick(g, "", "ENGINE=InnoDB", "CHARSET=latin1"), by)
}

// createSelect has rows in the statement itself.
func (g *Generator) createSelect() {
	g.rewritten, g.modes = true, nil
	tb := g.any()
	from := tb.Columns[g.Rand.IntN(len(tb.Columns))]
	list := Pick(g, "*", g.ref(from.Name), g.ref(from.Name)+" AS x, 1 AS y, 'z' AS "+g.quoted(g.fresh("z")), "1 + 1, 2.50 AS d, NOW() AS n, NULL AS nothing, 'text' AS t, 0x41 AS b")
	extra := Pick(g, "", "", "(extra INT) ", "(extra VARCHAR(9) CHARACTER SET latin1 NOT NULL DEFAULT 'x', UNIQUE (extra)) ")
	if strings.Contains(extra, "UNIQUE") {
		list += " FROM " + g.table(tb.Key()) + " LIMIT 1"
	} else {
		list += " FROM " + g.table(tb.Key())
	}
	g.say("CREATE TABLE", g.Maybe(10, "IF NOT EXISTS"), g.table(g.newKey()), extra+g.Maybe(30, "CHARSET=latin1")+Pick(g, " SELECT", " AS SELECT"), list)
}

// temporary makes a temporary table, which may hide another, changes and drops it.
func (g *Generator) temporary() {
	g.rewritten, g.modes = true, nil
	k := g.newKey()
	if g.Chance(50) {
		k = g.any().Key()
	}
	name := g.table(k)
	like := "(a INT, b VARCHAR(9))"
	g.say("CREATE TEMPORARY TABLE", name, like)
	g.say("ALTER TABLE", name, "ADD c INT FIRST, DROP b")
	if g.Chance(30) {
		g.say("TRUNCATE TABLE", name)
	}
	if g.Chance(30) {
		// In the same database: MySQL logs no character set of the table.
		g.say("CREATE TABLE", g.table(Key{k.DB, g.fresh("t")}), "LIKE", name)
	}
	if g.Chance(30) {
		g.say("CREATE INDEX i ON", name, "(a)")
	}
	g.say("DROP", Pick(g, "TEMPORARY ", ""), "TABLE", g.Maybe(50, "IF EXISTS"), name)
}
