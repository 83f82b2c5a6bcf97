package formattest

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/daemontest"
)

// formatContract returns a contract whose topic is not a valid Avro namespace. If extended is
// true, it has another field and another source.
func formatContract(name, db string, extended bool) (topic, text string) {
	topic = "1st-" + name + "..v1"
	text = fmt.Sprintf(`topic: %s
key: [id]
tables:
  - name: order
    table: %s.t
    fields:
      - {name: id, type: int64}
      - {name: total, type: "decimal(30,4)", from: [total, amount]}
      - {name: count, type: int32, optional: true}
`, topic, db)
	if extended {
		text += "      - {name: day, type: date, optional: true}\n  - {name: line, table: " + db + ".l, fields: [{name: id, type: int64}]}\n"
	}
	return topic, text
}

// printSchema returns the output of cdcd contract schema for a connector and a contract.
func printSchema(t *testing.T, props map[string]string, contract string, flags ...string) string {
	t.Helper()
	program, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	connector, _ := json.Marshal(map[string]any{"name": "c", "config": props})
	cmd := exec.CommandContext(t.Context(), program, append([]string{"contract", "schema", "c.yaml", "--connector", "c.json"}, flags...)...)
	cmd.Dir = t.TempDir()
	for name, text := range map[string][]byte{"c.json": connector, "c.yaml": []byte(contract)} {
		if err := os.WriteFile(filepath.Join(cmd.Dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return strings.TrimSpace(string(run(t, cmd)))
}

// contractFormats checks each converter that uses a registry: a migration keeps the schema id, cdcd
// contract schema prints the registered schema, and the registry accepts a compatible edit.
func (r *rig) contractFormats(t *testing.T) {
	t.Helper()
	confluent := func(class string) map[string]string {
		return map[string]string{"": "io.confluent.connect." + class, ".schema.registry.url": r.registry.URL()}
	}
	apicurio := func(class string) map[string]string {
		return map[string]string{"": "io.apicurio.registry.utils.converter." + class, ".apicurio.registry.url": r.registry.Native(), ".apicurio.registry.auto-register": "true"}
	}
	cloudEvents := func(serializer string) map[string]string {
		return map[string]string{
			"": "io.debezium.converters.CloudEventsConverter", ".serializer.type": serializer, ".data.serializer.type": "avro", ".avro.schema.registry.url": r.registry.URL(),
		}
	}
	db := r.mysql.Database(t)
	r.mysql.Exec(t, "USE "+db, "CREATE TABLE t (id INT PRIMARY KEY, amount DECIMAL(5,2) NOT NULL, count INT)", "INSERT INTO t VALUES (1, -1.28, 0)")
	d, connectors := r.start(t, nil), map[string]map[string]string{}
	d.Ready()
	for name, options := range map[string]map[string]string{
		"AVRO": confluent("avro.AvroConverter"), "PROTOBUF": confluent("protobuf.ProtobufConverter"), "JSON": confluent("json.JsonSchemaConverter"),
		"apicurio": apicurio("AvroConverter"), "extjson": apicurio("ExtJsonConverter"), "eventjson": cloudEvents("json"), "eventavro": cloudEvents("avro"),
	} {
		// The upper-case names are the schema types of Confluent's converters.
		if name != strings.ToUpper(name) && name != "extjson" && !daemontest.Everything() {
			continue
		}
		props := avro(r.connector(name, db), r.registry.URL())
		maps.DeleteFunc(props, func(k, _ string) bool { return strings.HasPrefix(k, "value.converter") })
		for option, value := range options {
			props["value.converter"+option] = value
			if !strings.HasPrefix(name, "event") {
				props["key.converter"+option] = value
			}
		}
		topic, text := formatContract(name, db, false)
		props["cdcd.contracts"], props["table.exclude.list"], props["snapshot.mode"], connectors[name] = text, ".*", "initial", props
		if code, body := d.Configure(name, props); code != http.StatusCreated {
			t.Fatal(code, body)
		}
		r.awaitRecords(t, d, topic, 1) // in turn; see TestAvro
	}
	r.mysql.Exec(t, "USE "+db, "ALTER TABLE t CHANGE amount total DECIMAL(25,3) NOT NULL FIRST, MODIFY id BIGINT", "UPDATE t SET count = NULL", "DELETE FROM t")
	for name, props := range connectors {
		topic, text := formatContract(name, db, false)
		records := r.awaitRecords(t, d, topic, 3)
		if versions, err := r.registry.Ask(t.Context(), http.MethodGet, "/subjects/"+topic+"-value/versions", ""); versions != "[1]" {
			t.Errorf("%s: got the schema versions %s, %v", name, versions, err)
		}
		if name == "extjson" {
			validateRecords(t, records, func(flags ...string) string {
				return printSchema(t, props, text, append(flags, "--format=json-schema")...)
			})
		}
		if name != strings.ToUpper(name) {
			mentions(t, printSchema(t, props, text), "OrderData")
			continue
		}
		for flag, data := range map[string][]byte{"--key": records[2].Key, "--key=false": records[2].Value} {
			registered, err := r.registry.Schema(t.Context(), int64(binary.BigEndian.Uint32(data[1:])))
			if printed := printSchema(t, props, text, flag); printed != strings.TrimSpace(registered) {
				t.Errorf("%s: printed\n%s\nregistered\n%s\n%v", name, printed, registered, err)
			}
		}
		_, text = formatContract(name, db, true)
		next := printSchema(t, props, text)
		if name == "PROTOBUF" {
			mentions(t, next, "optional int32 count = 3;", " day = 4;", " order = 1;", " line = 2;", " previous = 4;")
		}
		r.checkCompatible(t, topic+"-value", name, next)
	}
	topic, _ := formatContract("AVRO", db, false)
	mentions(t, fmt.Sprint(r.python(t, topic)[1].Value), "data:map[order:map[count:<nil> id:1 total:zgA=]] previous:map[order:map[count:0 id:1 total:zgA=]]")
}

// checkCompatible registers a schema at the strictest level that its type can meet. No JSON Schema
// can gain a property in a way that is both backward and forward compatible.
func (r *rig) checkCompatible(t *testing.T, subject, schemaType, text string) {
	t.Helper()
	level := "FULL_TRANSITIVE"
	if schemaType == "JSON" {
		level = "BACKWARD_TRANSITIVE"
	}
	if _, err := r.registry.Ask(t.Context(), http.MethodPut, "/config/"+subject, `{"compatibility":"`+level+`"}`); err != nil {
		t.Fatal(err)
	}
	body, _ := json.Marshal(map[string]string{"schemaType": schemaType, "schema": text})
	if _, err := r.registry.Ask(t.Context(), http.MethodPost, "/subjects/"+subject+"/versions", string(body)); err != nil {
		t.Errorf("%s: %v", level, err)
	}
}
