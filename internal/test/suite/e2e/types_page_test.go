package e2e

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/big"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/avro"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/doctest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/registry"
)

const typesPage = `# Column types

These tables show what each column type becomes. They are generated from the records of MySQL 9.7 and, for ´UUID´, ´INET4´ and ´INET6´, MariaDB 10.11. Use the first for a connector from [´cdcd init´](../guides/init.md), and the second for one that came from Debezium. [Contracts](contracts.md) have their own types.

All sizes of ´TEXT´ and ´BLOB´ have the same form. In JSON, bytes are base64. In Avro, a nullable column is a union with ´null´. For a multi-table ´DELETE´, MySQL can log wrong values of ´VIRTUAL´ columns, which then appear in ´before´.

## With cdcd init

´cdcd.exact.values=true´ publishes what ´SELECT´ returns, in snapshots and in the stream. A ´TIMESTAMP´ is in UTC, fractions of seconds have no trailing zeros, and NULL is always ´null´.

%s
**JavaScript's ´JSON.parse´ and jq 1.6 round integers above 2^53**, so use a parser with 64-bit integers. Integers are not strings, so that widening an ´INT´ to ´BIGINT´ changes no key. A ´FLOAT´ has the shortest digits that identify it, and ´-0´ becomes ´0.0´. A class in ´converters´ takes precedence for its columns.

## With Debezium's defaults

This file in ´connectors.d´ defines such a connector:

´´´json
{"name": "legacy", "config": {
  "connector.class": "io.debezium.connector.mysql.MySqlConnector",
  "database.hostname": "db.example", "database.port": "3306", "database.server.id": "184054",
  "database.user": "cdcd", "database.password": "choose-one",
  "topic.prefix": "legacy", "database.include.list": "shop"}}
´´´

A JSON record wraps these values in ´{"schema": …, "payload": …}´, and [replaces NULL with the column's default](../guides/consumers.md).

%s
- A ´DECIMAL´ in JSON is its unscaled value, such as 1990, in big-endian two's complement. The bytes of a ´BIT´ are little-endian.
- A ´DATE´ counts days since 1970. A ´DATETIME´ counts milliseconds as if it were in UTC, or microseconds if it has more than three fractional digits. A ´TIME´ counts microseconds.
- A ´BOOL´ is ´true´ or ´false´ instead if the connector read its definition from the binlog.
- **Some values are wrong, [as in Debezium](differences.md#errors-that-cdcd-keeps):** a ´BIGINT UNSIGNED´ from 2^63 is negative, and a streamed ´UUID´ that ends in a zero byte is shifted. ´YEAR´ 0 is streamed as 1900, and a zero date in a NOT NULL column becomes its default, if any.
- Only snapshots round ´FLOAT(M,D)´ and ´DOUBLE(M,D)´ to D decimals. Match rows by key, not by all values.
- The empty spatial value of a new NOT NULL column becomes an empty collection, or ´POINT(0 0)´.

## Changing Debezium's defaults

Each of these [properties](properties.md#values) changes the listed JSON values. If it affects a key column, existing rows get new keys. Flink needs decimals as strings, as does MongoDB's sink above 34 digits.

| property | column | JSON |
|---|---|---|
%s`

// typeSample is a column type and an SQL value.
type typeSample struct{ column, value string }

var mysqlSamples = []typeSample{
	{"BOOL", "TRUE"},
	{"TINYINT", "-128"},
	{"SMALLINT", "32767"},
	{"MEDIUMINT", "8388607"},
	{"INT", "42"},
	{"INT UNSIGNED", "4294967295"},
	{"BIGINT", "9223372036854775807"},
	{"BIGINT UNSIGNED", "18446744073709551615"},
	{"DECIMAL(10,2)", "19.90"},
	{"FLOAT", "0.1"},
	{"DOUBLE", "0.1"},
	{"BIT(1)", "1"},
	{"BIT(12)", "258"},
	{"BIT(64)", "258"},
	{"YEAR", "2026"},
	{"DATE", "'2026-03-09'"},
	{"DATE", "'0000-00-00'"},
	{"TIME", "'14:30:05'"},
	{"DATETIME", "'2026-03-09 14:30:05'"},
	{"DATETIME(6)", "'2026-03-09 14:30:05.12'"},
	{"TIMESTAMP(3)", "'2026-03-09 14:30:05.12'"},
	{"CHAR(4)", "'mug'"},
	{"VARCHAR(40)", "'café'"},
	{"TEXT", "'gift'"},
	{"ENUM('new','paid')", "'paid'"},
	{"SET('a','b','c')", "'a,c'"},
	{"JSON", `'{"a": 1}'`},
	{"BINARY(4)", "x'fbff'"},
	{"VARBINARY(4)", "x'fbff'"},
	{"BLOB", "x'fbff'"},
	{"POINT", "POINT(1, 2)"},
	{"GEOMETRY", "ST_SRID(POINT(1, 2), 4326)"},
	{"VECTOR(2)", "TO_VECTOR('[1, 0.5]')"},
}

var mariadbSamples = []typeSample{{"UUID", "'123e4567-e89b-12d3-a456-426614174000'"}, {"INET4", "'192.0.2.1'"}, {"INET6", "'2001:db8::1'"}}

var valueModes = []string{
	"decimal.handling.mode=string", "decimal.handling.mode=double", "bigint.unsigned.handling.mode=precise",
	"time.precision.mode=isostring", "time.precision.mode=connect", "binary.handling.mode=hex",
}

// TestDocs generates docs/reference/types.md.
func TestDocs(t *testing.T) {
	t.Parallel()
	var exact, defaults, modes strings.Builder
	add := func(version mysqltest.Version, samples []typeSample, settings []string) {
		cells := publishSamples(t, version, samples, settings)
		for i, s := range samples {
			const row = "| `%s` | `%s` | %s | %s |\n"
			fmt.Fprintf(&exact, row, s.column, s.value, cells["init"][i], cells["init_avro"][i])
			fmt.Fprintf(&defaults, row, s.column, s.value, cells["default"][i], cells["default_avro"][i])
		}
		for n, setting := range settings {
			for i, cell := range cells[fmt.Sprint("mode", n)] {
				if cell != cells["default"][i] {
					fmt.Fprintf(&modes, "| `%s` | `%s` | %s |\n", setting, samples[i].column, cell)
				}
			}
		}
	}
	add(mysqltest.MySQL97, mysqlSamples, valueModes)
	add(mysqltest.MariaDB1011, mariadbSamples, nil)
	const header = "| column | value | JSON | Avro type and value |\n|---|---|---|---|\n"
	doctest.Check(t, "reference/types.md", fmt.Sprintf(strings.ReplaceAll(typesPage, "´", "`"), header+exact.String(), header+defaults.String(), &modes))
}

// publishSamples publishes the samples in a snapshot and in the stream. It returns a table cell for
// each connector and sample.
func publishSamples(t *testing.T, version mysqltest.Version, samples []typeSample, settings []string) map[string][]string {
	t.Helper()
	server, kafka, schemas := mysqltest.Start(t, version), kafkatest.Start(t, kafkatest.Config{}), registry.NewMemory()
	var columns, values strings.Builder
	for i, s := range samples {
		fmt.Fprintf(&columns, ", c%d %s", i, s.column)
		values.WriteString(", " + s.value)
	}
	insert := func(id int) {
		server.Exec(t, "SET sql_mode = '', time_zone = '+00:00'", fmt.Sprintf("INSERT INTO shop.samples VALUES (%d%s)", id, &values))
	}
	server.Exec(t, "CREATE DATABASE shop", fmt.Sprintf("CREATE TABLE shop.samples (id INT PRIMARY KEY%s)", &columns))
	insert(1)
	d, names := startSampleConnectors(t, server, kafka, schemas, settings)
	await := func(name string, count int) (records []kafkatest.Record) {
		d.Until(wait.Timeout, "the records of "+name, func() bool {
			records, _ = kafka.Read(t.Context(), name+".shop.samples") // the topic may not exist yet
			return len(records) == count
		})
		return records
	}
	for _, name := range names {
		await(name, 1)
	}
	insert(2)
	cells := map[string][]string{}
	for _, name := range names {
		records := await(name, 2)
		snapshot, streamed := describeRow(t, schemas, records[0].Value), describeRow(t, schemas, records[1].Value)
		for i := range samples {
			column := fmt.Sprint("c", i)
			if snapshot[column] != streamed[column] {
				streamed[column] += "; in a snapshot, " + snapshot[column]
			}
			cells[name] = append(cells[name], streamed[column])
		}
	}
	return cells
}

// startSampleConnectors starts connectors with Debezium's defaults, with each setting, and from
// cdcd init. It returns their names, which are also their topic prefixes.
func startSampleConnectors(t *testing.T, server *mysqltest.Server, kafka *kafkatest.Cluster, schemas http.Handler, settings []string) (*daemontest.Daemon, []string) {
	t.Helper()
	connectors := map[string]map[string]string{}
	add := func(name string, changes map[string]string) {
		props := daemontest.Capturing(server, "shop", 1)
		maps.Copy(props, changes)
		maps.Copy(props, map[string]string{
			"database.hostname": server.Host, "database.port": fmt.Sprint(server.Port), "database.server.id": fmt.Sprint(7600 + len(connectors)),
			"topic.prefix": name, "topic.creation.default.partitions": "1", "snapshot.mode": "initial",
		})
		connectors[name] = props
	}
	mux := http.NewServeMux()
	mux.Handle("/", schemas)
	mux.HandleFunc("GET /config", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, "{}") }) // the check of cdcd init
	inAvro := avroValues(t, mux)
	add("default", nil)
	add("default_avro", inAvro)
	for n, setting := range settings {
		property, value, _ := strings.Cut(setting, "=")
		add(fmt.Sprint("mode", n), map[string]string{property: value})
	}
	d := daemontest.New(t, daemontest.Config{Kafka: kafka.Bootstrap(), Connectors: connectors})
	binary, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	for name, url := range map[string]string{"init": "", "init_avro": inAvro["value.converter.schema.registry.url"]} {
		out, err := exec.CommandContext(t.Context(), binary, "init", name, "--dir", d.Dir, "--registry="+url, "--set", "topic.creation.default.partitions=1",
			"--mysql", fmt.Sprintf("mysql://%s:%s@%s/shop", server.User, server.Password, server.Addr())).CombinedOutput()
		if err != nil {
			t.Fatalf("cdcd init: %v\n%s", err, out)
		}
	}
	d.Start()
	return d, append(slices.Collect(maps.Keys(connectors)), "init", "init_avro")
}

// describeRow returns the columns of a JSON or Avro change event as Markdown.
func describeRow(t *testing.T, schemas http.Handler, value []byte) map[string]string {
	t.Helper()
	cells := map[string]string{}
	var change struct{ After map[string]json.RawMessage }
	if json.Unmarshal(value, &change) == nil {
		for column, text := range change.After {
			cells[column] = fmt.Sprintf("%#q", text)
		}
		return cells
	}
	schema := registeredSchema(t, schemas, value)
	var envelope map[string]any
	if _, err := schema.Decode(value[5:], &envelope); err != nil {
		t.Fatal(err)
	}
	row := schema.Root().Fields[0].Type.Branches[1] // "before" defines the type of "after"
	for _, field := range row.Fields[1:] {
		node := field.Type.Branches[1]
		cells[field.Name] = fmt.Sprintf("%s: %#q", avroTypeName(node), formatAvro(envelope["after"].(map[string]any)[field.Name], node.Scale))
	}
	return cells
}

func avroTypeName(node avro.SchemaNode) string {
	if node.LogicalType != "" {
		return node.Type + " (" + node.LogicalType + ")"
	}
	return node.Type
}

func formatAvro(value any, scale int) string {
	switch v := value.(type) {
	case *big.Rat:
		return v.FloatString(scale)
	case []byte:
		return fmt.Sprintf("%#x", v)
	case map[string]any:
		return "{" + strings.Join(slices.Sorted(maps.Keys(v)), ", ") + "}"
	}
	text, _ := json.Marshal(value) //nolint:errchkjson // the samples have no NaN
	return string(text)
}
