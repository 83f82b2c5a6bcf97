package sqlgen

import (
	"fmt"
	"slices"
	"strings"
)

// ChangeRows inserts, updates and deletes some rows of some tables.
func (g *Generator) ChangeRows(st *State) []Statement {
	g.st, g.out = st, nil
	for _, tb := range st.Tables {
		// Rows without a logged column have no bytes, so the binlog does not show their number.
		if tb.hashed() || First(tb.Columns, func(c Column) bool { return !c.Unlogged }) == nil {
			continue
		}
		if len(st.Tables) > 3 && g.Chance(30) {
			continue
		}
		for range 1 + g.Rand.IntN(2) {
			g.insert(tb)
		}
		if g.Chance(70) {
			g.update(tb)
		}
		if g.Chance(40) {
			g.row("DELETE FROM", tb.Quoted(), Pick(g, "LIMIT 1", "LIMIT 2", "LIMIT 1", fmt.Sprintf("WHERE RAND(%d) < 0.3", g.Rand.IntN(100))))
		}
	}
	return g.out
}

// hashed tells a table of MariaDB that has a column of its own in its rows, the
// hash of a unique key on whole texts. It is known that such rows are refused.
func (t *Table) hashed() bool {
	return slices.ContainsFunc(t.Indexes, func(ix Index) bool { return ix.Unique && ix.Kind == "HASH" })
}

// row adds a statement about rows. They IGNORE what does not fit, so that odd
// values get into the tables.
func (g *Generator) row(parts ...string) {
	g.out = append(g.out, Statement{Settings: PlainSession, Text: strings.Join(parts, " ")})
}

func (g *Generator) insert(tb *Table) {
	var names []string
	var columns []*Column
	for i := range tb.Columns {
		c := &tb.Columns[i]
		if tb.Generated(i) || (strings.Contains(c.Extra, "auto_increment") && g.Chance(70)) || g.Chance(8) {
			continue
		}
		names, columns = append(names, Quote(c.Name)), append(columns, c)
	}
	var rows []string
	for range 1 + g.Rand.IntN(3) {
		var values []string
		for _, c := range columns {
			values = append(values, g.Value(c))
		}
		rows = append(rows, "("+strings.Join(values, ",")+")")
	}
	g.row("INSERT IGNORE INTO", tb.Quoted(), "("+strings.Join(names, ",")+") VALUES", strings.Join(rows, ","))
}

func (g *Generator) update(tb *Table) {
	i := g.Rand.IntN(len(tb.Columns))
	if tb.Generated(i) {
		return
	}
	c := &tb.Columns[i]
	g.row("UPDATE IGNORE", tb.Quoted(), "SET", Quote(c.Name), "=", g.Value(c), Pick(g, "LIMIT 1", "LIMIT 3", fmt.Sprintf("WHERE RAND(%d) < 0.5", g.Rand.IntN(100))))
}

// Value is an expression that fits the column, mostly.
func (g *Generator) Value(c *Column) string {
	switch {
	case c.Nullable && g.Chance(15):
		return "NULL"
	case !strings.Contains(c.Extra, "GENERATED") && g.Chance(6):
		return "DEFAULT"
	}
	switch c.DataType {
	case "tinyint", "smallint", "mediumint", "int", "bigint":
		return g.integerValue(c)
	case "decimal":
		return Pick(g, "0", "-0.5", "1.5", "123456789.123456789", "-99999999999999999999999999999999999.9999999", "1e30", "7", fmt.Sprint(g.Rand.IntN(1e6)))
	case "float", "double":
		return Pick(g, "0", "-1.5", "3.14159265358979", "1e-30", "-2.5e30", "16777217", "0.1", fmt.Sprint(g.Rand.NormFloat64()))
	case "bit":
		return Pick(g, "b'0'", "b'1'", "b'101'", "x'FFFFFFFFFFFFFFFF'", fmt.Sprint(g.Rand.IntN(256)))
	case "json":
		return Pick(g, `'{}'`, `'[1, 2.5, null, true, "x"]'`, `'{"b": {"c": [1, -7]}, "a": "é\\\\u0041"}'`, `'"text"'`, `'17'`, `'null'`, `JSON_OBJECT('k', REPEAT('v', 300))`)
	case "vector":
		return g.vectorValue(c)
	case "uuid":
		return Pick(g, "UUID()", "'123e4567-e89b-12d3-a456-426655440000'", "'00000000-0000-0000-0000-000000000000'", "'ffffffff-ffff-ffff-ffff-ffffffffffff'", "'123e4567-e89b-42d3-a456-426655440000'")
	case "inet4":
		return Pick(g, "'0.0.0.0'", "'10.1.2.3'", "'255.255.255.255'")
	case "inet6":
		return Pick(g, "'::'", "'::1'", "'2001:db8::ff00:42:8329'", "'::ffff:192.0.2.1'", "'::192.0.2.1'", "'fe80:0:0:1:0:0:0:1'")
	}
	return g.otherValue(c)
}

func (g *Generator) integerValue(c *Column) string {
	switch g.Rand.IntN(6) {
	case 0:
		return Pick(g, "0", "1", "-1")
	case 1:
		return Pick(g, "127", "-128", "255", "32767", "65535", "8388607", "16777215", "2147483647", "4294967295", "9223372036854775807", "18446744073709551615", "-9223372036854775808")
	}
	if c.DataType == "tinyint" {
		return fmt.Sprint(g.Rand.IntN(100))
	}
	return fmt.Sprint(g.Rand.IntN(30000))
}

func (g *Generator) otherValue(c *Column) string {
	switch c.DataType {
	case "year":
		return Pick(g, "1901", "2155", "2024", "0", "1999")
	case "date":
		return Pick(g, "'0000-00-00'", "'1000-01-01'", "'9999-12-31'", "'2024-02-29'", "'2020-00-10'", "'1970-01-01'")
	case "time":
		return Pick(g, "'-838:59:59'", "'838:59:59'", "'00:00:00'", "'-00:00:00.5'", "'12:34:56.789012'", "'-01:02:03.000001'")
	case "datetime":
		return Pick(g, "'0000-00-00 00:00:00'", "'1000-01-01 00:00:00'", "'9999-12-31 23:59:59'", "'2024-02-29 12:34:56.789012'", "'2020-00-10 01:02:03'", "NOW(6)")
	case "timestamp":
		return Pick(g, "'0000-00-00 00:00:00'", "'1970-01-01 00:00:01'", "'2038-01-19 03:14:07'", "'2024-02-29 12:34:56.789012'", "NOW(6)")
	case "enum", "set":
		return Pick(g, "1", "2", "1", "3", "'a'", "''", "'a,b'")
	case "char", "varchar", "tinytext", "text", "mediumtext", "longtext":
		if g.maria && c.DataType == "longtext" { // it may be JSON
			return Pick(g, `'{}'`, `'[1, "x"]'`, `'"é"'`)
		}
		return g.textValue(c)
	case "binary", "varbinary", "tinyblob", "blob", "mediumblob", "longblob":
		return Pick(g, "''", "x'00'", "x'4100'", "x'FF00FE'", "'abc'", "x'20'", "REPEAT(x'AB', 30)", "RANDOM_BYTES(9)")
	}
	return g.spatialValue(c)
}

func (g *Generator) textValue(c *Column) string {
	samples := map[string][]string{
		"latin1": {"é", "ÿ€"}, "latin2": {"čš"}, "utf8mb3": {"日本", "ключ"}, "utf8mb4": {"😀", "日本", "é"}, "cp932": {"カナ", "ソ①"}, "gbk": {"中文", "誠"},
		"ucs2": {"日本"}, "utf16": {"😀é"}, "utf32": {"😀é"}, "utf16le": {"😀é"}, "cp1251": {"ключ"}, "koi8r": {"ключ"}, "euckr": {"한국"}, "ujis": {"カナ漢"},
		"greek": {"αβγ"}, "hebrew": {"שלום"}, "cp850": {"éü"}, "tis620": {"ไทย"},
	}
	text := Pick(g, append([]string{"", "a", "abc", "it's", "trail  ", " lead", "x\ny", "back\\slash", "0", "Zz"}, samples[c.Charset]...)...)
	s := fmt.Sprintf("_utf8mb4 0x%X", text)
	if text == "" {
		return "''"
	}
	if g.Chance(10) {
		return "REPEAT(" + s + ", 10)" // a TINYTEXT in UTF-32 holds it: cut in a character, it is another one to Java
	}
	return s
}

func (g *Generator) vectorValue(c *Column) string {
	n := 1 + g.Rand.IntN(max(1, min(LengthOf(c), 5)))
	numbers := make([]string, n)
	for i := range numbers {
		numbers[i] = Pick(g, "0", "1.5", "-2.25", "3e10", "0.1")
	}
	return "STRING_TO_VECTOR('[" + strings.Join(numbers, ",") + "]')"
}

func (g *Generator) spatialValue(c *Column) string {
	texts := map[string][]string{
		"point": {"POINT(1 2)", "POINT(-3.5 7)"}, "linestring": {"LINESTRING(0 0,1 1,2 1)"}, "polygon": {"POLYGON((0 0,0 3,3 3,0 0))"},
		"multipoint": {"MULTIPOINT(0 0,1 2)"}, "multilinestring": {"MULTILINESTRING((0 0,1 1),(2 2,3 3))"}, "multipolygon": {"MULTIPOLYGON(((0 0,0 3,3 3,0 0)))"},
		"geometrycollection": {"GEOMETRYCOLLECTION(POINT(1 1),LINESTRING(0 0,1 1))"},
	}
	name := strings.Replace(c.DataType, "geomcollection", "geometrycollection", 1)
	list := texts[name]
	if list == nil {
		list = []string{"POINT(1 2)", "LINESTRING(0 0,1 1)", "POLYGON((0 0,0 3,3 3,0 0))"}
	}
	srid := c.SRS.String
	if !c.SRS.Valid {
		srid = Pick(g, "0", "4326")
	}
	return "ST_GeomFromText('" + Pick(g, list...) + "', " + srid + ")"
}
