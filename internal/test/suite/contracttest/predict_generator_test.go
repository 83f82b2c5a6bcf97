package contracttest_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// family is a field type with related column types. The first column type fits the field, and the
// others lie on both sides of its limit.
type family struct {
	fieldType   string
	selected    string // the SQL expression that returns a column as the field's JSON value
	columnTypes string
}

var families = []family{
	{"int64", "%s+0", "INT;BIGINT;INT UNSIGNED;BIGINT UNSIGNED;DECIMAL(18);DECIMAL(19);INT8"},
	{"int32", "%s+0", "SMALLINT;INTEGER;MEDIUMINT UNSIGNED;INT UNSIGNED;INT(5) ZEROFILL;YEAR;BIT(31);BIT(32)"},
	{"decimal(14,3)", "%s+0", "DECIMAL(10,2);NUMERIC(14,3);DECIMAL(14,2);DECIMAL(8,4);DECIMAL;INT"},
	{"decimal(40,5)", "%s+0", "BIGINT UNSIGNED;DECIMAL(30,2);DECIMAL(40,5);DECIMAL(41,5);BIT(64)"},
	{"float32", "%s+0e0", "FLOAT;FLOAT(24);FLOAT(25);MEDIUMINT;REAL"},
	{"float64", "%s+0e0", "FLOAT;DOUBLE;REAL;FLOAT(40);INT;BIGINT"},
	{"boolean", "IF(%s, 'true', 'false')", "BOOL;TINYINT(1);TINYINT(1) UNSIGNED;BIT;BIT(2)"},
	{"string", "%s", "VARCHAR(20);CHAR(30);TEXT;VARCHAR(40) CHARSET latin1;ENUM('a','b');ENUM('c','b','a');SET('a','b');CHAR(9) CHARSET binary"},
	{"json", "%s", "JSON;LONGTEXT;TEXT"},
	{"bytes", "TO_BASE64(%s)", "VARBINARY(20);BINARY(12);BLOB;POINT;TINYTEXT"},
	{"date", "DATEDIFF(%s, '1970-01-01')", "DATE;DATETIME"},
	{"time", "TIMESTAMPDIFF(MICROSECOND, '2000-01-01', TIMESTAMP('2000-01-01', %s))", "TIME;TIME(3);TIME(6)"},
	{"timestamp", "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', %s)", "DATETIME;DATETIME(3);DATETIME(6);TIMESTAMP;TIMESTAMP(6);DATE"},
}

// field is a field of the contract. The names of its past and future columns start with its name.
type field struct {
	family
	name                        string
	from                        []string
	optional, droppable, masked bool
}

// scenario is a random contract and a generator of statements for its table. Field a is the key,
// and the condition reads field b.
type scenario struct {
	*rand.Rand
	fields           []field
	tables           []string
	filtered, stream bool
	twoSources       bool // the contract also publishes the table other
}

var tableNames = []string{"orders", "purchases", "other", "ghost"}

func pick[T any](s *scenario, options ...T) T { return options[s.IntN(len(options))] }

func (s *scenario) oneIn(n int) bool { return s.IntN(n) == 0 }

func newScenario(seed, server uint64) *scenario {
	s := &scenario{Rand: rand.New(rand.NewPCG(seed, server))}
	s.tables, s.filtered, s.stream = tableNames[:1+s.IntN(2)], s.oneIn(2), s.oneIn(4)
	for i, name := range strings.Fields("a b c d e f") {
		f := field{family: families[i], name: name, from: []string{name}}
		if i >= 2 {
			f.family, f.optional = pick(s, families...), s.oneIn(2)
			f.droppable = f.optional && s.oneIn(2)
		}
		if !s.oneIn(4) {
			f.from = []string{name + "_new", name}
		}
		f.masked = f.fieldType == "string" && !s.oneIn(3)
		s.fields = append(s.fields, f)
	}
	s.twoSources = s.stream && s.oneIn(2)
	return s
}

func (s *scenario) contract() string {
	lines := []string{"fields:"}
	for _, f := range s.fields {
		from := strings.Join(f.from, ", ")
		if f.droppable {
			from += ", null"
		}
		lines = append(lines, fmt.Sprintf("  - {name: %s, type: %q, from: [%s], optional: %t}", f.name, f.fieldType, from, f.optional))
	}
	if s.filtered {
		lines = append(lines, "where: b > 0")
	}
	head, table := "topic: "+publishedTopic+"\nkey: a\n", "table: [shop."+strings.Join(s.tables, ", shop.")+"]"
	if s.twoSources {
		return head + fmt.Sprintf("tables:\n- name: first\n  %s\n  %s\n- name: second\n  table: shop.other\n  %[2]s", table, strings.Join(lines, "\n  "))
	}
	if s.stream {
		head += "kind: stream\n"
	}
	return head + table + "\n" + strings.Join(lines, "\n")
}

func (s *scenario) properties() map[string]string {
	props := map[string]string{"cdcd.contracts": s.contract()}
	for _, p := range [][2]string{
		{"table.exclude.list", "shop.(orders|purchases|ghost)"},
		{"column.exclude.list", `shop\..*\.x`},
		{"time.precision.mode", "connect"},
		{"decimal.handling.mode", "string"},
		{"bigint.unsigned.handling.mode", "precise"},
		{"column.propagate.source.type", ".*"},
		{"include.schema.comments", "true"},
	} {
		if s.oneIn(6) {
			props[p[0]] = p[1]
		}
	}
	var masked []string
	for _, f := range s.fields {
		if f.masked {
			masked = append(masked, `shop\..*\.`+f.name+"(_new)?")
		}
	}
	if masked != nil {
		props["column.mask.with.3.chars"] = strings.Join(masked, ",")
	}
	return props
}

func (s *scenario) createTable(name string) string {
	var columns []string
	for _, f := range s.fields {
		typ, _, _ := strings.Cut(f.columnTypes, ";")
		if !f.optional {
			typ += " NOT NULL"
		}
		columns = append(columns, f.name+" "+typ)
	}
	return fmt.Sprintf("CREATE TABLE %s (%s, x %s, %s)", name, strings.Join(columns, ", "), s.definition("x"),
		pick(s, "PRIMARY KEY (a)", "PRIMARY KEY (a)", "UNIQUE u (a)", "PRIMARY KEY (b), UNIQUE u (a)"))
}

// replaceTable omits the options that can be invalid, because MariaDB drops the old table even if
// it rejects the new one.
func (s *scenario) replaceTable(name string) string {
	return strings.NewReplacer("CREATE", "CREATE OR REPLACE", " DEFAULT 1", "", " INVISIBLE", "").Replace(s.createTable(name))
}

// definition returns a column definition, usually from the family of the column's field.
func (s *scenario) definition(column string) string {
	f := field{family: pick(s, families...), optional: true}
	if i := int(strings.ToLower(column)[0] - 'a'); i < len(s.fields) && !s.oneIn(8) {
		f = s.fields[i]
	}
	null := " NOT NULL"
	if (f.optional && s.oneIn(2)) || s.oneIn(8) {
		null = pick(s, "", " NULL")
	}
	return pick(s, strings.Split(f.columnTypes, ";")...) + null + pick(s, "", "", "", "", " DEFAULT 1", " COMMENT 'a; b'", " INVISIBLE")
}

func (s *scenario) alterClause(columns []column) string {
	name, added := pick(s, columns...).name, pick(s, "x", "y", "z", "c", "d_new")
	renamed := pick(s, name[:1]+"_new", name[:1]+"_new", name[:1], strings.ToUpper(name), name[:1]+"_old")
	place := pick(s, "", "", " FIRST", " AFTER "+pick(s, columns...).name)
	switch s.IntN(12) {
	case 0, 1, 2:
		return fmt.Sprintf("MODIFY %#q %s%s", name, s.definition(name), place)
	case 3:
		return fmt.Sprintf("CHANGE %s %s %s%s", name, renamed, s.definition(name), place)
	case 4, 5:
		return fmt.Sprintf("RENAME COLUMN %s TO %s", name, renamed)
	case 6, 7:
		return fmt.Sprintf("ADD %s%s %s%s", pick(s, "", "COLUMN ", "IF NOT EXISTS "), added, s.definition(added), place)
	case 8:
		return "DROP " + pick(s, "", "COLUMN ", "IF EXISTS ") + pick(s, name, added)
	case 9:
		return pick(s, "DROP PRIMARY KEY", "DROP INDEX u", "ADD UNIQUE (a)", "ADD INDEX ("+name+")", "RENAME INDEX u TO v", "DROP PRIMARY KEY, ADD PRIMARY KEY (a, "+name+")")
	case 10:
		return "ALTER " + name + pick(s, " SET DEFAULT 1", " DROP DEFAULT")
	}
	return pick(s, "ENGINE=InnoDB", "COMMENT 'table'", "CONVERT TO CHARACTER SET utf8mb4", "DEFAULT CHARSET latin1", "ADD y CHAR(32) AS (HEX(b)) VIRTUAL")
}

// nextStatements returns statements for the current tables. The server may reject some of them.
func (s *scenario) nextStatements(tables []table, first bool) []string {
	t := pick(s, tables...)
	if !s.oneIn(3) {
		t = tables[slices.IndexFunc(tables, s.publishes)]
	}
	name, target, clauses := pick(s, t.name, "`shop`.`"+t.name+"`"), pick(s, tableNames...), s.alterClause(t.columns)
	for s.oneIn(4) {
		clauses += ", " + s.alterClause(t.columns)
	}
	switch s.IntN(12) {
	case 0:
		from := "LIKE "
		if first { // the server logs this in its own spelling, which the check knows only from the dump
			from = "(UNIQUE u (a)) SELECT * FROM "
		}
		return []string{
			"CREATE TABLE ghost " + from + name, "ALTER TABLE ghost " + clauses,
			fmt.Sprintf("RENAME TABLE %s TO retired, ghost TO %[1]s", name), "DROP TABLE IF EXISTS retired",
		}
	case 1:
		return []string{pick(s, "RENAME TABLE "+name+" TO ", "ALTER TABLE "+name+" "+clauses+", RENAME ") + target}
	case 2:
		return []string{pick(s, "TRUNCATE "+name, "DROP TABLE IF EXISTS "+target, s.createTable("IF NOT EXISTS "+target),
			s.replaceTable(target), "CREATE UNIQUE INDEX u ON "+name+" (a)", "DROP INDEX u ON "+name,
			fmt.Sprintf("RENAME TABLE %s TO swap, other TO %[1]s, swap TO other", name))}
	case 3:
		return []string{pick(s, "/*!50100 ALTER TABLE "+name+" "+clauses+" */", "/*!80000 ALTER TABLE "+name+" "+clauses+" */", "/*M! ALTER TABLE "+name+" "+clauses+" */",
			"SET STATEMENT lock_wait_timeout=60 FOR ALTER TABLE "+name+" "+clauses, "OPTIMIZE TABLE "+name)}
	}
	return []string{"ALTER TABLE " + name + " " + clauses}
}

func (s *scenario) publishes(t table) bool {
	return slices.Contains(s.tables, t.name) || (s.twoSources && t.name == "other")
}

// value returns an SQL value for a column. Without strict mode, the server clamps a number to the
// column's range, so the extremes of every type are frequent.
func (s *scenario) value(c column) string {
	switch {
	case c.nullable && s.oneIn(4):
		return "NULL"
	case c.hasType("tinyint"):
		return pick(s, "0", "1")
	case c.hasType("enum", "set"):
		return pick(s, "'a'", "'b'")
	case c.hasType("json", "longtext"):
		return pick(s, `'{"a": [1, "é"]}'`, "'[]'")
	case c.hasType("date", "timestamp"):
		return pick(s, "'1999-12-31 23:59:58.123456'", "'2024-02-29 01:02:03'")
	case c.hasType("time"):
		return pick(s, "'23:59:58.123456'", "'-500:00:01'")
	case c.hasType("point"):
		return "POINT(1, 2)"
	case c.hasType("char", "text", "binary", "blob"):
		return pick(s, "''", `'é"'`, "'abc'")
	}
	return pick(s, "1e38", "-1e38", "0", "12.3456", "7")
}
