package schema_test

import (
	"errors"
	"os"
	"strings"
	"testing"

	"cdcd/schema"
)

// apply folds statements that must be understood.
func apply(t *testing.T, tr *schema.Tracker, statements ...string) []schema.Change {
	t.Helper()
	var all []schema.Change
	for _, stmt := range statements {
		changes, err := tr.Apply(schema.DDL{Database: "d", Statement: stmt})
		if err != nil {
			t.Fatalf("%s: %v", stmt, err)
		}
		all = append(all, changes...)
	}
	return all
}

func TestApply_ErrorsHoldNoLiteral(t *testing.T) {
	text, err := os.ReadFile("testdata/errors.txt")
	if err != nil {
		t.Fatal(err)
	}
	tr := schema.New()
	for _, stmt := range parseHistory("errors", string(text)).steps[0].statements {
		for mode := range uint64(8) {
			_, err := tr.Apply(schema.DDL{Database: "d", Statement: stmt, SQLMode: mode})
			if err != nil && strings.Contains(err.Error(), "secret") {
				t.Errorf("%s: %v", stmt, err)
			}
		}
	}
}

// A statement that fails must not leave half of what it did.
func TestApply_FailureChangesNothing(t *testing.T) {
	tr := schema.New()
	apply(t, tr, "CREATE TABLE a (x int)")
	before, version := tr.Table(schema.ID{Database: "d", Name: "a"}), tr.Version()
	_, err := tr.Apply(schema.DDL{Database: "d", Statement: "ALTER TABLE a ADD y int, ADD UNIQUE (z)"})
	if err == nil || tr.Version() != version || tr.Table(before.ID) != before || len(before.Columns) != 1 {
		t.Errorf("err %v, version %d, columns %d", err, tr.Version(), len(before.Columns))
	}
}

// Published versions are shared with other goroutines.
func TestApply_VersionsAreImmutable(t *testing.T) {
	tr := schema.New()
	apply(t, tr, "CREATE TABLE a (x int, y enum('a') not null, PRIMARY KEY (x), UNIQUE KEY u (y))")
	old := tr.Table(schema.ID{Database: "d", Name: "a"})
	want := show(old)
	apply(t, tr, "ALTER TABLE a DROP PRIMARY KEY, CHANGE x z bigint FIRST, CHANGE y yy int, RENAME TO b",
		"ALTER TABLE b CONVERT TO CHARACTER SET latin1, COMMENT 'c'", "RENAME TABLE b TO c", "DROP INDEX u ON c")
	if got := show(old); got != want {
		t.Errorf("the first version is now\n%s", got)
	}
}

func TestApply_SQLMode(t *testing.T) {
	const ansiQuotes, noBackslashEscapes = 1 << 2, 1 << 20
	f := func(mode uint64, stmt, want string) {
		t.Helper()
		tr := schema.New()
		changes, err := tr.Apply(schema.DDL{Database: "d", Statement: stmt, SQLMode: mode})
		if err != nil {
			t.Fatalf("%s: %v", stmt, err)
		}
		if got := show(changes[0].Table); got != want {
			t.Errorf("%s:\n%s", stmt, got)
		}
	}
	f(ansiQuotes, `CREATE TABLE "t" ("a""b" int DEFAULT '"')`, "d.t utf8mb4\n  a\"b INT[5] default=\" quoted\n")
	f(0, `CREATE TABLE t (a varchar(9) DEFAULT "x")`, "d.t utf8mb4\n  a VARCHAR[18] len=9 utf8mb4 default=x quoted\n")
	f(0, `CREATE TABLE t (a enum('a\'b','\\'))`, "d.t utf8mb4\n  a ENUM[29] utf8mb4 [\"a'b\" \"\\\\\"]\n")
	f(noBackslashEscapes, `CREATE TABLE t (a enum('a\','b''c'))`, "d.t utf8mb4\n  a ENUM[29] utf8mb4 [\"a\\\\\" \"b'c\"]\n")
}

func TestApply_DefaultsOfTheServer(t *testing.T) {
	f := func(d schema.DDL, want string) {
		t.Helper()
		tr := schema.New()
		d.Database = "d"
		if _, err := tr.Apply(d); err != nil {
			t.Fatal(err)
		}
		changes := apply(t, tr, "CREATE TABLE e.t (a char(1))")
		if got := strings.Join(facts(&changes[0].Table.Columns[0]), " "); got != "a CHAR[17] len=1 "+want {
			t.Errorf("%s: %s", d.Statement, got)
		}
	}
	f(schema.DDL{Statement: "CREATE DATABASE e"}, "utf8mb4")
	f(schema.DDL{Statement: "CREATE DATABASE e", ServerCharset: "latin1"}, "latin1")
	f(schema.DDL{Statement: "CREATE DATABASE e", ServerCharset: "latin1_bin"}, "latin1 latin1_bin")
	f(schema.DDL{Statement: "CREATE DATABASE e COLLATE utf8_bin", ServerCharset: "latin1"}, "utf8mb3 utf8mb3_bin")
}

func TestApply_ImplicitTimestamps(t *testing.T) {
	tr := schema.New()
	changes, err := tr.Apply(schema.DDL{
		Database: "d", Statement: "CREATE TABLE t (a timestamp, b timestamp null, c timestamp not null, d datetime)", ImplicitTimestamps: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	for i, want := range []bool{false, true, false, true} {
		if c := changes[0].Table.Columns[i]; c.Nullable != want {
			t.Errorf("%s is nullable: %t", c.Name, c.Nullable)
		}
	}
}

func TestApply_Options(t *testing.T) {
	tr := schema.New(schema.WithLowerCaseNames(), schema.WithFilter(func(id schema.ID) bool { return id.Name != "left_out" }))
	apply(t, tr, "CREATE TABLE T (a int)", "CREATE TABLE left_out (a int)", "ALTER TABLE D.t ADD b int", "RENAME TABLE t TO left_out")
	if n := len(tr.Tables()); n != 0 {
		t.Errorf("%d tables are left", n)
	}
	mysql := schema.New(schema.WithFlavor(schema.FlavorMySQL))
	changes := apply(t, mysql, "CREATE TABLE t (a int /*M! , b int */ /*! , c int */)")
	if n := len(changes[0].Table.Columns); n != 2 {
		t.Errorf("%d columns", n)
	}
}

func TestApply_RowsAsText(t *testing.T) {
	_, err := schema.New().Apply(schema.DDL{Statement: "INSERT INTO t VALUES ('secret')"})
	if err == nil || errors.Is(err, schema.ErrDDL) {
		t.Error(err)
	}
}

// TestApply_Failed: of a statement that the server logged with an error nothing
// is made.
func TestApply_Failed(t *testing.T) {
	tr := schema.New()
	apply(t, tr, "CREATE TABLE t (a int)")
	for _, s := range []string{"CREATE TABLE u (a int)", "CREATE OR REPLACE TEMPORARY TABLE t (a int)"} {
		if changes, err := tr.Apply(schema.DDL{Database: "d", Statement: s, Failed: true}); len(changes) > 0 || err != nil {
			t.Errorf("%s: %v, %v", s, changes, err)
		}
	}
	changes, err := tr.Apply(schema.DDL{Database: "d", Statement: "CREATE OR REPLACE TABLE t (b int)", Failed: true})
	if err != nil || len(changes) != 1 || changes[0].Kind != schema.Dropped || len(tr.Tables()) > 0 {
		t.Errorf("changes %v, %v", changes, err)
	}
}

func TestApply_AddIfNotExistsSkipsColumnOfEarlierClause(t *testing.T) {
	changes := apply(t, schema.New(), "CREATE TABLE a (x int)", "ALTER TABLE a ADD y int, ADD IF NOT EXISTS Y date")
	if c := changes[1].Table.Columns; len(c) != 2 || c[1].Type != schema.TypeInt {
		t.Errorf("got the columns %v", c)
	}
}

// These forms depend on the session, or yield definitions that TestServers cannot compare.
func TestApply_MariaDBForms(t *testing.T) {
	const oracle, mssql, maxDB, emptyStringIsNull = 1 << 9, 1 << 10, 1 << 12, 1 << 32
	f := func(mode uint64, statement, want string) {
		t.Helper()
		tr := schema.New(schema.WithFlavor(schema.FlavorMariaDB))
		apply(t, tr, "CREATE TABLE t (a INT)")
		changes, err := tr.Apply(schema.DDL{Database: "d", Statement: statement, SQLMode: mode})
		if err != nil || len(changes) != 1 {
			t.Errorf("%s: %v, %v", statement, changes, err)
		} else if got := strings.Join(strings.Fields(describe(changes[0])), " "); got != want {
			t.Errorf("%s: got %q, want %q", statement, got, want)
		}
	}
	f(oracle, "TRUNCATE t REUSE STORAGE", "truncated d.t")
	f(oracle, "TRUNCATE TABLE t WAIT 1 DROP STORAGE", "truncated d.t")
	f(oracle, "ALTER TABLE t MODIFY a INT DEFAULT d.s.nextval NOT NULL", "altered d.t utf8mb4 a INT[5] not-null default-expression")
	f(oracle|maxDB, "ALTER TABLE t MODIFY a TIMESTAMP", "altered d.t utf8mb4 a TIMESTAMP[16]")
	f(mssql, "ALTER TABLE [d].[t] RENAME COLUMN [a] TO [b]]c]", "altered d.t utf8mb4 b]c INT[5]")
	f(emptyStringIsNull, "ALTER TABLE t MODIFY a CHAR DEFAULT ''", "altered d.t utf8mb4 a CHAR[17] utf8mb4 default-null")
	f(0, "ALTER TABLE t MODIFY a ENUM(0xFF,'b') CHARSET binary", `altered d.t utf8mb4 a ENUM[29] binary ["`+"\uFFFD"+`" "b"]`)
	f(0, "ALTER TABLE t MODIFY a JSON COLLATE latin1_bin", "altered d.t utf8mb4 a JSON[31] latin1 latin1_bin")
	f(0, "ALTER TABLE t CHANGE a ς INT, ALTER Σ SET DEFAULT 1", "altered d.t utf8mb4 ς INT[5] default=1")
}

func TestApply_NamesWithSeveralLowerCaseForms(t *testing.T) {
	changes := apply(t, schema.New(), "CREATE TABLE t (ς INT)", "ALTER TABLE t CHANGE Σ b INT")
	if got := changes[1].Table.Columns[0].Name; got != "b" {
		t.Errorf("the column is named %s", got)
	}
}

// Both labels would be published as U+FFFD.
func TestApply_RejectsIndistinctLabels(t *testing.T) {
	_, err := schema.New().Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE t (a ENUM(0xFE, 0xFF) CHARSET binary)"})
	if !errors.Is(err, schema.ErrDDL) {
		t.Error(err)
	}
}

func TestEffectsOf_KeywordsAsNames(t *testing.T) {
	effects := func(statement string) schema.Effects {
		return schema.EffectsOf(schema.DDL{Database: "d", Statement: statement}, schema.FlavorMySQL)
	}
	for _, statement := range []string{"CREATE INDEX temporary ON t (a)", "DROP DATABASE temporary"} {
		if e := effects(statement); e.Makes || e.Drops {
			t.Errorf("%s: %+v", statement, e)
		}
	}
	for statement, table := range map[string]string{"RENAME TABLE tables TO t": "tables", "ALTER TABLE truncate DROP a": "truncate", "DROP INDEX tables ON t": "t"} {
		if e := effects(statement); len(e.Tables) != 1 || e.Tables[0] != inD(table) {
			t.Errorf("%s: %+v", statement, e)
		}
	}
}

func TestApply_EscapesInLabels(t *testing.T) {
	tr := schema.New()
	apply(t, tr, `CREATE TABLE a (x ENUM('\é', '\_\\%', "a""b''c", '\n\'')) CHARSET utf8mb4`)
	got := strings.Join(tr.Table(schema.ID{Database: "d", Name: "a"}).Columns[0].Members, " ")
	if want := `é \_\% a"b''c ` + "\n'"; got != want {
		t.Errorf("labels %q, want %q", got, want)
	}
}

func TestApply_EscapesInDefaults(t *testing.T) {
	const noBackslashEscapes = 1 << 20
	f := func(literal string, mode uint64, want string, stored bool) {
		t.Helper()
		tr := schema.New()
		for _, statement := range []string{"CREATE TABLE a (x CHAR(20) DEFAULT " + literal + " COMMENT 'c')", "ALTER TABLE a ALTER x SET DEFAULT " + literal} {
			changes, err := tr.Apply(schema.DDL{Database: "d", Statement: statement, SQLMode: mode})
			if err != nil {
				t.Fatal(err)
			}
			if d := changes[0].Table.Columns[0].Default; d.Unescaped() != want || (d.Value != "") != stored {
				t.Errorf("%s: got %+v, want the value %q", statement, d, want)
			}
		}
	}
	f(`'it''s\n' '\_\%'`, 0, "it's\n"+`\_\%`, false)
	f(`{d '2020-01-02'}`, 0, "2020-01-02", false)
	f(`"a""b''c"`, 0, `a"b''c`, true)
	f(`'a\nb'`, noBackslashEscapes, `a\nb`, true)
}
