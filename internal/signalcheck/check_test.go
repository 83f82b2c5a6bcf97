package signalcheck

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	tidb "github.com/pingcap/tidb/pkg/parser"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/connector/signal"
	"cdcd/internal/test/env/fuzztest"
	"cdcd/schema"
)

// fixture is a connector for the tables s.t and s.u. It does not capture s.private.
type fixture struct {
	t      *testing.T
	cfg    config.Config
	tables []*schema.Table
}

func newFixture(t *testing.T, extra property.Map) fixture {
	t.Helper()
	props := property.Map{
		"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "db.invalid", "database.user": "u", "database.server.id": "1",
		"table.include.list": "s.t,s.u,s.unread",
	}
	maps.Copy(props, extra)
	cfg, _, err := config.Worker{}.ParseConfig("c", props)
	if err != nil {
		t.Fatal(err)
	}
	tracker := schema.New()
	for _, table := range []string{"t", "u", "private"} {
		sql := "CREATE TABLE " + table + " (id INT PRIMARY KEY, name VARCHAR(40), ssn VARCHAR(40) NOT NULL, card TEXT, `date` DATE, doc JSON, `current_user` INT) CHARSET utf8mb4"
		if _, err := tracker.Apply(schema.DDL{Database: "s", Statement: sql}); err != nil {
			t.Fatal(err)
		}
	}
	return fixture{t, cfg, append(tracker.Tables(), &schema.Table{ID: schema.ID{Database: "s", Name: "unread"}, Dropped: true, Unread: "syntax"})}
}

// expect checks a signal's data. want is a part of the error, or "" if the signal is allowed.
func (f *fixture) expect(data map[string]any, want string) {
	f.t.Helper()
	text, _ := json.Marshal(data)
	s, err := signal.Parse("", "execute-snapshot", string(text))
	if err != nil {
		f.t.Fatal(err)
	}
	_, err = Check(f.t.Context(), f.cfg, f.tables, s.Action.(signal.Execute))
	if (err == nil) != (want == "") || (err != nil && (!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "s3cret"))) {
		f.t.Errorf("%.200s: got %v, want %q", text, err, want)
	}
}

func withFilter(kind, tables, filter string) map[string]any {
	return map[string]any{"type": kind, "data-collections": []string{tables}, "additional-condition": filter}
}

// expectCondition checks a condition on s.t for both kinds of snapshot.
func (f *fixture) expectCondition(condition, want string) {
	f.t.Helper()
	f.expect(withFilter("incremental", "s.t", condition), want)
	f.expect(withFilter("blocking", "s.t", "SELECT * FROM s.t WHERE "+condition), want)
}

var masks = property.Map{"column.mask.with.4.chars": "s.t.ssn", "column.exclude.list": "s.t.card", "column.propagate.source.type": ".*"}

// conditions maps a condition to the expected result with masks.
var conditions = map[string]string{
	"id > 100": "",
	"ID between -1 and 1e3 or not (name like 'a\\_%' escape '!' && t.id % 2 = .5)": "",
	"(id, `name`) not in ((1, 'it''s'), (0x1f, x'00')) and s.`t`.name is not null": "",
	"date >= DATE '2026-01-01' AND doc->>'$.a' <=> \"blue\" AND `current_user`":    "",
	"name = 'ssn /* -- # @a (SELECT 1) \\\\'":                                      "",

	"ssn LIKE 's3cret%'":                  "column s.t.ssn",
	"id = 1 OR (1, t.`SSN`) > (1, 2)":     "column s.t.ssn",
	`"ssn" > 's3cret'`:                    "column s.t.ssn",
	"card IS NULL":                        "column s.t.card",
	"name = s3cret":                       "not a column",
	"_rowid = 1":                          "not a column",
	`"_ROWID" = 1`:                        "not a column",
	"u.id = 1":                            "not a column",
	"other.t.id = 1":                      "not a column",
	"name = 'a' iſ null":                  "filter 1",
	"id IN (SELECT id FROM s.private)":    "subquery",
	"EXISTS (TABLE s.private)":            "subquery",
	"id = (VALUES ROW(1))":                "subquery",
	"name = LOAD_FILE('s3cret')":          "function",
	"s.`id` (1)":                          "function",
	"current_user LIKE 'a%'":              "function",
	"name = @@hostname":                   "variable",
	"id = @a":                             "variable",
	"id = 1 /*! OR ssn > 'a' */":          "comment",
	"id = 1 /*M! OR ssn > 'a' */":         "comment",
	"id = 1 -- a":                         "comment",
	"id = 1 # a":                          "comment",
	`name = '\' OR ssn > 1 OR name = '''`: "backslash",
	`name = 'a\'' OR ssn > 1 OR '\''`:     "backslash",
	`name = "\" OR ssn OR name = """`:     "backslash",
	"id = 1) OR (id = 2":                  "filter 1",
	"id = 1e1ssn":                         "filter 1",
	"id = 1.e(1)":                         "filter 1",
	"name = _gbk'a'":                      "filter 1",
	"id = NEXT VALUE FOR s.numbers":       "filter 1",
	"id = 1 UNION SELECT * FROM s.u":      "filter 1",
	"id = 1 INTO OUTFILE 'a'":             "filter 1",
	"id = 1; DO 1":                        "filter 1",
	"id = 1\x00":                          "filter 1",
	"name = 's3cret":                      "filter 1",
	"id = ":                               "filter 1",
}

func TestCheck_Conditions(t *testing.T) {
	f := newFixture(t, masks)
	for condition, want := range conditions {
		f.expectCondition(condition, want)
	}
	f.expectCondition(strings.Repeat("(", 1<<19), "nested too deeply")
	f.expectCondition("id IN (1"+strings.Repeat(",'a'", 20_000)+")", "")
}

func TestCheck_Tables(t *testing.T) {
	f := newFixture(t, masks)
	for statement, want := range map[string]string{
		"select * from `s`.`t` order by name desc, id limit 5;":    "",
		"SELECT * FROM s.t ORDER BY ssn":                           "column s.t.ssn",
		"SELECT id, CONCAT(ssn, card) AS name, ssn, card FROM s.t": "does not have the form",
		"SELECT id, ssn AS name FROM s.t":                          "does not have the form",
		"SELECT * FROM s.t ORDER BY 3 LIMIT 1":                     "filter 1",
		"SELECT * FROM s.t, s.private":                             "does not have the form",
		"SELECT * FROM s.t NATURAL JOIN s.private":                 "does not have the form",
		"SELECT * FROM t":                                          "does not have the form",
		"SELECT * FROM s.private":                                  "another table",
		"SELECT * FROM s.T":                                        "another table",
	} {
		f.expect(withFilter("blocking", "s.t", statement), want)
	}
	f.expect(withFilter("blocking", "s.[tu]", "SELECT * FROM s.t"), "applies to s.u")
	f.expect(withFilter("incremental", "s.u", "ssn > ''"), "")
	f.expect(withFilter("incremental", "s.[tu]", "ssn > ''"), "column s.t.ssn")
	f.expect(withFilter("incremental", "s.private", "id > 1"), "matches no captured table")
	f.expect(withFilter("incremental", "s.unread", "id > 1"), "is unknown")
	f.expect(map[string]any{"data-collections": []string{"s.[tu]"}, "additional-conditions": []map[string]string{
		{"data-collection": "s.t", "filter": "id > 1"}, {"data-collection": ".*", "filter": "ssn > ''"},
	}}, "")
	f.expect(map[string]any{"data-collections": []string{"s.t"}, "surrogate-key": "SSN"}, "column s.t.ssn")
	f.expect(map[string]any{"data-collections": []string{"s.u"}, "surrogate-key": "ssn"}, "")
}

// TestCheck_HiddenColumns hides ssn in every way, and lists the columns that remain usable.
func TestCheck_HiddenColumns(t *testing.T) {
	transform := func(class string, options ...string) property.Map {
		props := property.Map{"transforms": "unwrap,x", "transforms.unwrap.type": "ExtractNewRecordState", "transforms.x.type": class}
		for pair := range slices.Chunk(options, 2) {
			props["transforms.x."+pair[0]] = pair[1]
		}
		return props
	}
	contract := func(rest string) property.Map {
		return property.Map{"table.include.list": "s.u", "cdcd.contracts": "{topic: v1, table: s.t, key: [id], " +
			"fields: [{name: id, type: int64}, {name: label, from: name, type: string, optional: true}" + rest + "}"}
	}
	for name, tc := range map[string]struct {
		props  property.Map
		usable string
	}{
		"nothing":      {transform("ReplaceField$Value", "renames", "ssn:number"), "id name ssn"},
		"hash":         {property.Map{"column.mask.hash.v2.SHA-256.with.salt.s3cret": "s.t.ssn"}, "id name"},
		"truncate":     {property.Map{"column.truncate.to.2.chars": "s.t.ssn"}, "id name"},
		"include list": {property.Map{"column.include.list": "s.t.(id|name)"}, "id name"},
		"MaskField":    {transform("MaskField$Value", "fields", "ssn"), "id name"},
		"ReplaceField": {transform("ReplaceField$Value", "include", "name"), "id name"},
		"ExtractField": {transform("ExtractField$Value", "field", "name"), "id name"},
		"Cast":         {transform("Cast$Value", "spec", "ssn:boolean"), "id name"},
		"Filter":       {transform("io.debezium.transforms.Filter", "language", "jsr223.groovy", "condition", "value.name != 'private'"), "id"},
		"contract":     {contract("]"), "id name"},
		"hidden field": {contract(", {name: ssn, type: string, hidden: true}], events: [{type: new, on: insert, when: \"after.ssn != ''\"}]"), "id name"},
		"where":        {contract(", {name: ssn, type: string}], where: \"ssn != ''\""), "id"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, tc.props)
			for _, column := range []string{"id", "name", "ssn"} {
				want := "column s.t." + column
				if strings.Contains(tc.usable, column) {
					want = ""
				}
				f.expectCondition(column+" > 1", want)
			}
		})
	}
}

func TestCheck_EndsWithContext(t *testing.T) {
	f := newFixture(t, nil)
	s, err := signal.Parse("", "execute-snapshot", `{"data-collections": ["s.t"], "surrogate-key": "id"}`)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Check(ctx, f.cfg, f.tables, s.Action.(signal.Execute)); err == nil || !strings.Contains(err.Error(), "too long") {
		t.Errorf("got %v", err)
	}
}

// FuzzParseFilter compares an accepted condition with TiDB's parse of it in each relevant sql_mode.
func FuzzParseFilter(f *testing.F) {
	fuzztest.Run(f, func(t *testing.T, condition string) {
		t.Helper()
		parsed, err := parseFilter(condition, false)
		if err != nil || !utf8.ValidString(condition) { // a signal is JSON
			return
		}
		for _, mode := range []mysql.SQLMode{0, mysql.ModeNoBackslashEscapes, mysql.ModeANSIQuotes | mysql.ModeNoBackslashEscapes} {
			p := tidb.New()
			p.SetSQLMode(mode)
			if statement, err := p.ParseOneStmt("SELECT 1 FROM t WHERE ("+condition+"\n)", "", ""); err == nil {
				statement.(*ast.SelectStmt).Where.Accept(&treeChecker{t, parsed})
			}
		}
	}, slices.Sorted(maps.Keys(conditions))...)
}

// treeChecker reports the parts of a syntax tree that a filter does not account for.
type treeChecker struct {
	t      *testing.T
	filter filter
}

func (c *treeChecker) Enter(n ast.Node) (ast.Node, bool) {
	switch n := n.(type) {
	case *ast.ColumnName:
		if !slices.ContainsFunc(c.filter.references, func(r reference) bool { return r.column == n.Name.O }) {
			c.t.Errorf("column %q is not among %v", n.Name.O, c.filter.references)
		}
	case *ast.FuncCallExpr:
		if !slices.Contains([]string{ast.JSONExtract, ast.JSONUnquote, ast.DateLiteral, ast.TimeLiteral, ast.TimestampLiteral}, n.FnName.L) {
			c.t.Errorf("the condition calls %s", n.FnName.L)
		}
	case *ast.SubqueryExpr, *ast.VariableExpr, *ast.AggregateFuncExpr:
		c.t.Errorf("the condition contains a %T", n)
	}
	return n, false
}

func (*treeChecker) Leave(n ast.Node) (ast.Node, bool) { return n, true }
