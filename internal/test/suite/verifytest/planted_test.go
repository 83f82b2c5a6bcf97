package verifytest

import (
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify"
)

// generatedKey is a primary key. Its formats take a row number.
type generatedKey struct{ columns, values, printed string }

// generatedColumn has values for a row number n. A snapshot and the stream spell some of them differently.
type generatedColumn struct {
	definition, value, other string
	widened                  string // a type that keeps the values, but may change their bytes
}

func listGeneratedKeys() []generatedKey {
	return []generatedKey{
		{"id INT PRIMARY KEY", "%d", "id=%d"},
		{"id INT PRIMARY KEY", "-%d", "id=-%d"},
		{"id BIGINT PRIMARY KEY", "9000000000000%06d", "id=9000000000000%06d"},
		{"id VARCHAR(20) PRIMARY KEY", "'%03d'", `id="%03d"`},
		{"a INT, id INT, PRIMARY KEY (a, id)", "7, %d", "a=7, id=%d"},
	}
}

func listGeneratedColumns() []generatedColumn {
	return []generatedColumn{
		{"INT", "n", "-n", "BIGINT"},
		{"INT", "IF(n % 2, NULL, n)", "IF(n % 2, 0, NULL)", ""},
		{"VARCHAR(40)", `CONCAT('a\\"', n, '\\\\')`, `CONCAT('a\\"', n, '\\')`, "TEXT"},
		{"VARCHAR(40)", "IF(n % 2, NULL, 'null')", "IF(n % 2, 'null', NULL)", ""},
		{"DECIMAL(10,2)", "n / 4", "n / 4 + 0.01", "DECIMAL(14,2)"},
		{"DOUBLE", "n * 1.1e20", "n * 1.2e20", ""},
		{"FLOAT", "n * 1.2345678", "n * 1.24", ""},
		{"TIMESTAMP(3) NULL", "'2020-01-01' + INTERVAL n * 100000 MICROSECOND", "'2019-01-01'", "TIMESTAMP(6) NULL"},
		{"JSON", "JSON_OBJECT('a b', n, 'at', '2020-01-01 00:00:00.000000')", "JSON_OBJECT('ab', n, 'at', '2020-01-01 00:00:00.000000')", ""},
		{"JSON", "JSON_ARRAY(n / 1e9, 0.00010)", "JSON_ARRAY(n / 1e9)", ""},
		{"ENUM('a','b')", "1 + n % 2", "2 - n % 2", "ENUM('a','b','c')"},
		{"BLOB", "UNHEX(HEX(n))", "UNHEX(HEX(n + 1))", ""},
		{"POINT", "POINT(n, 1)", "POINT(n, 2)", ""},
	}
}

// generatedTable has random columns, and the row numbers 1 to rows.
type generatedTable struct {
	name    string
	key     generatedKey
	columns []generatedColumn
	rows    int
}

func (g *generatedTable) create() string {
	columns := []string{g.key.columns, "n INT UNIQUE", "dropped INT"}
	for i, c := range g.columns {
		columns = append(columns, fmt.Sprintf("c%d %s", i, c.definition))
	}
	return fmt.Sprintf("CREATE TABLE %s (%s)", g.name, strings.Join(columns, ", "))
}

func (g *generatedTable) insert(from, to int) string {
	names, rows := "id, n", []string(nil)
	if strings.HasPrefix(g.key.columns, "a ") {
		names = "a, " + names
	}
	var values string
	for i, c := range g.columns {
		names, values = fmt.Sprintf("%s, c%d", names, i), values+", "+c.value
	}
	for n := from; n <= to; n++ {
		rows = append(rows, fmt.Sprintf("(%s, %d%s)", fmt.Sprintf(g.key.values, n), n, values))
	}
	return fmt.Sprintf("INSERT INTO %s (%s) VALUES %s", g.name, names, strings.Join(rows, ", "))
}

// evolve returns logged changes, after which the topic has records of several ages that all equal their rows.
func (g *generatedTable) evolve(random *rand.Rand) (statements []string) {
	update := func() string {
		return fmt.Sprintf("UPDATE %s SET dropped = IFNULL(dropped, 0) + 1 WHERE n %% 5 = %d", g.name, random.IntN(5))
	}
	statements = append(statements, g.insert(g.rows/2+1, g.rows), update(), "ALTER TABLE "+g.name+" ADD added INT AFTER n", update())
	for i, c := range g.columns {
		if c.widened != "" && random.IntN(2) == 0 {
			statements = append(statements, fmt.Sprintf("ALTER TABLE %s MODIFY c%d %s", g.name, i, c.widened), update())
		}
	}
	return append(statements, "ALTER TABLE "+g.name+" DROP dropped")
}

// plant returns unlogged changes and their findings.
func (g *generatedTable) plant(random *rand.Rand) (statements, findings []string) {
	add := func(outcome string, n int, statement string) {
		statements, findings = append(statements, statement), append(findings, g.name+" "+outcome+" "+fmt.Sprintf(g.key.printed, n))
	}
	add("missing", g.rows+1, g.insert(g.rows+1, g.rows+1))
	for i, row := range random.Perm(g.rows)[:2*len(g.columns)+2] {
		if n, column := row+1, i/2; column < len(g.columns) {
			add("different", n, fmt.Sprintf("UPDATE %s SET c%d = %s WHERE n = %d", g.name, column, g.columns[column].other, n))
		} else {
			add("extra", n, fmt.Sprintf("DELETE FROM %s WHERE n = %d", g.name, n))
		}
	}
	return statements, findings
}

// CDCD_VERIFY_BINARY names another build, whose report must be the same.
func TestPlanted_FindsExactlyTheDifferences(t *testing.T) {
	t.Parallel()
	registry := httptest.NewServer(&echoRegistry{})
	t.Cleanup(registry.Close)
	random := rand.New(rand.NewPCG(daemontest.Seed(t), 0))
	f := newFixture(t, setup{kafka: kafkatest.Fake(t)})
	var tables []*generatedTable
	for i := range shortOrLong(5, 40) {
		keys, columns := listGeneratedKeys(), listGeneratedColumns()
		random.Shuffle(len(columns), func(a, b int) { columns[a], columns[b] = columns[b], columns[a] })
		g := &generatedTable{fmt.Sprint("t", i), keys[i%len(keys)], columns[:3+random.IntN(6)], shortOrLong(60, 900)}
		tables = append(tables, g)
		f.exec(g.create(), g.insert(1, g.rows/2))
	}
	cases := converterCases()
	for name, words := range map[string]string{
		"schemas": cases["json"], "schemaless": "KV.schemas.enable=false", "avro": cases["avro"],
		"flat": "KV.schemas.enable=false transforms=u transforms.u.type=io.debezium.transforms.ExtractNewRecordState transforms.u.add.fields=op",
	} {
		f.addConverterCase(name, words, registry.URL)
	}
	f.start()
	var want []string
	for _, g := range tables {
		f.exec(g.evolve(random)...)
		statements, findings := g.plant(random)
		f.execUnlogged(statements...)
		want = append(want, slices.Repeat(findings, len(f.names))...)
	}
	results := f.verify().want(1, want...).results
	if binary := os.Getenv("CDCD_VERIFY_BINARY"); binary != "" {
		other := f.command("--json")
		other.Path = binary
		for i, r := range other.wait().want(1, want...).results {
			if r.Counts != results[i].Counts || !reflect.DeepEqual(sortFindings(r), sortFindings(results[i])) {
				t.Errorf("got %+v, but the other build has %+v", results[i], r)
			}
		}
	}
	f.verify("--repair", "--yes").want(0)
	f.verify().want(0)
}

func sortFindings(r *verify.Result) []verify.Finding {
	return slices.SortedFunc(slices.Values(r.Findings), func(a, b verify.Finding) int { return strings.Compare(a.Key, b.Key) })
}

// No query can select these rows by their record key, so the scan must decode the records with other bytes.
func TestPlanted_EqualWithoutLookups(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{version: mysqltest.MariaDB1011, kafka: kafkatest.Fake(t)})
	f.exec("CREATE TABLE t (id POINT PRIMARY KEY, price DECIMAL(10,2))", "INSERT INTO t VALUES (POINT(1, 1), 1.5), (POINT(2, 2), 2.5)")
	f.addConnector("a", map[string]string{"value.converter.schemas.enable": "true"})
	f.start()
	f.exec("ALTER TABLE t MODIFY price DECIMAL(12,4)")
	f.verify().want(0)
}
