package bank

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// wideRows is the number of distinct primary key values used in the table "wide".
const wideRows = 150

// column holds the SQL type of a column of the table "wide", and a generator of literals of
// that type.
type column struct {
	kind  string
	value func(*rand.Rand) string
}

// columnTypes returns every type except the spatial ones, which mysqlbinlog cannot print. The
// checker compares only integers and text, but the connector must still decode the other types.
func columnTypes() []column {
	return []column{
		{"TINYINT", randomInt(-128, 127)},
		{"TINYINT UNSIGNED", randomInt(0, 255)},
		{"SMALLINT", randomInt(-32768, 32767)},
		{"SMALLINT UNSIGNED", randomInt(0, 65535)},
		{"MEDIUMINT", randomInt(-8388608, 8388607)},
		{"MEDIUMINT UNSIGNED", randomInt(0, 16777215)},
		{"INT", randomInt(-1<<31, 1<<31-1)},
		{"INT UNSIGNED", randomInt(0, 1<<32-1)},
		{"BIGINT", randomInt(-1<<62, 1<<62)},
		{"BIGINT UNSIGNED", func(r *rand.Rand) string { return fmt.Sprint(r.Uint64()) }},
		{"BOOLEAN", randomInt(0, 1)},
		{"BIT(11)", randomInt(0, 2047)},
		{"DECIMAL(20,6)", func(r *rand.Rand) string { return fmt.Sprintf("%d.%06d", r.Int64N(1e14)-5e13, r.IntN(1e6)) }},
		{"FLOAT", func(r *rand.Rand) string { return fmt.Sprint(r.Float32()) }},
		{"DOUBLE", func(r *rand.Rand) string { return fmt.Sprint(r.NormFloat64()) }},
		{"DATE", func(r *rand.Rand) string { return "'" + randomDate(r) + "'" }},
		{"TIME(3)", func(r *rand.Rand) string { return fmt.Sprintf("'%d:%s'", r.IntN(1600)-800, randomTime(r)[3:]) }},
		{"DATETIME(6)", func(r *rand.Rand) string {
			return fmt.Sprintf("'%s %s.%06d'", randomDate(r), randomTime(r), r.IntN(1e6))
		}},
		{"TIMESTAMP(6) NULL", func(r *rand.Rand) string { return fmt.Sprintf("FROM_UNIXTIME(%d.%06d)", r.IntN(2e9)+1, r.IntN(1e6)) }},
		{"YEAR", randomInt(1901, 2155)},
		{"CHAR(20)", randomText(20)},
		{"VARCHAR(100)", randomText(100)},
		{"TINYTEXT", randomText(60)},
		{"TEXT", randomText(300)},
		{"MEDIUMTEXT", randomText(1000)},
		{"LONGTEXT", randomText(500)},
		{"BINARY(12)", randomBytes(12)},
		{"VARBINARY(60)", randomBytes(60)},
		{"TINYBLOB", randomBytes(100)},
		{"BLOB", randomBytes(300)},
		{"MEDIUMBLOB", randomBytes(800)},
		{"LONGBLOB", randomBytes(400)},
		{"ENUM('a','b','c')", randomInt(1, 3)},
		{"SET('x','y','z')", randomInt(0, 7)},
		{"JSON", randomJSON},
	}
}

// wideColumns returns the definitions of the columns c0, c1 and so on.
func wideColumns() string {
	var s strings.Builder
	for i, c := range columnTypes() {
		fmt.Fprintf(&s, ", c%d %s", i, c.kind)
	}
	return s.String()
}

// writeWideChange appends to s a statement that replaces, updates or deletes a row of the table
// "wide".
func (c *clerk) writeWideChange(s *strings.Builder) int {
	id := c.rng.IntN(wideRows)
	switch c.rng.IntN(6) {
	case 0:
		fmt.Fprintf(s, "DELETE FROM %s.wide WHERE id=%d;", c.db, id)
	case 1, 2:
		fmt.Fprintf(s, "REPLACE INTO %s.wide VALUES (%d", c.db, id)
		for _, column := range columnTypes() {
			s.WriteString("," + valueOrNull(c.rng, column.value))
		}
		s.WriteString(");")
	default:
		fmt.Fprintf(s, "UPDATE %s.wide SET id=id", c.db)
		all := columnTypes()
		for _, i := range c.rng.Perm(len(all))[:4] {
			fmt.Fprintf(s, ",c%d=%s", i, valueOrNull(c.rng, all[i].value))
		}
		fmt.Fprintf(s, " WHERE id=%d;", id)
	}
	return 1
}

// valueOrNull returns a generated value, or NULL one time in ten.
func valueOrNull(r *rand.Rand, value func(*rand.Rand) string) string {
	if r.IntN(10) == 0 {
		return "NULL"
	}
	return value(r)
}

// randomInt returns a generator of integers from low to high that favours the two bounds.
func randomInt(low, high int64) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		switch r.IntN(8) {
		case 0:
			return fmt.Sprint(low)
		case 1:
			return fmt.Sprint(high)
		}
		return fmt.Sprint(low + int64(r.Uint64N(uint64(high-low)+1)))
	}
}

func randomDate(r *rand.Rand) string {
	return fmt.Sprintf("%04d-%02d-%02d", 1000+r.IntN(9000), 1+r.IntN(12), 1+r.IntN(28))
}

func randomTime(r *rand.Rand) string {
	return fmt.Sprintf("%02d:%02d:%02d", r.IntN(24), r.IntN(60), r.IntN(60))
}

// letters contains characters of one to four bytes, some of which need escaping in SQL or JSON.
var letters = []rune("abcXYZ 019_'\"\\\n\täßжשׁ漢語🚀")

// randomText returns a generator of strings of at most n bytes.
func randomText(n int) func(*rand.Rand) string {
	return func(r *rand.Rand) string { return "'" + escapeSQL(randomLetters(r, r.IntN(n/4+1))) + "'" }
}

func randomLetters(r *rand.Rand, n int) string {
	s := make([]rune, n)
	for i := range s {
		s[i] = letters[r.IntN(len(letters))]
	}
	return string(s)
}

func escapeSQL(s string) string {
	return strings.NewReplacer(`\`, `\\`, `'`, `\'`, "\n", `\n`).Replace(s)
}

// randomBytes returns a generator of binary strings of at most n bytes.
func randomBytes(n int) func(*rand.Rand) string {
	return func(r *rand.Rand) string {
		b := make([]byte, 1+r.IntN(n))
		for i := range b {
			b[i] = byte(r.Uint32())
		}
		return fmt.Sprintf("x'%x'", b)
	}
}

func randomJSON(r *rand.Rand) string {
	s := fmt.Sprintf(`{"n": %d, "list": [true, null, %d.5, %q], "deep": {"k%d": {}}}`, r.Int64(), r.IntN(1000), strings.Repeat("j", r.IntN(50)), r.IntN(9))
	return "'" + s + "'"
}
