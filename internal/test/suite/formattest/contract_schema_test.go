package formattest

import (
	"bytes"
	"fmt"
	"maps"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/sink/registry"
)

// jsonConverters returns the class and options of each way to write JSON.
func jsonConverters(registryURL string) map[string]string {
	const connect, events = "=org.apache.kafka.connect.json.JsonConverter", "=io.debezium.converters.CloudEventsConverter"
	confluent := "=io.confluent.connect.json.JsonSchemaConverter .schema.registry.url=" + registryURL
	return map[string]string{
		"default":           "",
		"numeric":           connect + " .decimal.format=NUMERIC",
		"plain":             connect + " .schemas.enable=false .replace.null.with.default=false",
		"plain-numeric":     connect + " .schemas.enable=false .decimal.format=NUMERIC",
		"delegate":          "=io.debezium.converters.BinaryDataConverter .delegate.converter.type" + connect,
		"confluent":         confluent,
		"confluent-numeric": confluent + " .decimal.format=NUMERIC",
		"event":             events,
		"event-plain":       events + " .json.schemas.enable=false .json.decimal.format=NUMERIC",
		"event-avro":        events + " .data.serializer.type=avro .avro.schema.registry.url=" + registryURL,
	}
}

// TestContractSchema_ValidatesRecords checks the output of cdcd contract schema against the records of
// every column type, with an independent validator.
func TestContractSchema_ValidatesRecords(t *testing.T) {
	t.Parallel()
	r := &rig{kafka: kafkatest.Fake(t), mysql: mysqltest.Shared(t, mysqltest.MySQL97)}
	schemas := httptest.NewServer(registry.NewMemory())
	t.Cleanup(schemas.Close)
	db := r.mysql.Database(t)
	columns, fields, values := joinValueCases(valueCases(r.mysql))
	r.mysql.Exec(t, "USE "+db, valueSession, "CREATE TABLE t (id INT PRIMARY KEY"+columns+") CHARSET utf8mb4", "INSERT INTO t VALUES (1"+values+")")
	source := fmt.Sprintf(`table: %s.t, fields: [{name: id, type: int64}, {name: code, type: "decimal(12,2)", from: id}%s]`, db, fields)
	connectors := map[string]map[string]string{}
	for name, options := range jsonConverters(schemas.URL) {
		props := r.connector(name, db)
		maps.DeleteFunc(props, func(k, _ string) bool { return strings.Contains(k, ".converter") })
		for option := range strings.FieldsSeq(options) {
			k, v, _ := strings.Cut(option, "=")
			props["value.converter"+k] = v
			if !strings.HasPrefix(name, "event") {
				props["key.converter"+k] = v
			}
		}
		props["cdcd.contracts"] = fmt.Sprintf("{topic: %s.entity, key: [id, code], %s}\n---\n"+
			"{topic: %[1]s.stream, key: [id, code], decimals: string, tables: [{name: row, %[2]s}]}", name, source)
		props["table.exclude.list"], props["snapshot.mode"], props["database.server.id"] = ".*", "initial", fmt.Sprint(7200+len(connectors))
		connectors[name] = props
	}
	d := r.start(t, connectors)
	for name := range connectors {
		r.awaitRecords(t, d, name+".stream", 1)
	}
	r.mysql.Exec(t, "USE "+db, "INSERT INTO t (id) VALUES (2)", "UPDATE t SET c0 = 0 WHERE id = 2", "DELETE FROM t WHERE id = 1")
	for name, props := range connectors {
		for _, topic := range []string{name + ".entity", name + ".stream"} {
			t.Run(topic, func(t *testing.T) {
				validateRecords(t, r.awaitRecords(t, d, topic, 4), func(flags ...string) string {
					if name == "event-avro" {
						flags = append(flags, "--format=json-schema")
					}
					return printSchema(t, props, props["cdcd.contracts"], append(flags, "--topic", topic)...)
				})
			})
		}
	}
	records := r.awaitRecords(t, d, "plain.stream", 4)
	for i, c := range valueCases(r.mysql) {
		if strings.HasPrefix(c.field, "decimal") {
			want := fmt.Sprintf(`"c%d":%q`, i, c.want)
			mentions(t, string(records[0].Value), want) // the snapshot
			mentions(t, string(records[3].Value), want) // the binlog
		}
	}
}

// validateRecords checks keys and values against the JSON Schemas that printWith returns. The
// schemas must also reject a record whose innermost field id has another type or name.
func validateRecords(t *testing.T, records []kafkatest.Record, printWith func(flags ...string) string) {
	t.Helper()
	keys, values := compileSchema(t, printWith("--key")), compileSchema(t, printWith())
	lastID := regexp.MustCompile(`^(.*)"id":([^,}]+)`)
	for _, r := range records {
		for schema, data := range map[*jsonschema.Schema][]byte{keys: r.Key, values: r.Value} {
			if data == nil {
				continue // a tombstone
			}
			if data[0] == 0 {
				data = data[5:] // Confluent's schema id
			}
			if err := schema.Validate(parseInstance(t, data)); err != nil {
				t.Errorf("%v\n%s", err, data)
			}
			for _, damage := range []string{`$1"id":true`, `$1"other":$2`} {
				if schema.Validate(parseInstance(t, lastID.ReplaceAll(data, []byte(damage)))) == nil {
					t.Errorf("the schema accepts %s in %s", damage, data)
				}
			}
		}
	}
}

func compileSchema(t *testing.T, text string) *jsonschema.Schema {
	t.Helper()
	c := jsonschema.NewCompiler()
	c.AssertContent()
	if err := c.AddResource("urn:printed", parseInstance(t, []byte(text))); err != nil {
		t.Fatal(err)
	}
	return c.MustCompile("urn:printed")
}

func parseInstance(t *testing.T, data []byte) any {
	t.Helper()
	v, err := jsonschema.UnmarshalJSON(bytes.NewReader(data))
	if err != nil {
		t.Fatalf("%v: %s", err, data)
	}
	return v
}
