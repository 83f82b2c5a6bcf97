package ddlfuzz_test

import (
	"fmt"
	"slices"
	"strings"
)

// dml generates the statements that write row events. A form may also run DDL, provided that
// the binlog describes every row that it adds or removes.
type dml struct {
	*generator
	settings string
	drops    []stmt // to run after the comparison
}

// workload returns a batch for each of n forms, and a last one that drops some of their tables.
func (g *generator) workload(st *state, n int) (out []batch) {
	if len(st.tables) == 0 {
		return nil
	}
	out = append(out, batch{rows: true, stmts: g.changeRows(st)})
	d := &dml{generator: g}
	for range n {
		g.st, g.out, g.rewritten = st, nil, false
		g.session()
		d.chooseSettings()
		d.form()
		out = append(out, batch{rows: true, stmts: g.out})
	}
	for i := range out {
		for j := range out[i].stmts {
			// Limit: the binlog omits the changes of cascading foreign keys.
			out[i].stmts[j].settings += ", foreign_key_checks=0"
		}
	}
	return append(out, batch{stmts: d.drops})
}

func (d *dml) chooseSettings() {
	modes := []string{"NO_AUTO_VALUE_ON_ZERO", "PAD_CHAR_TO_FULL_LENGTH", "NO_UNSIGNED_SUBTRACTION", "TRADITIONAL", "ALLOW_INVALID_DATES"}
	d.modes = slices.Clone(d.modes)
	if d.chance(25) {
		d.modes = append(d.modes, pick(d.generator, append(modes, d.either("TIME_TRUNCATE_FRACTIONAL", d.of("TIME_ROUND_FRACTIONAL", "SIMULTANEOUS_ASSIGNMENT", "EMPTY_STRING_IS_NULL")))...))
	}
	d.settings = "sql_mode='" + strings.Join(d.modes, ",") + "', character_set_client=utf8mb4"
	if !d.maria {
		d.settings += ", sql_generate_invisible_primary_key=OFF, binlog_row_value_options=" + d.of("''", "''", "PARTIAL_JSON")
	}
}

// useDefaultMode is for forms that the server parses differently, or logs rewritten, in some modes.
func (d *dml) useDefaultMode() {
	d.modes = nil
	d.settings = plainSession + d.either(", sql_generate_invisible_primary_key=OFF", "")
}

func (d *dml) of(list ...string) string { return pick(d.generator, list...) }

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
			d.out = append(d.out, stmt{use: d.use, settings: d.settings, text: text})
		}
	}
}

func (d *dml) form() {
	if d.chance(72) {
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
	pick(d.generator, forms...)()
}

// statement returns a statement that returns no rows, so a stored program can contain it.
func (d *dml) statement() string { return d.statementOn(d.any()) }

func (d *dml) statementOn(tb *table) string {
	//nolint:gocritic // a repeated form is picked more often
	return pick(d.generator, d.insertValues, d.insertValues, d.insertValues, d.insertSet, d.insertQuery, d.insertQuery, d.updateOne, d.updateOne,
		d.updateJoin, d.updateJoin, d.updateJoin, d.deleteOne, d.deleteJoin, d.deleteJoin)(tb)
}

func (d *dml) topLevel() string {
	tb := d.any()
	switch {
	case d.maria && d.chance(10):
		return pick(d.generator, d.insertValues, d.insertSet, d.insertQuery, d.deleteOne)(tb) + " RETURNING " + d.of("*", "1", d.ref(d.column(tb).name))
	case d.maria && d.chance(4):
		return words("ANALYZE", d.maybe(50, "FORMAT=JSON"), pick(d.generator, d.updateOne, d.updateJoin, d.deleteOne, d.deleteJoin)(tb))
	case !d.maria && d.chance(10):
		with := d.of("WITH w (n) AS (SELECT 0 UNION SELECT 1)", "WITH RECURSIVE w (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM w WHERE n < 1)")
		from := words(d.table(tb.key()), "a", d.of("JOIN", "LEFT JOIN", "RIGHT JOIN"), "w ON w.n =", d.hash("a.", tb, 5))
		return with + " " + d.of("UPDATE IGNORE "+from+" SET "+d.assignments("a.", tb), "DELETE a FROM "+from+" WHERE w.n = 0")
	}
	return d.statementOn(tb)
}

func (d *dml) column(tb *table) *column { return &tb.columns[d.r.IntN(len(tb.columns))] }

// writable returns most of the columns that accept values, and at least one column.
func (d *dml) writable(tb *table) (out []*column) {
	for i := range tb.columns {
		if c := &tb.columns[i]; !tb.generated(i) && (len(out) == 0 || d.chance(92)) {
			out = append(out, c)
		}
	}
	if out == nil {
		out = append(out, d.column(tb))
	}
	return out
}

func (d *dml) list(columns []*column, text func(*column) string) string {
	var out []string
	for _, c := range columns {
		out = append(out, text(c))
	}
	return strings.Join(out, ", ")
}

func (d *dml) columnList(columns []*column) string {
	return "(" + d.list(columns, func(c *column) string { return d.ref(c.name) }) + ")"
}

// expression is a value for a place that does not allow DEFAULT.
func (d *dml) expression(c *column) string {
	if v := d.value(c); v != "DEFAULT" {
		return v
	}
	return d.expression(c)
}

// assignments sets one or two columns. alias is empty or ends in a dot.
func (d *dml) assignments(alias string, tb *table) string {
	columns := d.writable(tb)
	d.r.Shuffle(len(columns), func(i, j int) { columns[i], columns[j] = columns[j], columns[i] })
	return d.list(columns[:min(len(columns), 1+d.r.IntN(2))], func(c *column) string {
		name := alias + d.ref(c.name)
		if strings.HasSuffix(c.dataType, "int") && d.chance(30) {
			return name + " = " + name + " DIV 2"
		}
		return name + d.of(" = ", " = ", " := ") + d.value(c)
	})
}

// hash maps the rows of any table to the numbers below n, so that any two tables can be joined.
func (d *dml) hash(alias string, tb *table, n int) string {
	c := d.column(tb)
	if !keyable(c.dataType) {
		return "ISNULL(" + alias + d.ref(c.name) + ")"
	}
	return fmt.Sprintf("MOD(CRC32(%s%s), %d)", alias, d.ref(c.name), n)
}

// target names a table, sometimes with a selection of its partitions.
func (d *dml) target(tb *table) string {
	if len(tb.partitions) > 0 && d.chance(30) {
		return d.table(tb.key()) + " PARTITION (" + d.quoted(d.of(tb.partitions...)) + ")"
	}
	return d.table(tb.key())
}

// insertion wraps the rows in INSERT or REPLACE.
func (d *dml) insertion(tb *table, rows string) string {
	into := words(d.maybe(80, "INTO"), d.target(tb), rows)
	if d.chance(20) {
		return words("REPLACE", d.maybe(10, "LOW_PRIORITY"), into)
	}
	text := words("INSERT", d.maybe(10, d.of("LOW_PRIORITY", "HIGH_PRIORITY")), d.maybe(75, "IGNORE"), into)
	if !d.chance(25) {
		return text
	}
	columns := d.writable(tb)
	switch name := d.ref(pick(d.generator, columns...).name); {
	case strings.Contains(rows, "SELECT"), strings.Contains(rows, "ROW("):
		return text + " ON DUPLICATE KEY UPDATE " + d.assignments(d.table(tb.key())+".", tb)
	case !d.maria && strings.Contains(rows, name) && d.chance(50):
		return text + " AS fresh ON DUPLICATE KEY UPDATE " + name + " = fresh." + name
	default:
		return text + " ON DUPLICATE KEY UPDATE " + d.of(d.assignments("", tb), name+" = "+d.either("VALUES", "VALUE")+"("+name+")")
	}
}

func (d *dml) insertValues(tb *table) string {
	if d.chance(4) {
		return d.insertion(tb, d.maybe(50, "() ")+"VALUES ()")
	}
	columns, row := d.writable(tb), d.either(d.maybe(15, "ROW"), "")
	rows := make([]string, 1+d.r.IntN(3))
	for i := range rows {
		rows[i] = row + "(" + d.list(columns, d.value) + ")"
	}
	keyword := "VALUES"
	if row == "" && d.chance(15) {
		keyword = "VALUE"
	}
	return d.insertion(tb, words(d.columnList(columns), keyword, strings.Join(rows, ", ")))
}

func (d *dml) insertSet(tb *table) string {
	return d.insertion(tb, "SET "+d.list(d.writable(tb), func(c *column) string { return d.ref(c.name) + " = " + d.value(c) }))
}

func (d *dml) insertQuery(tb *table) string {
	columns, other := d.writable(tb), d.any()
	values := "SELECT " + d.list(columns, d.expression)
	own := "SELECT " + d.list(columns, func(c *column) string { return d.of("a."+d.ref(c.name), "a."+d.ref(c.name), d.expression(c)) })
	if !d.maria && d.chance(8) {
		return words(d.of("INSERT IGNORE", "REPLACE"), d.table(tb.key()), "TABLE", d.table(tb.key()), "LIMIT 2")
	}
	return d.insertion(tb, d.columnList(columns)+" "+d.of(
		values+" FROM DUAL WHERE TRUE",
		"("+values+")",
		values+" FROM "+d.table(other.key())+" b LIMIT 2",
		own+" FROM "+d.join(tb, other)+" LIMIT 2",
		"WITH RECURSIVE w (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM w WHERE n < 2) "+values+" FROM w WHERE TRUE",
		"SELECT * FROM ("+own+" FROM "+d.table(tb.key())+" a LIMIT 2) u WHERE TRUE",
	))
}

// filter selects some rows of a single-table statement.
func (d *dml) filter(alias string, tb *table) string {
	other := d.any()
	return d.of(
		"WHERE "+d.hash(alias, tb, 3)+" = 0",
		"ORDER BY "+d.hash(alias, tb, 9)+" DESC LIMIT 2",
		"LIMIT 3",
		"WHERE "+d.hash(alias, tb, 4)+d.of(" IN", " NOT IN", " > ANY")+" (SELECT n FROM (SELECT "+d.hash("b.", other, 4)+" AS n FROM "+d.table(other.key())+" b LIMIT 2) s)",
		d.of("", "WHERE FALSE", "WHERE EXISTS (SELECT 1 FROM "+d.table(other.key())+" b WHERE "+d.hash("b.", other, 2)+" = 0) LIMIT 2"),
	)
}

func (d *dml) updateOne(tb *table) string {
	return words("UPDATE", d.maybe(10, "LOW_PRIORITY"), d.maybe(75, "IGNORE"), d.target(tb), d.of("a", "AS a"), "SET", d.assignments(d.of("", "a."), tb), d.filter("a.", tb))
}

func (d *dml) deleteOptions() string {
	return words("DELETE", d.maybe(10, "LOW_PRIORITY"), d.maybe(10, "QUICK"), d.maybe(30, "IGNORE"))
}

func (d *dml) deleteOne(tb *table) string {
	return words(d.deleteOptions(), "FROM", d.target(tb), d.filter("", tb))
}

// join joins two tables under the aliases a and b, and sometimes a third relation.
func (d *dml) join(a, b *table) string {
	left, right := d.target(a)+" a", d.target(b)+" AS b"
	on := "ON " + d.hash("a.", a, 4) + " = " + d.hash("b.", b, 5)
	outer := d.of("LEFT JOIN", "LEFT OUTER JOIN", "RIGHT JOIN", "RIGHT OUTER JOIN")
	if c := d.column(a); a == b && keyable(c.dataType) && d.chance(30) {
		on = "USING (" + d.ref(c.name) + ")"
	}
	third := d.any()
	text := d.of(
		words(left, outer, right, on), words(left, outer, right, on), words(right, outer, left, on),
		words(left, d.of("JOIN", "INNER JOIN", "CROSS JOIN", "STRAIGHT_JOIN"), right, on),
		words(left+d.of(",", " CROSS JOIN"), right),
		words(left, "NATURAL", d.of("JOIN", outer), right),
		words("{ OJ", left, "LEFT OUTER JOIN", right, on, "}"),
		words(d.table(third.key()), "c", outer, "("+left, d.of("JOIN", outer), right, on+") ON", d.hash("c.", third, 3), "=", d.hash("a.", a, 3)),
	)
	if strings.Contains(text, ", "+right) || text[0] == '{' || !d.chance(25) {
		return text
	}
	extra := d.of("(SELECT 0 AS n UNION SELECT 1) x", `JSON_TABLE('[0, 1]', '$[*]' COLUMNS (n INT PATH '$')) x`, d.either("LATERAL (SELECT 1 AS n) x", "(WITH w AS (SELECT 1 AS n) SELECT n FROM w) x"))
	return words(text, d.of("JOIN", "LEFT JOIN", "RIGHT JOIN"), extra, "ON x.n =", d.hash("b.", b, 3))
}

func (d *dml) updateJoin(a *table) string {
	b := d.any()
	set := d.of(d.assignments("a.", a), d.assignments("b.", b), d.assignments("a.", a)+", "+d.assignments("b.", b))
	return words("UPDATE", d.maybe(75, "IGNORE"), d.join(a, b), "SET", set, d.maybe(40, "WHERE "+d.hash("a.", a, 2)+" = 0"))
}

func (d *dml) deleteJoin(a *table) string {
	b := d.any()
	targets, from := d.of("a", "b", "a, b", "b.*, a.*"), d.join(a, b)
	return words(d.deleteOptions(), d.of(targets+" FROM "+from, "FROM "+targets+" USING "+from), d.maybe(85, "WHERE "+d.hash("a.", a, 3)+" = 0"))
}
