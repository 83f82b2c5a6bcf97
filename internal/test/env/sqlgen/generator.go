package sqlgen

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// DatabaseNames are the databases that sequences work in.
var DatabaseNames = []string{"fuzz_a", "fuzz_b", "fuzz ключ`c"}

// Statement is a statement and the session that it is for.
type Statement struct {
	Use      string // default database
	Settings string // of SET SESSION, before it
	Text     string
}

// Generator writes statements that suit the state of the databases.
type Generator struct {
	Rand   *rand.Rand
	maria  bool
	Names  []string // database names
	serial int
	use    string
	modes  []string // sql_mode of the next statement
	st     *State
	out    []Statement
	// rewritten tells that the server logs a statement of its own making, in
	// UTF-8 and as the sql_mode prints it. It does not always mean the same then.
	rewritten bool
}

// New returns a generator for MySQL or MariaDB.
func New(seed uint64, maria bool) *Generator {
	return &Generator{Rand: rand.New(rand.NewPCG(seed, 7)), maria: maria, Names: DatabaseNames}
}

// Chance returns true in that many cases of a hundred.
func (g *Generator) Chance(percent int) bool { return g.Rand.IntN(100) < percent }

// Pick returns a random element.
func Pick[T any](g *Generator, list ...T) T { return list[g.Rand.IntN(len(list))] }

// Maybe returns s in that many cases of a hundred.
func (g *Generator) Maybe(percent int, s string) string {
	if g.Chance(percent) {
		return s
	}
	return ""
}

// PlainSession are the settings of statements that are no matter of the test.
const PlainSession = "sql_mode='', character_set_client=utf8mb4, collation_server=DEFAULT"

// Prologue makes the databases.
func (g *Generator) Prologue() []Statement {
	var out []Statement
	for _, name := range g.Names {
		out = append(out, Statement{Settings: PlainSession, Text: "DROP DATABASE IF EXISTS " + Quote(name)})
	}
	for _, name := range g.Names[:2+g.Rand.IntN(2)] {
		out = append(out, Statement{Settings: PlainSession, Text: "CREATE DATABASE " + Quote(name) + g.databaseCharset()})
	}
	return out
}

// Next returns the next statement, or a few that belong together.
func (g *Generator) Next(st *State) []Statement {
	g.st, g.out, g.rewritten = st, nil, false
	g.session()
	if len(st.Databases) == 0 {
		g.createDatabase()
		return g.out
	}
	if len(st.Tables) == 0 || (len(st.Tables) < 5 && g.Chance(25)) {
		g.createTable()
		return g.out
	}
	type action struct {
		weight int
		do     func()
	}
	actions := []action{
		{60, g.alter},
		{8, g.createIndex},
		{5, g.dropIndex},
		{8, g.rename},
		{4, g.drop},
		{3, g.truncate},
		{3, g.alterDatabase},
		{1, g.dropDatabase},
		{2, g.createDatabase},
		{3, g.temporary},
		{4, g.createSelect},
		{4, g.exchange},
		{3, g.shapeless},
		{4, g.createLike},
	}
	total := 0
	for _, a := range actions {
		total += a.weight
	}
	n := g.Rand.IntN(total)
	for _, a := range actions {
		if n -= a.weight; n < 0 {
			a.do()
			break
		}
	}
	return g.out
}

// session chooses the default database and the settings.
func (g *Generator) session() {
	if g.use == "" || !slices.Contains(g.st.Databases, g.use) || g.Chance(30) {
		g.use = ""
		if len(g.st.Databases) > 0 {
			g.use = Pick(g, g.st.Databases...)
		}
	}
	g.modes = Pick(g, nil, nil, nil, []string{"STRICT_TRANS_TABLES", "NO_ZERO_DATE", "NO_ZERO_IN_DATE"}, []string{"ANSI_QUOTES"},
		[]string{"NO_BACKSLASH_ESCAPES"}, []string{"ANSI_QUOTES", "NO_BACKSLASH_ESCAPES"}, []string{"REAL_AS_FLOAT"}, []string{"ANSI"},
		[]string{"IGNORE_SPACE", "PIPES_AS_CONCAT", "HIGH_NOT_PRECEDENCE"})
	if g.maria && g.Chance(10) {
		g.modes = []string{"ORACLE"}
	}
}

func (g *Generator) ansi() bool {
	return slices.Contains(g.modes, "ANSI_QUOTES") || slices.Contains(g.modes, "ANSI") || g.oracle()
}

func (g *Generator) backslashes() bool { return !slices.Contains(g.modes, "NO_BACKSLASH_ESCAPES") }

var aboutDatabase = regexp.MustCompile(`^[A-Z ]+ (DATABASE|SCHEMA) `)

// say adds a statement.
func (g *Generator) say(parts ...string) {
	text := strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), " ")
	settings := "sql_mode='" + strings.Join(g.modes, ",") + "', explicit_defaults_for_timestamp=" + Pick(g, "ON", "ON", "ON", "ON", "OFF")
	client := "utf8mb4"
	if g.Chance(5) && !g.rewritten && !aboutDatabase.MatchString(text) {
		client = Pick(g, "latin1", "gbk") // names are other ones then
	}
	settings += ", character_set_client=" + client + ", collation_server=" + Pick(g, "DEFAULT", "DEFAULT", "DEFAULT", "DEFAULT", "latin1_bin", "utf8mb4_unicode_ci")
	if !g.maria {
		generate := client == "utf8mb4" && !g.ansi() && g.backslashes() && g.Chance(15)
		settings += ", sql_generate_invisible_primary_key=" + map[bool]string{false: "OFF", true: "ON"}[generate]
	}
	g.out = append(g.out, Statement{Use: g.use, Settings: settings, Text: g.cased(g.prefixed(text))})
}

// prefixed puts MariaDB's SET STATEMENT, or a comment, in front.
func (g *Generator) prefixed(s string) string {
	switch {
	case g.maria && g.Chance(5):
		return "SET STATEMENT max_statement_time=100, lock_wait_timeout=5 FOR " + s
	case g.Chance(5):
		return Pick(g, "/* it's a `comment` */ ", "-- ALTER TABLE\n", "#;\n", "/**/", "\t\n ") + s
	}
	return s
}

// keyword matches what may be written in lower case without another meaning.
var keyword = regexp.MustCompile(`^(CREATE|ALTER|TABLE|ADD|COLUMN|DROP|RENAME|TO|INDEX|UNIQUE|KEY|PRIMARY) `)

// cased writes the first words in lower case now and then.
func (g *Generator) cased(s string) string {
	if !g.Chance(20) {
		return s
	}
	end := 0
	for m := keyword.FindString(s); m != ""; m = keyword.FindString(s[end:]) {
		end += len(m)
	}
	return strings.ToLower(s[:end]) + s[end:]
}

// exec puts an attribute into an executable comment now and then.
func (g *Generator) exec(s string) string {
	switch {
	case s == "" || !g.Chance(8):
		return s
	case g.maria:
		return "/*" + Pick(g, "!", "!50000", "!100000", "M!", "M!100500") + " " + s + " */"
	}
	return "/*!" + Pick(g, "", "40101", "50503", "80000", "080000") + " " + s + " */"
}

// skipped is an executable comment that the server does not execute.
func (g *Generator) skipped() string {
	if g.maria {
		return g.Maybe(5, Pick(g, "/*!999999 FIRST */", "/*M!999999 NOT NULL */"))
	}
	return g.Maybe(5, Pick(g, "/*!99999 FIRST */", "/*M! NOT NULL */"))
}

var plainName = regexp.MustCompile(`^[a-z_][a-zA-Z0-9_]*$`)

// quoted writes a name.
func (g *Generator) quoted(name string) string {
	if plainName.MatchString(name) && !slices.Contains(reservedNames, name) && g.Chance(60) {
		return name
	}
	if g.ansi() && g.Chance(50) {
		return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	}
	return Quote(name)
}

// reservedNames are keywords that serve as names.
var reservedNames = []string{"select", "key", "order", "table", "desc", "primary", "index", "check", "unique"}

// wordNames are words that mean something in DDL and need no quotes.
var wordNames = []string{
	"comment", "visible", "invisible", "after_", "first", "position", "period", "start", "data", "date", "enum_", "type", "engine", "partition_",
	"value", "srid_", "storage", "columns", "signed", "serial", "byte", "ascii", "unicode", "format", "status", "action", "text", "time", "year",
	"json", "geometry", "begin", "end", "no", "offset", "quick", "duplicate", "system_", "vector", "uuid_", "rank_", "ignore_", "algorithm", "checksum",
}

// fresh makes up a name that was not used before in the sequence.
func (g *Generator) fresh(prefix string) string {
	g.serial++
	n := fmt.Sprintf("%s%d", prefix, g.serial)
	if !g.Chance(35) {
		return n
	}
	return Pick(g, "sp ace", "ключ", "Ünï", "back`tick", `quo"te`, "apo'strophe", "7", "a.b", "--x", "/*x*/", "sem;i", "pa(r", "com,ma", "UPPER", "$dollar",
		"back\\slash", "日本", "ß", "é", "#hash", "@at", "-1e", "0x", "per%cent") + n
}

// columnName makes up the name of a column that others do not have.
func (g *Generator) columnName(others []string) string {
	if g.Chance(15) {
		n := Pick(g, append(wordNames, reservedNames...)...)
		if !slices.ContainsFunc(others, func(s string) bool { return strings.EqualFold(s, n) }) {
			return n
		}
	}
	return g.fresh("c")
}

// ref refers to a column, in any case.
func (g *Generator) ref(name string) string {
	if plainName.MatchString(name) && g.Chance(10) {
		name = strings.ToUpper(name)
		return g.backquotedOr(name)
	}
	return g.quoted(name)
}

func (g *Generator) backquotedOr(name string) string {
	if slices.Contains(reservedNames, strings.ToLower(name)) || g.Chance(50) {
		return Quote(name)
	}
	return name
}

// table names a table, in full where that is needed.
func (g *Generator) table(k Key) string {
	if k.DB == g.use && g.Chance(60) {
		if g.maria && g.Chance(5) {
			return "." + g.quoted(k.Name)
		}
		return g.quoted(k.Name)
	}
	return g.quoted(k.DB) + Pick(g, ".", ".", ".", " . ") + g.quoted(k.Name)
}

// any returns one of the tables.
func (g *Generator) any() *Table { return Pick(g, g.st.Tables...) }

// Key is a name for a new table, without a slash for MariaDB: it loses a table
// with partitions whose name has one.
func (g *Generator) newKey() Key {
	k := Key{Pick(g, g.st.Databases...), g.fresh("t")}
	if g.maria {
		k.Name = strings.ReplaceAll(k.Name, "/", "-")
	}
	return k
}

func (g *Generator) createLike() {
	k := g.newKey()
	like := g.table(g.any().Key())
	if g.Chance(50) {
		like = "LIKE " + like
	} else {
		like = "(LIKE " + like + ")"
	}
	g.say("CREATE TABLE", g.Maybe(20, "IF NOT EXISTS"), g.table(k), like)
}

func (g *Generator) rename() {
	a, b := g.any().Key(), g.any().Key()
	to := g.newKey()
	if len(g.st.Databases) > 1 && g.Chance(30) {
		to.DB = Pick(g, g.st.Databases...)
	}
	verb := Pick(g, "RENAME TABLE", "RENAME TABLE", "RENAME TABLES")
	switch {
	case a != b && g.Chance(50): // a swap
		tmp := Key{a.DB, g.fresh("tmp")}
		g.say(verb, g.table(a), "TO", g.table(tmp)+",", g.table(b), "TO", g.table(a)+",", g.table(tmp), "TO", g.table(b))
	case a != b && g.Chance(40):
		g.say(verb, g.table(a), "TO", g.table(to)+",", g.table(b), "TO", g.table(a))
	case g.Chance(50):
		g.say("ALTER TABLE", g.table(a), "RENAME", Pick(g, "", "TO", "AS", "="), g.table(to))
	default:
		if g.maria && g.Chance(20) {
			verb += " IF EXISTS"
		}
		g.say(verb, g.table(a), "TO", g.table(to))
	}
}

func (g *Generator) drop() {
	names := []string{g.table(g.any().Key())}
	exists := ""
	if g.Chance(30) {
		names = append(names, g.table(g.any().Key()))
	}
	if g.Chance(30) {
		exists = "IF EXISTS"
		names = append(names, g.table(g.newKey()))
	}
	g.say("DROP", Pick(g, "TABLE", "TABLE", "TABLES"), exists, strings.Join(names, ", "), Pick(g, "", "", "RESTRICT", "CASCADE"))
}

func (g *Generator) truncate() {
	g.say("TRUNCATE", Pick(g, "TABLE", ""), g.table(g.any().Key()))
}

// shapeless says what changes no table.
func (g *Generator) shapeless() {
	tb := g.any()
	view := g.table(g.newKey())
	g.say(Pick(g,
		"ANALYZE TABLE "+g.table(tb.Key()), "OPTIMIZE TABLE "+g.table(tb.Key()), "FLUSH TABLES",
		"CREATE VIEW "+view+" AS SELECT * FROM "+g.table(tb.Key()), "CREATE PROCEDURE "+view+"() SELECT 1",
		"CREATE TRIGGER "+g.quoted(g.fresh("tr"))+" BEFORE DELETE ON "+g.table(tb.Key())+" FOR EACH ROW SET @a = 1",
		"CREATE EVENT "+g.quoted(g.fresh("e"))+" ON SCHEDULE EVERY 1 DAY DISABLE DO DROP TABLE x",
	))
	if strings.HasPrefix(g.out[0].Text, "CREATE VIEW") { // information_schema lists it as a table
		g.say("DROP VIEW", view)
	}
}

func (g *Generator) createDatabase() {
	name := Pick(g, g.Names...)
	verb := "CREATE"
	if g.maria && g.Chance(15) {
		verb = "CREATE OR REPLACE"
	}
	g.say(verb, Pick(g, "DATABASE", "SCHEMA"), g.Maybe(50, "IF NOT EXISTS"), g.quoted(name), g.databaseCharset())
}

func (g *Generator) dropDatabase() {
	g.say("DROP", Pick(g, "DATABASE", "SCHEMA"), g.Maybe(50, "IF EXISTS"), g.quoted(Pick(g, g.Names...)))
}

func (g *Generator) alterDatabase() {
	name := g.quoted(Pick(g, g.st.Databases...))
	if g.Chance(20) {
		name = ""
	}
	if g.Chance(20) {
		g.say("ALTER DATABASE", name, map[bool]string{true: "COMMENT 'a, b'", false: "DEFAULT ENCRYPTION='N'"}[g.maria])
		return
	}
	g.say("ALTER", Pick(g, "DATABASE", "SCHEMA"), name, Pick(g, "", "DEFAULT"), strings.TrimSpace(g.charsetOption()))
}

func (g *Generator) databaseCharset() string {
	if g.Chance(40) {
		return ""
	}
	return " " + Pick(g, "", "DEFAULT ") + strings.TrimSpace(g.charsetOption())
}

// Batch is one DDL statement, or changes of rows.
type Batch struct {
	Rows  bool
	Stmts []Statement
	Last  bool // the batch ends a series of DDL, or of row changes
}
