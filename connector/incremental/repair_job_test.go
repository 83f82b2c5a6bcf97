package incremental

import (
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/verify/decode"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
	"cdcd/sink/format"
)

const requiredFieldsContract = `{topic: public, table: d.t, key: [id], where: "ratio > 0", fields: [{name: id, type: int32}, {name: flag, type: boolean},
  {name: ratio, type: float64}, {name: amount, type: "decimal(8,2)"}, {name: size, type: string}, {name: raw, type: bytes}, {name: doc, type: json},
  {name: day, type: date}, {name: clock, type: time}, {name: made, type: timestamp}]}`

// newDeleteJob returns a job for a table whose columns are all NOT NULL, and its value converter.
func newDeleteJob(t *testing.T, converter, option string) (*repairJob, *decode.Converter) {
	t.Helper()
	props := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "database.hostname": "127.0.0.1", "database.user": "u", "database.server.id": "1",
		"topic.prefix": "p", "cdcd.contracts": requiredFieldsContract,
	}
	for _, side := range []string{"key.converter", "value.converter"} {
		name, value, _ := strings.Cut(option, "=")
		props[side], props[side+"."+name] = converter, value
	}
	cfg, _, err := config.Parse("c", props)
	requireNoError(t, err)
	keys, values, err := decode.Open(t.Context(), &cfg.Format)
	requireNoError(t, err)
	t.Cleanup(keys.Close)
	t.Cleanup(values.Close)
	encoder, err := format.NewEncoder(cfg.Format)
	requireNoError(t, err)
	tracker := schema.New()
	tracker.SetDatabase("d", "utf8mb4", "")
	statement := strings.ReplaceAll("CREATE TABLE t (id INT, flag BOOL, ratio DOUBLE, amount DECIMAL(8,2), size ENUM('s'), raw BLOB, doc JSON, day DATE, clock TIME, "+
		"made TIMESTAMP, seen DATETIME, born YEAR, bits BIT(9), tags SET('a'), spot POINT, area GEOMETRY, PRIMARY KEY (id))", ", ", " NOT NULL, ")
	_, err = tracker.Apply(schema.DDL{Database: "d", Statement: statement})
	requireNoError(t, err)
	return &repairJob{table: tracker.Tables()[0], encoder: encoder, columns: []int{0}, output: event.ChangeTopicOnly}, values
}

func requireNoError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func encodeKeyDelete(t *testing.T, j *repairJob) *format.Batch {
	t.Helper()
	plan, err := j.deletePlan()
	requireNoError(t, err)
	var b format.Batch
	_, err = plan.Append(&b, j.newDeletes(repair.Key{Tuples: [][]event.Value{{{Kind: event.Int, Num: 7}}}}, event.Meta{})[0])
	requireNoError(t, err)
	return &b
}

func TestRepairDelete_FillsRequiredFields(t *testing.T) {
	const registry = "schema.registry.url=http://127.0.0.1:1" // not contacted
	for converter, option := range map[string]string{
		"org.apache.kafka.connect.json.JsonConverter":     "decimal.format=NUMERIC",
		"io.confluent.connect.avro.AvroConverter":         registry,
		"io.confluent.connect.protobuf.ProtobufConverter": registry,
		"io.confluent.connect.json.JsonSchemaConverter":   registry,
	} {
		j, values := newDeleteJob(t, converter, option)
		for _, tc := range []struct {
			output, image string
			fields        int
		}{{event.ChangeTopicOnly, "before", 16}, {"public", "previous", 10}} {
			j.output = tc.output
			fields, err := values.NewDecoder(decode.Expected, nil, []string{tc.image}).Decode(t.Context(), encodeKeyDelete(t, j).Value(0), nil)
			if err != nil || len(fields) != tc.fields {
				t.Fatalf("%s, %s: got %v, %v", converter, tc.image, fields, err)
			}
			for _, f := range fields {
				if f.Value.Kind == decode.Null || (f.Name == "id" && f.Value.String() != "7") {
					t.Errorf("%s: %s.%s is %s", converter, tc.image, f.Name, f.Value)
				}
			}
		}
	}
}

func TestRepairDelete_KeySchemaInHeader(t *testing.T) {
	j, _ := newDeleteJob(t, "io.apicurio.registry.utils.converter.AvroConverter", "apicurio.registry.url=http://127.0.0.1:1")
	b := encodeKeyDelete(t, j)
	for i := range b.Records {
		requireNoError(t, b.ReplaceKey(i, b.Key(i), 0))
		if b.ReplaceKey(i, []byte("old"), 0) == nil {
			t.Errorf("record %d accepted a key that its headers do not describe", i)
		}
	}
}
