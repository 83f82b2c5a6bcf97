package verifytest

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify"
)

// typedColumn is a column type with edge values, separated by "|". The first two values differ in
// every handling mode.
type typedColumn struct{ definition, contractType, values string }

func (c typedColumn) value(i int) string {
	values := strings.Split(c.values, "|")
	return values[i%len(values)]
}

// keyTypes returns the types and values that every handling mode publishes without loss.
func keyTypes(flavor mysqltest.Flavor) []typedColumn {
	columns := []typedColumn{
		{"TINYINT", "int32", "-128|127|0"},
		{"SMALLINT UNSIGNED", "float32", "65535|0"},
		{"MEDIUMINT", "string", "-8388608|8388607"},
		{"INT ZEROFILL", "int64", "4294967295|1"},
		{"BIGINT", "int64", "9223372036854775807|9223372036854775806|-9223372036854775808"},
		{"BIGINT UNSIGNED", "decimal(22,2)", "18446744073709551615|18446744073709551614|0"},
		{"DECIMAL(9,2)", "decimal(18,4)", "-1.28|1.28|0|9999999.99"},
		{"FLOAT", "float64", "1.2345678|1.23458|-3.4e38|0|1e-38"},
		{"DOUBLE", "float64", "0.1|0.10000000000000002|5e-324|-1.7976931348623157e308"},
		{"BIT(1)", "boolean", "0|1"},
		{"BIT(64)", "string", "1|256|18446744073709551615"},
		{"YEAR", "int32", "1901|2155|0"},
		{"DATE", "date", "'1969-12-31'|'9999-12-31'|'0099-01-01'|'1582-10-10'"},
		{"DATETIME(3)", "timestamp", "'1969-12-31 23:59:59.999'|'2024-02-29 01:02:03.120'"},
		{"TIMESTAMP(3)", "timestamp", "'2038-01-19 03:14:07.121'|'2038-01-19 03:14:07.120'|'1970-01-01 00:00:01'"},
		{"TIME", "time", "'00:00:01'|'23:59:59'|'-500:00:00'|'24:00:00'"},
		{"CHAR(4) CHARSET latin1", "string", "'é'|'É'|''|'a  '|x'81'"},
		{"VARCHAR(9) CHARSET utf8mb4", "string", `'a'|'a '|'😀'|'\0"\\\n'|''`},
		{"VARCHAR(9) CHARSET sjis", "string", "'日本'|'本日'"},
		{"BINARY(4)", "bytes", "x'00ff'|x'ff'|''|'a   '"},
		{"VARBINARY(9)", "bytes", "x'fbff'|x'fbff00'|''"},
		{`ENUM('2','1','a,b','c\\d','é')`, "string", "1|2|3|4|5"},
		{"SET('a','b','c')", "string", "1|7|0"},
	}
	if flavor == mysqltest.MariaDB {
		columns = append(columns,
			typedColumn{"UUID", "string", "'123e4567-e89b-12d3-a456-426614174001'|'123e4567-e89b-12d3-a456-426614174000'|'00000000-0000-0000-0000-000000000000'"},
			typedColumn{"INET4", "string", "'10.0.0.0'|'0.0.0.0'"},
			typedColumn{"INET6", "string", "'::'|'1::'|'::ffff:1.2.3.4'|'::1.2.3.4'|'1:0:2:3:4:5:6:0'"})
	}
	return columns
}

func valueTypes(version mysqltest.Version, flavor mysqltest.Flavor) []typedColumn {
	columns := append(keyTypes(flavor), []typedColumn{
		{"BOOL", "int32", "0|1|2|-1"},
		{"TINYINT(1) UNSIGNED", "int32", "0|1|200"},
		{"INT DEFAULT 5", "int32", "5|6"},
		{"DECIMAL(65,30)", "string", "1|-1|99999999999999999999999999999999999.000000000000000000000000000001"},
		{"FLOAT(7,2)", "float32", "0.1|12345.67"},
		{"FLOAT(30)", "float64", "0.1|1.23456789012"},
		{"DOUBLE(20,3)", "float64", "0.1|1234567890123456.789"},
		{"REAL", "float64", "0.1|1.23456789012"},
		{"BIT(9)", "bytes", "1|256"},
		{"DATE", "timestamp", "'2024-01-01'|'2024-01-02'|0|'2024-00-10'|'2024-02-31'|'0000-01-01'"},
		{"DATETIME(6)", "timestamp", "'2024-01-01'|'2024-01-02'|0|'0000-01-01'|'1582-10-10'|'0069-01-01'|'9999-12-31 23:59:59.999999'"},
		{"TIMESTAMP", "timestamp", "'2024-01-01'|'2024-01-02'|0"},
		{"TIME(6)", "time", "1|2|'-838:59:59'|'-00:00:00.000001'"},
		{"ENUM('a','b ','?')", "string", "1|2|3|0"},
		{"TINYTEXT CHARSET utf16", "string", "'a'|'😀'|''"},
		{"TEXT CHARSET ascii", "string", "'a'|'A'"},
		{"LONGTEXT", "string", `'{"a": 1}'|'{"a":1}'|REPEAT('x', 70000)`},
		{"TINYBLOB", "bytes", "''|x'00'"},
		{"MEDIUMBLOB", "bytes", "x'ff'|x'fe'|REPEAT(x'00', 70000)"},
		{"JSON", "json", `'{"a": 9007199254740993}'|'{"a": 9007199254740992}'|'null'|'[1.0, -0.0, 1e15, 1e-7, 12345678.9, 1e300, "\\u001f 😀 \\" /"]'|` +
			`JSON_ARRAY(1.50, 12345678.91, 0.0001, 12345678.0, '12:00:00.000000')|` +
			`JSON_ARRAY(TIMESTAMP'2024-01-01 01:02:03.12', TIMESTAMP'9999-12-31 23:59:59', DATE'2024-01-01', TIME'-01:02:03.5', CAST(REPEAT('a', 99) AS BINARY))`},
		{"POINT", "bytes", "POINT(1, 2)|POINT(2, 1)|ST_GeomFromText('POINT(1 2)', 4326)"},
		{"GEOMETRY", "bytes", "POINT(0, 0)|ST_GeomFromText('POLYGON((0 0,1 0,1 1,0 0))')|ST_GeomFromText('GEOMETRYCOLLECTION(LINESTRING(0 0,1 1))')"},
		{"INT /*!80023 INVISIBLE */ /*M! INVISIBLE */", "int32", "1|2"},
	}...)
	if flavor == mysqltest.MariaDB {
		columns = append(columns, typedColumn{"TEXT COMPRESSED", "string", "'a'|REPEAT('b', 999)"})
	}
	if version == mysqltest.MySQL97 || version == mysqltest.MariaDB118 {
		columns = append(columns, typedColumn{"VECTOR(2)", "bytes", "x'0000803f00000000'|x'0100803f00000000'"})
	}
	return columns
}

// typedTable has the columns id and v, followed by c0, c1 and so on.
type typedTable struct {
	name    string
	columns []typedColumn
	keyed   bool // the typed columns are part of the key
}

const (
	edgeRows      = 7 // the length of the longest list of values
	permissiveSQL = "SET sql_mode = 'ALLOW_INVALID_DATES', time_zone = '+00:00'"
)

// joinColumns returns one item for each typed column, each after a comma.
func (t typedTable) joinColumns(item func(i int, c typedColumn) string) string {
	var list strings.Builder
	for i, c := range t.columns {
		list.WriteString(", " + item(i, c))
	}
	return list.String()
}

func (t typedTable) columnNames() string {
	return t.joinColumns(func(i int, _ typedColumn) string { return fmt.Sprint("c", i) })
}

func (t typedTable) key() string {
	if t.keyed {
		return "id" + t.columnNames()
	}
	return "id"
}

func (t typedTable) create() string {
	columns := t.joinColumns(func(i int, c typedColumn) string { return fmt.Sprintf("c%d %s", i, c.definition) })
	return fmt.Sprintf("CREATE TABLE %s (id INT, v INT%s, g1 INT AS (id + 1) STORED, g2 FLOAT AS (id / 7) VIRTUAL, PRIMARY KEY (%s)) CHARSET utf8mb4", t.name, columns, t.key())
}

func (t typedTable) contract(database string) string {
	fields := t.joinColumns(func(i int, c typedColumn) string {
		mayBeInvalid := c.contractType == "timestamp" || strings.HasPrefix(c.definition, "ENUM")
		return fmt.Sprintf("{name: c%d, type: %q, optional: %t, null_if_invalid: %t}", i, c.contractType, !t.keyed, !t.keyed && mayBeInvalid)
	})
	return fmt.Sprintf("{topic: %s.%s.v1, table: %[1]s.%[2]s, key: [%s], fields: [{name: id, type: int32}, {name: v, type: int32, optional: true}%s]}", database, t.name, t.key(), fields)
}

// insert adds n rows from the given id. Row i has each column's value number i × step.
func (t typedTable) insert(id, n, step int) string {
	var rows []string
	for i := range n {
		rows = append(rows, fmt.Sprintf("(%d%s)", id+i, t.joinColumns(func(_ int, c typedColumn) string { return c.value(i * step) })))
	}
	return fmt.Sprintf("INSERT INTO %s (id%s) VALUES %s", t.name, t.columnNames(), strings.Join(rows, ", "))
}

// fill inserts the rows from id to id+299.
func (t typedTable) fill(f *fixture, id int) {
	f.exec(permissiveSQL, t.insert(id, edgeRows, 1), t.insert(id+100, edgeRows, 1))
	if !t.keyed {
		f.exec(permissiveSQL, t.insert(id+200, len(t.columns), 0), fmt.Sprintf("INSERT INTO %s (id) VALUES (%d)", t.name, id+299))
	}
}

// damage changes the rows of fill without logging, and returns the expected findings.
func (t typedTable) damage(f *fixture, id int) (want []string) {
	statements := []string{
		permissiveSQL, t.insert(id+300, edgeRows, 1),
		fmt.Sprintf("UPDATE %s SET v = 1 WHERE id BETWEEN %d AND %d", t.name, id, id+99),
		fmt.Sprintf("DELETE FROM %s WHERE id BETWEEN %d AND %d", t.name, id+100, id+199),
	}
	for i := range edgeRows {
		want = append(want, fmt.Sprintf("different id=%d v", id+i), fmt.Sprint("extra id=", id+100+i), fmt.Sprint("missing id=", id+300+i))
	}
	for i, c := range t.columns {
		if !t.keyed {
			statements = append(statements, fmt.Sprintf("UPDATE %s SET c%d = %s WHERE id = %d", t.name, i, c.value(1), id+200+i))
			want = append(want, fmt.Sprintf("different id=%d c%d", id+200+i, i))
		}
	}
	f.execUnlogged(statements...)
	return want
}

func handlingModes() map[string]map[string]string {
	const converters = "io.debezium.connector.binlog.converters."
	return map[string]map[string]string{
		"connect":   {"time.precision.mode": "connect", "decimal.handling.mode": "double", "binary.handling.mode": "hex", "enable.time.adjuster": "false"},
		"isostring": {"time.precision.mode": "isostring", "decimal.handling.mode": "string", "binary.handling.mode": "base64", "cdcd.snapshot.keys.as.streamed": "true"},
		"microseconds": {
			"time.precision.mode": "microseconds", "binary.handling.mode": "base64-url-safe", "bigint.unsigned.handling.mode": "precise",
			"key.converter.schemas.enable": "true", "value.converter.schemas.enable": "true",
		},
		"nanoseconds": {
			"time.precision.mode": "nanoseconds", "key.converter.decimal.format": "NUMERIC", "value.converter.decimal.format": "NUMERIC",
			"transforms": "unwrap", "transforms.unwrap.type": "io.debezium.transforms.ExtractNewRecordState",
		},
		"exact":      {"cdcd.exact.values": "true", "key.converter.schemas.enable": "true", "value.converter.schemas.enable": "true"},
		"structured": {"time.precision.mode": "structured", "debezium.version": "3.7"},
		"dates": {
			"converters": "d", "d.type": "com.darcytech.debezium.converter.MySqlDateTimeConverter", "d.format.date": "d MMM yyyy",
			"d.format.datetime": "dd/MM/yyyy hh:mm:ss.SSSSSS a", "d.format.timestamp.zone": "America/New_York",
		},
		"converters": {
			"converters": "flag,zero", "flag.type": converters + "TinyIntOneToBooleanConverter", "flag.length.checker": "false", "flag.selector": `.*\.loaded\.c2[3-7]`,
			"zero.type": converters + "ZeroDateFallbackConverter",
		},
	}
}

func TestTypes(t *testing.T) {
	versions, modes := []mysqltest.Version{mysqltest.MySQL80, mysqltest.MariaDB1011}, map[string]map[string]string{}
	if os.Getenv("CDCD_TEST_ALL") != "" {
		versions, modes = append(versions, mysqltest.MySQL97, mysqltest.MariaDB118), handlingModes()
	}
	modes["contracts"] = nil
	for _, version := range versions {
		for mode, props := range modes {
			t.Run(string(version)+"/"+mode, func(t *testing.T) {
				t.Parallel()
				testTypes(t, version, props)
			})
		}
	}
}

// testTypes verifies and repairs snapshot rows and streamed rows. Without properties, it adds a
// contract for each table.
func testTypes(t *testing.T, version mysqltest.Version, props map[string]string) {
	t.Helper()
	f := newFixture(t, setup{version: version})
	keys, values := keyTypes(f.server.Flavor), valueTypes(version, f.server.Flavor)
	tables := []typedTable{{"loaded", values, false}, {"keys1", keys[:13], true}, {"keys2", keys[13:], true}}
	var contracts []string
	for _, table := range tables {
		f.exec(table.create())
		table.fill(f, 1000)
		contracts = append(contracts, table.contract(f.db))
	}
	if props == nil {
		props = map[string]string{"cdcd.contracts": strings.Join(contracts, "\n---\n")}
	}
	f.addConnector("types", props)
	f.start()
	// Types such as BOOL and REAL are published differently if the connector reads their DDL.
	created := typedTable{"created", values, false}
	f.exec(created.create())
	created.fill(f, 1000)
	tables = append(tables, created)
	for _, table := range tables {
		table.fill(f, 2000)
	}
	wantTypedFindings(f.verify("--values"), verify.ExitEqual, nil)

	want := map[string][]string{}
	for _, table := range tables {
		want[f.db+"."+table.name] = append(table.damage(f, 1000), table.damage(f, 2000)...)
	}
	wantTypedFindings(f.verify("--values", "--max-findings", "1000"), verify.ExitDifferent, want)
	wantTypedFindings(f.verify("--values", "--repair", "--yes"), verify.ExitEqual, nil)
	f.verify().want(verify.ExitEqual)
	if props["transforms"] == "" {
		f.wantOldRows(f.topic(f.names[0], "loaded"), tables[0], false)
	}
	if props["cdcd.contracts"] != "" {
		f.wantOldRows(f.db+".loaded.v1", tables[0], true)
	}
}

// wantTypedFindings requires the exit code, and the given findings for every output of each table.
func wantTypedFindings(c *command, code int, want map[string][]string) {
	c.t.Helper()
	for _, result := range c.results {
		compareTypedFindings(c.t, result, want[result.Table])
	}
	if c.t.Failed() {
		c.t.Fatalf("%v: %s", c.Args[1:], c.stderr.String())
	}
	c.wantCode(code)
}

func compareTypedFindings(t *testing.T, result *verify.Result, want []string) {
	t.Helper()
	want = slices.Clone(want)
	for _, finding := range result.Findings {
		id, _, _ := strings.Cut(finding.Key, ",")
		words := []string{string(finding.Outcome), id}
		for _, c := range finding.Columns {
			words = append(words, c.Name)
		}
		if i := slices.Index(want, strings.Join(words, " ")); i >= 0 {
			want = slices.Delete(want, i, i+1)
		} else {
			t.Errorf("%s: unexpected finding %+v", result.Topic, finding)
		}
	}
	if reason := result.Skipped + result.RepairRefused; reason != "" {
		t.Errorf("%s: %s", result.Topic, reason)
	}
	if len(want) > 0 {
		t.Errorf("%s: not found: %q", result.Topic, want)
	}
}

// MariaDB 11.8 logs generated columns only for inserts.
func TestTypes_UnloggedGeneratedColumn(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := newFixture(t, setup{version: mysqltest.MariaDB118})
	f.exec("CREATE TABLE t (id INT PRIMARY KEY, v INT, g INT AS (v + 1) VIRTUAL)", "INSERT INTO t (id, v) VALUES (1, 1), (2, 1)")
	f.addConnector("generated", nil)
	f.start()
	f.exec("UPDATE t SET v = 2")
	f.execUnlogged("UPDATE t SET v = 3 WHERE id = 2")
	f.verify().want(verify.ExitDifferent, "t unknown id=1", "t different id=2")
}
