package sqlgen

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// defined is a column definition as it is written.
type defined struct {
	name      string
	typ       typed
	text      string // without the name
	nullable  bool
	generated bool
}

// define makes up a column; others are columns that expressions may use.
func (g *Generator) define(name string, others []Column) defined {
	return g.defineAs(name, g.newType(), others)
}

func (g *Generator) defineAs(name string, typ typed, others []Column) defined {
	d := defined{name: name, typ: typ, nullable: true}
	if g.Chance(10) {
		return g.defineGenerated(d, others)
	}
	var attributes []string
	switch {
	case g.Chance(35):
		attributes, d.nullable = append(attributes, "NOT NULL"), false
	case g.Chance(20):
		attributes = append(attributes, Pick(g, "NULL", "NULL", "NOT NULL NULL"))
	}
	if text := g.defaultClause(&d); text != "" {
		attributes = append(attributes, text)
	}
	if g.Chance(5) {
		attributes = append(attributes, "INVISIBLE")
	} else if !g.maria && g.Chance(3) {
		attributes = append(attributes, "VISIBLE")
	}
	attributes = append(attributes, g.harmless()...)
	g.Rand.Shuffle(len(attributes), func(i, j int) { attributes[i], attributes[j] = attributes[j], attributes[i] })
	for i := range attributes {
		attributes[i] = g.exec(attributes[i])
	}
	d.text = strings.Join(append([]string{typ.text}, attributes...), " ")
	return d
}

// harmless are attributes that say nothing of the shape.
func (g *Generator) harmless() (out []string) {
	if g.Chance(10) {
		out = append(out, "COMMENT "+g.str(Pick(g, "", "x", "it's", "a,b)", "DEFAULT 1", "/* c */", "FIRST")))
	}
	if !g.maria && g.Chance(3) {
		out = append(out, Pick(g, "COLUMN_FORMAT DYNAMIC", "STORAGE DISK", "COLUMN_FORMAT DEFAULT STORAGE MEMORY", "ENGINE_ATTRIBUTE '{}'",
			"NOT SECONDARY", "SECONDARY_ENGINE_ATTRIBUTE = '{}'"))
	}
	if !g.maria && g.Chance(3) { // MariaDB wants it last
		out = append(out, Pick(g, "CHECK (1 > 0)", "CHECK (length('),(') = 3)", "CONSTRAINT CHECK (2 > 1) NOT ENFORCED"))
	}
	return out
}

func (g *Generator) defineGenerated(d defined, others []Column) defined {
	d.generated = true
	d.typ = Pick(g, typed{text: "INT", class: "int"}, typed{text: "BIGINT UNSIGNED", class: "int"}, typed{text: "VARCHAR(40)", class: "char", size: 40}, typed{text: "DECIMAL(12,2)", class: "decimal", size: 12, scale: 2})
	expression := Pick(g, "(1 + 2)", "( 7 )")
	if d.typ.class == "char" {
		expression = Pick(g, "(concat('a,b', ')'))", "('x')")
	}
	if i := slices.IndexFunc(others, func(c Column) bool { return strings.HasSuffix(c.DataType, "int") && !strings.Contains(c.Extra, "auto") }); i >= 0 && g.Chance(70) {
		expression = Pick(g, "("+g.ref(others[i].Name)+" DIV 3)", "(abs("+g.ref(others[i].Name)+") % 7)")
		if d.typ.class == "char" {
			expression = "(concat(" + g.ref(others[i].Name) + ", '-'))"
		}
	}
	kind := Pick(g, "", " VIRTUAL", " STORED", " STORED")
	if g.maria {
		kind = Pick(g, "", " VIRTUAL", " STORED", " PERSISTENT")
	}
	d.text = d.typ.text + Pick(g, "", " GENERATED ALWAYS") + " AS " + expression + g.exec(kind)
	if !g.maria && g.Chance(20) {
		d.text += " NOT NULL"
		d.nullable = false
	}
	if g.Chance(10) {
		d.text += " INVISIBLE"
	}
	return d
}

// defaultClause is a DEFAULT, with ON UPDATE now and then, or "".
func (g *Generator) defaultClause(d *defined) string {
	if g.Chance(55) {
		return ""
	}
	if d.nullable && g.Chance(20) {
		return "DEFAULT NULL"
	}
	if text := g.now(d.typ); text != "" && g.Chance(60) {
		return "DEFAULT " + text + g.Maybe(40, " ON UPDATE "+g.now(d.typ))
	}
	if g.maria && d.typ.class == "int" && g.Chance(25) {
		return "DEFAULT " + Pick(g, "@@protocol_version", "@@GLOBAL.protocol_version", "@`a b`", "@v.w", "CAST('7' AS SIGNED)", "{fn abs(1)}",
			"CASE WHEN 1 THEN 2 END", "CASE 1 WHEN 2 THEN CASE WHEN 3 THEN NULL END ELSE (4) END")
	}
	if g.Chance(15) {
		return g.expressionDefault(d.typ)
	}
	if text := g.defaultLiteral(d.typ); text != "" {
		return "DEFAULT " + text
	}
	return ""
}

// now is the present time for a column that can have it.
func (g *Generator) now(typ typed) string {
	if typ.class != "datetime" && typ.class != "timestamp" {
		return ""
	}
	word := Pick(g, "CURRENT_TIMESTAMP", "NOW", "LOCALTIME", "LOCALTIMESTAMP", "current_timestamp")
	switch {
	case typ.scale > 0:
		return fmt.Sprintf("%s(%d)", word, typ.scale)
	case word == "NOW":
		return "NOW()"
	}
	return word + g.Maybe(50, "()")
}

func (g *Generator) expressionDefault(typ typed) string {
	text := ""
	switch typ.class {
	case "int", "float", "decimal":
		text = Pick(g, "(1 + 1)", "(abs(-3))", "((2) * (3))")
	case "char", "text":
		text = Pick(g, "(concat('a', ')'))", "(left(uuid(), 1))")
	case "blob":
		text = "(unhex('41'))"
	case "json":
		text = "('{}')"
	case "date":
		text = "(curdate())"
	case "uuid":
		text = Pick(g, "(uuid())", "uuid()")
	default:
		return ""
	}
	if call := strings.TrimSuffix(strings.TrimPrefix(text, "("), ")"); g.maria && strings.HasSuffix(call, ")") && call[0] != '(' && g.Chance(50) {
		text = call
	}
	return "DEFAULT " + text
}

// defaultLiteral is a literal in the form that the server prints it in.
func (g *Generator) defaultLiteral(typ typed) string {
	zeros := func(s string) string {
		if typ.scale > 0 {
			s += "." + strings.Repeat("0", typ.scale)
		}
		return s
	}
	switch typ.class {
	case "bool":
		return Pick(g, "TRUE", "FALSE", "true", "0", "1", "'1'")
	case "int":
		return Pick(g, "0", "7", "'5'", "+3", "100", "x'41'", "0x10", "1e1")
	case "decimal":
		return Pick(g, zeros("7"), "'"+zeros("3")+"'", "0")
	case "float":
		return Pick(g, "0", "1.5", "'2.5'", "1e2", "25e-1")
	case "bit":
		return Pick(g, "b'1'", "b'0'", "0b1", "1")
	case "year":
		return Pick(g, "2001", "'1999'")
	case "date":
		return Pick(g, "'2020-02-03'", "DATE '2021-12-31'", g.str("1970-01-01"), "{d '2022-03-04'}")
	case "time":
		return Pick(g, "'"+zeros("10:11:12")+"'", "'"+zeros("-01:00:00")+"'")
	case "datetime", "timestamp":
		return Pick(g, "'"+zeros("2020-02-03 04:05:06")+"'", "TIMESTAMP '"+zeros("2021-12-31 01:02:03")+"'")
	case "enum":
		return g.str(Pick(g, typ.members...))
	case "set":
		if m := Pick(g, typ.members...); m != "" {
			return g.str(m)
		}
		return "''"
	case "uuid":
		return "'123e4567-e89b-12d3-a456-426655440000'"
	case "inet4":
		return "'10.0.0.1'"
	case "inet6":
		return "'::1'"
	}
	return g.defaultString(typ)
}

func (g *Generator) defaultString(typ typed) string {
	switch {
	case typ.class != "char" && typ.class != "binary" && (!g.maria || (typ.class != "text" && typ.class != "blob")):
		return ""
	case typ.size < 12 || typ.class == "binary":
		return Pick(g, "''", "'a'", `'%'`, g.str("'"))
	}
	return Pick(g, "''", g.str("it's"), g.str(`d"q`), g.str(`b\s`), g.str("a,b)"), g.str("-- no"), "N'n'", "_latin1'x'", "'a' 'b'", g.str("/*c*/"), g.str("`t`"))
}

// part is a key part on a column of the type that DATA_TYPE names.
func (g *Generator) part(name, dataType string, length int) string {
	n := g.ref(name)
	switch {
	case strings.HasSuffix(dataType, "text") || strings.HasSuffix(dataType, "blob"):
		return n + fmt.Sprintf("(%d)", 1+g.Rand.IntN(5))
	case strings.HasSuffix(dataType, "char") && length > 150:
		return n + "(10)"
	case strings.HasSuffix(dataType, "char") && length > 5 && g.Chance(15):
		return n + " (3)"
	}
	return n + Pick(g, "", "", "", " ASC", " DESC")
}

// Keyable reports whether a column of the type can be part of an ordinary key.
func Keyable(dataType string) bool {
	switch dataType {
	case "json", "vector", "geometry", "point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon", "geomcollection", "geometrycollection":
		return false
	}
	return true
}

// LengthOf is the number in parentheses of COLUMN_TYPE.
func LengthOf(c *Column) int {
	_, rest, _ := strings.Cut(c.ColumnType, "(")
	digits, _, _ := strings.Cut(rest, ")")
	n, err := strconv.Atoi(digits)
	if err != nil {
		return 0
	}
	return n
}

// parts chooses the parts of a key among columns.
func (g *Generator) parts(columns []Column) string {
	var able []Column
	for _, c := range columns {
		if Keyable(c.DataType) {
			able = append(able, c)
		}
	}
	if len(able) == 0 {
		return ""
	}
	g.Rand.Shuffle(len(able), func(i, j int) { able[i], able[j] = able[j], able[i] })
	var out []string
	for i := range able[:min(len(able), 1+g.Rand.IntN(3))] {
		out = append(out, g.part(able[i].Name, able[i].DataType, LengthOf(&able[i])))
	}
	return strings.Join(out, ", ")
}

// constraint makes up an index on columns, "" when none can be.
func (g *Generator) constraint(columns []Column, primary bool) string {
	parts := g.parts(columns)
	name := Pick(g, "", g.quoted(g.fresh("k")), g.quoted(g.fresh("i")))
	using := Pick(g, "", "", "", " USING BTREE", " COMMENT 'x'", " KEY_BLOCK_SIZE=8")
	special := g.Rand.IntN(10)
	switch {
	case special == 0:
		if c := First(columns, func(c Column) bool {
			return strings.HasSuffix(c.DataType, "char") || strings.HasSuffix(c.DataType, "text")
		}); c != nil {
			return "FULLTEXT " + Pick(g, "KEY ", "INDEX ", "") + name + " (" + g.quoted(c.Name) + ")"
		}
	case special == 1:
		if c := First(columns, func(c Column) bool {
			return !Keyable(c.DataType) && c.DataType != "json" && c.DataType != "vector" && !c.Nullable
		}); c != nil {
			return "SPATIAL " + Pick(g, "KEY ", "INDEX ", "") + name + " (" + g.quoted(c.Name) + ")"
		}
	case special == 2 && !g.maria:
		if c := First(columns, func(c Column) bool { return strings.HasSuffix(c.DataType, "int") }); c != nil {
			return Pick(g, "UNIQUE ", "", "") + "KEY " + name + " ((" + g.ref(c.Name) + " + 1)" + Pick(g, "", " DESC") + ")" + Pick(g, "", "", " INVISIBLE")
		}
	}
	switch {
	case parts == "":
		return ""
	case primary && g.Chance(50):
		return Pick(g, "", "CONSTRAINT ", "CONSTRAINT "+g.quoted(g.fresh("pk"))+" ") + "PRIMARY KEY (" + parts + ")" + using
	case g.Chance(50):
		return Pick(g, "", "", "CONSTRAINT "+g.quoted(g.fresh("u"))+" ") + "UNIQUE " + Pick(g, "KEY ", "INDEX ", "") + name + " (" + parts + ")" + using
	}
	return Pick(g, "KEY ", "INDEX ") + name + Pick(g, "", " USING BTREE") + " (" + parts + ")"
}

// First returns the first matching column, or nil.
func First(columns []Column, is func(Column) bool) *Column {
	if i := slices.IndexFunc(columns, is); i >= 0 {
		return &columns[i]
	}
	return nil
}
