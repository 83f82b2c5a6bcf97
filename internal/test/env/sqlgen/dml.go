package sqlgen

import (
	"fmt"
	"slices"
	"strings"
)

// dml generates the statements that write row events. A form may also run DDL, provided that
// the binlog describes every row that it adds or removes.
type dml struct {
	*Generator
	settings string
	drops    []Statement // to run after the comparison
}

// Workload returns a batch for each of n forms, and a last one that drops some of their tables.
func (g *Generator) Workload(st *State, n int) (out []Batch) {
	if len(st.Tables) == 0 {
		return nil
	}
	out = append(out, Batch{Rows: true, Stmts: g.ChangeRows(st)})
	d := &dml{Generator: g}
	for range n {
		g.st, g.out, g.rewritten = st, nil, false
		g.session()
		d.chooseSettings()
		d.form()
		out = append(out, Batch{Rows: true, Stmts: g.out})
	}
	for i := range out {
		for j := range out[i].Stmts {
			// Limit: the binlog omits the changes of cascading foreign keys.
			out[i].Stmts[j].Settings += ", foreign_key_checks=0"
		}
	}
	return append(out, Batch{Stmts: d.drops})
}

func (d *dml) chooseSettings() {
	modes := []string{"NO_AUTO_VALUE_ON_ZERO", "PAD_CHAR_TO_FULL_LENGTH", "NO_UNSIGNED_SUBTRACTION", "TRADITIONAL", "ALLOW_INVALID_DATES"}
	d.modes = slices.Clone(d.modes)
	if d.Chance(25) {
		d.modes = append(d.modes, Pick(d.Generator, append(modes, d.either("TIME_TRUNCATE_FRACTIONAL", d.of("TIME_ROUND_FRACTIONAL", "SIMULTANEOUS_ASSIGNMENT", "EMPTY_STRING_IS_NULL")))...))
	}
	d.settings = "sql_mode='" + strings.Join(d.modes, ",") + "', character_set_client=utf8mb4"
	if !d.maria {
		d.settings += ", sql_generate_invisible_primary_key=OFF, binlog_row_value_options=" + d.of("''", "''", "PARTIAL_JSON")
	}
}

// useDefaultMode is for forms that the server parses differently, or logs rewritten, in some modes.
func (d *dml) useDefaultMode() {
	d.modes = nil
	d.settings = PlainSession + d.either(", sql_generate_invisible_primary_key=OFF", "")
}

func (d *dml) of(list ...string) string { return Pick(d.Generator, list...) }

// either returns the text for the server's flavor.
func (d *dml) either(mysql, mariadb string) string {
	if d.maria {
		return mariadb
	}
	return mysql
}

func words(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " ")
}

// run adds statements.
func (d *dml) run(statements ...string) {
	for _, text := range statements {
		if text != "" {
			d.out = append(d.out, Statement{Use: d.use, Settings: d.settings, Text: text})
		}
	}
}

func (d *dml) form() {
	if d.Chance(72) {
		d.run(d.prefixed(d.topLevel()))
		return
	}
	forms := []func(){
		d.transaction, d.transaction, d.xa, d.locked, d.prepared, d.view, d.view, d.trigger, d.procedure, d.function,
		d.temporaryTable, d.createAndFill, d.load, d.load, d.truncateTable, d.partialJSON, d.otherEngine, d.scheduledEvent, d.binlogStatement,
	}
	if d.maria {
		forms = append(forms, d.compound, d.portion, d.versioned, d.sequence, d.delayed)
	} else {
		forms = append(forms, d.compressed, d.dualityView)
	}
	Pick(d.Generator, forms...)()
}

// statement returns a statement that returns no rows, so a stored program can contain it.
func (d *dml) statement() string { return d.statementOn(d.any()) }

func (d *dml) statementOn(tb *Table) string {
	//nolint:gocritic // a repeated form is picked more often
	return Pick(d.Generator, d.insertValues, d.insertValues, d.insertValues, d.insertSet, d.insertQuery, d.insertQuery, d.updateOne, d.updateOne,
		d.updateJoin, d.updateJoin, d.updateJoin, d.deleteOne, d.deleteJoin, d.deleteJoin)(tb)
}

func (d *dml) topLevel() string {
	tb := d.any()
	switch {
	case d.maria && d.Chance(10):
		return Pick(d.Generator, d.insertValues, d.insertSet, d.insertQuery, d.deleteOne)(tb) + " RETURNING " + d.of("*", "1", d.ref(d.column(tb).Name))
	case d.maria && d.Chance(4):
		return words("ANALYZE", d.Maybe(50, "FORMAT=JSON"), Pick(d.Generator, d.updateOne, d.updateJoin, d.deleteOne, d.deleteJoin)(tb))
	case !d.maria && d.Chance(10):
		with := d.of("WITH w (n) AS (SELECT 0 UNION SELECT 1)", "WITH RECURSIVE w (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM w WHERE n < 1)")
		from := words(d.table(tb.Key()), "a", d.of("JOIN", "LEFT JOIN", "RIGHT JOIN"), "w ON w.n =", d.hash("a.", tb, 5))
		return with + " " + d.of("UPDATE IGNORE "+from+" SET "+d.assignments("a.", tb), "DELETE a FROM "+from+" WHERE w.n = 0")
	}
	return d.statementOn(tb)
}

func (d *dml) column(tb *Table) *Column { return &tb.Columns[d.Rand.IntN(len(tb.Columns))] }

// writable returns most of the columns that accept values, and at least one column.
func (d *dml) writable(tb *Table) (out []*Column) {
	for i := range tb.Columns {
		c := &tb.Columns[i]
		if !tb.Generated(i) && (len(out) == 0 || d.Chance(92)) {
			out = append(out, c)
		}
	}
	if out == nil {
		out = append(out, d.column(tb))
	}
	return out
}

func (d *dml) list(columns []*Column, text func(*Column) string) string {
	var out []string
	for _, c := range columns {
		out = append(out, text(c))
	}
	return strings.Join(out, ", ")
}

func (d *dml) columnList(columns []*Column) string {
	return "(" + d.list(columns, func(c *Column) string { return d.ref(c.Name) }) + ")"
}

// expression is a value for a place that does not allow DEFAULT.
func (d *dml) expression(c *Column) string {
	if v := d.Value(c); v != "DEFAULT" {
		return v
	}
	return d.expression(c)
}

// assignments sets one or two columns. alias is empty or ends in a dot.
func (d *dml) assignments(alias string, tb *Table) string {
	columns := d.writable(tb)
	d.Rand.Shuffle(len(columns), func(i, j int) { columns[i], columns[j] = columns[j], columns[i] })
	return d.list(columns[:min(len(columns), 1+d.Rand.IntN(2))], func(c *Column) string {
		name := alias + d.ref(c.Name)
		if strings.HasSuffix(c.DataType, "int") && d.Chance(30) {
			return name + " = " + name + " DIV 2"
		}
		return name + d.of(" = ", " = ", " := ") + d.Value(c)
	})
}

// hash maps the rows of any table to the numbers below n, so that any two tables can be joined.
func (d *dml) hash(alias string, tb *Table, n int) string {
	c := d.column(tb)
	if !Keyable(c.DataType) {
		return "ISNULL(" + alias + d.ref(c.Name) + ")"
	}
	return fmt.Sprintf("MOD(CRC32(%s%s), %d)", alias, d.ref(c.Name), n)
}

// target names a table, sometimes with a selection of its partitions.
func (d *dml) target(tb *Table) string {
	if len(tb.Partitions) > 0 && d.Chance(30) {
		return d.table(tb.Key()) + " PARTITION (" + d.quoted(d.of(tb.Partitions...)) + ")"
	}
	return d.table(tb.Key())
}

// insertion wraps the rows in INSERT or REPLACE.
func (d *dml) insertion(tb *Table, rows string) string {
	into := words(d.Maybe(80, "INTO"), d.target(tb), rows)
	if d.Chance(20) {
		return words("REPLACE", d.Maybe(10, "LOW_PRIORITY"), into)
	}
	text := words("INSERT", d.Maybe(10, d.of("LOW_PRIORITY", "HIGH_PRIORITY")), d.Maybe(75, "IGNORE"), into)
	if !d.Chance(25) {
		return text
	}
	columns := d.writable(tb)
	switch name := d.ref(Pick(d.Generator, columns...).Name); {
	case strings.Contains(rows, "SELECT"), strings.Contains(rows, "ROW("):
		return text + " ON DUPLICATE KEY UPDATE " + d.assignments(d.table(tb.Key())+".", tb)
	case !d.maria && strings.Contains(rows, name) && d.Chance(50):
		return text + " AS fresh ON DUPLICATE KEY UPDATE " + name + " = fresh." + name
	default:
		return text + " ON DUPLICATE KEY UPDATE " + d.of(d.assignments("", tb), name+" = "+d.either("VALUES", "VALUE")+"("+name+")")
	}
}

func (d *dml) insertValues(tb *Table) string {
	if d.Chance(4) {
		return d.insertion(tb, d.Maybe(50, "() ")+"VALUES ()")
	}
	columns, row := d.writable(tb), d.either(d.Maybe(15, "ROW"), "")
	rows := make([]string, 1+d.Rand.IntN(3))
	for i := range rows {
		rows[i] = row + "(" + d.list(columns, d.Value) + ")"
	}
	keyword := "VALUES"
	if row == "" && d.Chance(15) {
		keyword = "VALUE"
	}
	return d.insertion(tb, words(d.columnList(columns), keyword, strings.Join(rows, ", ")))
}

func (d *dml) insertSet(tb *Table) string {
	return d.insertion(tb, "SET "+d.list(d.writable(tb), func(c *Column) string { return d.ref(c.Name) + " = " + d.Value(c) }))
}

func (d *dml) insertQuery(tb *Table) string {
	columns, other := d.writable(tb), d.any()
	values := "SELECT " + d.list(columns, d.expression)
	own := "SELECT " + d.list(columns, func(c *Column) string { return d.of("a."+d.ref(c.Name), "a."+d.ref(c.Name), d.expression(c)) })
	if !d.maria && d.Chance(8) {
		return words(d.of("INSERT IGNORE", "REPLACE"), d.table(tb.Key()), "TABLE", d.table(tb.Key()), "LIMIT 2")
	}
	return d.insertion(tb, d.columnList(columns)+" "+d.of(
		values+" FROM DUAL WHERE TRUE",
		"("+values+")",
		values+" FROM "+d.table(other.Key())+" b LIMIT 2",
		own+" FROM "+d.join(tb, other)+" LIMIT 2",
		"WITH RECURSIVE w (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM w WHERE n < 2) "+values+" FROM w WHERE TRUE",
		"SELECT * FROM ("+own+" FROM "+d.table(tb.Key())+" a LIMIT 2) u WHERE TRUE",
	))
}

// filter selects some rows of a single-table statement.
func (d *dml) filter(alias string, tb *Table) string {
	other := d.any()
	return d.of(
		"WHERE "+d.hash(alias, tb, 3)+" = 0",
		"ORDER BY "+d.hash(alias, tb, 9)+" DESC LIMIT 2",
		"LIMIT 3",
		"WHERE "+d.hash(alias, tb, 4)+d.of(" IN", " NOT IN", " > ANY")+" (SELECT n FROM (SELECT "+d.hash("b.", other, 4)+" AS n FROM "+d.table(other.Key())+" b LIMIT 2) s)",
		d.of("", "WHERE FALSE", "WHERE EXISTS (SELECT 1 FROM "+d.table(other.Key())+" b WHERE "+d.hash("b.", other, 2)+" = 0) LIMIT 2"),
	)
}

func (d *dml) updateOne(tb *Table) string {
	return words("UPDATE", d.Maybe(10, "LOW_PRIORITY"), d.Maybe(75, "IGNORE"), d.target(tb), d.of("a", "AS a"), "SET", d.assignments(d.of("", "a."), tb), d.filter("a.", tb))
}

func (d *dml) deleteOptions() string {
	return words("DELETE", d.Maybe(10, "LOW_PRIORITY"), d.Maybe(10, "QUICK"), d.Maybe(30, "IGNORE"))
}

func (d *dml) deleteOne(tb *Table) string {
	return words(d.deleteOptions(), "FROM", d.target(tb), d.filter("", tb))
}

// join joins two tables under the aliases a and b, and sometimes a third relation.
func (d *dml) join(a, b *Table) string {
	left, right := d.target(a)+" a", d.target(b)+" AS b"
	on := "ON " + d.hash("a.", a, 4) + " = " + d.hash("b.", b, 5)
	outer := d.of("LEFT JOIN", "LEFT OUTER JOIN", "RIGHT JOIN", "RIGHT OUTER JOIN")
	if c := d.column(a); a == b && Keyable(c.DataType) && d.Chance(30) {
		on = "USING (" + d.ref(c.Name) + ")"
	}
	third := d.any()
	text := d.of(
		words(left, outer, right, on), words(left, outer, right, on), words(right, outer, left, on),
		words(left, d.of("JOIN", "INNER JOIN", "CROSS JOIN", "STRAIGHT_JOIN"), right, on),
		words(left+d.of(",", " CROSS JOIN"), right),
		words(left, "NATURAL", d.of("JOIN", outer), right),
		words("{ OJ", left, "LEFT OUTER JOIN", right, on, "}"),
		words(d.table(third.Key()), "c", outer, "("+left, d.of("JOIN", outer), right, on+") ON", d.hash("c.", third, 3), "=", d.hash("a.", a, 3)),
	)
	if strings.Contains(text, ", "+right) || text[0] == '{' || !d.Chance(25) {
		return text
	}
	extra := d.of("(SELECT 0 AS n UNION SELECT 1) x", `JSON_TABLE('[0, 1]', '$[*]' COLUMNS (n INT PATH '$')) x`, d.either("LATERAL (SELECT 1 AS n) x", "(WITH w AS (SELECT 1 AS n) SELECT n FROM w) x"))
	return words(text, d.of("JOIN", "LEFT JOIN", "RIGHT JOIN"), extra, "ON x.n =", d.hash("b.", b, 3))
}

func (d *dml) updateJoin(a *Table) string {
	b := d.any()
	set := d.of(d.assignments("a.", a), d.assignments("b.", b), d.assignments("a.", a)+", "+d.assignments("b.", b))
	return words("UPDATE", d.Maybe(75, "IGNORE"), d.join(a, b), "SET", set, d.Maybe(40, "WHERE "+d.hash("a.", a, 2)+" = 0"))
}

func (d *dml) deleteJoin(a *Table) string {
	b := d.any()
	targets, from := d.of("a", "b", "a, b", "b.*, a.*"), d.join(a, b)
	return words(d.deleteOptions(), d.of(targets+" FROM "+from, "FROM "+targets+" USING "+from), d.Maybe(85, "WHERE "+d.hash("a.", a, 3)+" = 0"))
}
