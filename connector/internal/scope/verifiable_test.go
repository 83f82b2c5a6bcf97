package scope

import (
	"cmp"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/mark"
	"cdcd/internal/problem/frozen"
	"cdcd/internal/verify/compare"
	"cdcd/schema"
)

const unwrapRecords = "transforms=x;transforms.x.type=ExtractNewRecordState;"

// parseOutput returns a connector with properties that are separated by semicolons, and the table d.t.
func parseOutput(t testing.TB, properties, columns string) (*config.Config, *schema.Table) {
	t.Helper()
	props := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "database.hostname": "127.0.0.1", "database.user": "u", "database.server.id": "1", "topic.prefix": "p",
		"key.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter": "org.apache.kafka.connect.json.JsonConverter",
	}
	for property := range strings.SplitSeq(properties, ";") {
		if name, value, ok := strings.Cut(property, "="); ok {
			props[name] = value
		}
	}
	cfg, _, err := config.Parse("c", props)
	if err != nil {
		t.Fatal(err)
	}
	tracker := schema.New()
	tracker.SetDatabase("d", "utf8mb4", "")
	if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE t (" + cmp.Or(columns, "id INT PRIMARY KEY, a CHAR(9) NOT NULL UNIQUE, b INT UNIQUE") + ")"}); err != nil {
		t.Fatal(err)
	}
	return &cfg, tracker.Tables()[0]
}

func TestTraits_AgreeWithVerify(t *testing.T) {
	const (
		step   = "transforms=x;transforms.x.type="
		filter = step + "io.debezium.transforms.Filter;transforms.x.language=jsr223.groovy;transforms.x.condition="
		entity = "cdcd.contracts={topic: public, table: d.t, key: [id], fields: [{name: id, type: int64}]"
		pulsar = "cdcd.sink.type=pulsar;cdcd.sink.pulsar.client.serviceUrl=pulsar://127.0.0.1:1;"
		outbox = "id INT, aggregatetype TEXT, aggregateid TEXT, payload TEXT"
	)
	for name, c := range map[string]struct{ properties, columns, want string }{
		"plain":                 {},
		"no_data":               {properties: "snapshot.mode=no_data"},
		"unwrapped":             {properties: unwrapRecords},
		"unique key":            {properties: "message.key.columns=d.t:a"},
		"converted key":         {properties: step + "Cast$Key;transforms.x.spec=id:string"},
		"renamed topic":         {properties: step + "RegexRouter;transforms.x.regex=.*;transforms.x.replacement=all"},
		"filter by key":         {properties: filter + "key.id > 5"},
		"skipped deletes":       {properties: "skipped.operations=d"},
		"entity":                {properties: "skipped.operations=u;" + entity + "}"},
		"keyless":               {"", "id INT", frozen.Keyless},
		"keyless and unwrapped": {unwrapRecords, "id INT", frozen.Keyless},
		"only a custom key":     {"message.key.columns=d.t:id", "id INT NOT NULL", frozen.Unordered},
		"outbox":                {step + "EventRouter", outbox, frozen.Outbox},
		"nullable key":          {"message.key.columns=d.t:b", "", "same record key"},
		"stream":                {entity + ", kind: stream}", "", "event stream"},
		"routed":                {unwrapRecords + "transforms.x.route.by.field=a", "", "several topics"},
		"skipped updates":       {"skipped.operations=u", "", "contains u"},
		"filtered updates":      {filter + "value.op != 'u'", "", "op=u"},
		"filter by old row":     {filter + "value.after.b == 1 || value.before?.b == 2", "", "a filter depends"},
		"initial_only":          {"snapshot.mode=initial_only", "", frozen.NoStream},
		"Pulsar":                {pulsar, "", "only Kafka"},
		"keyless on Pulsar":     {pulsar, "id INT", frozen.Keyless},
		"outbox on Pulsar":      {pulsar + step + "EventRouter", outbox, frozen.Outbox},
	} {
		t.Run(name, func(t *testing.T) {
			cfg, table := parseOutput(t, c.properties, c.columns)
			output := mark.Output{Table: table.ID}
			if len(cfg.Format.Contracts) > 0 {
				output.Contract = "public"
			}
			got := New(cfg).Traits(table, output).Unverifiable
			if !strings.Contains(got, c.want) || (c.want == "" && got != "") {
				t.Errorf("got %q, want %q", got, c.want)
			}
			outputs, err := compare.Outputs(t.Context(), cfg, []*schema.Table{table}, nil)
			if err != nil {
				t.Fatal(err)
			}
			if refusal := outputs[len(outputs)-1].Refusal; cfg.SinkType == "" && (refusal == "") != (got == "") {
				t.Errorf("got %q, but cdcd verify reports %q", got, refusal)
			}
			if topic, want := New(cfg).Topic(table, output), outputs[len(outputs)-1].Topic; got == "" && topic != want {
				t.Errorf("got topic %q, but cdcd verify reads %q", topic, want)
			}
		})
	}
}

// MariaDB keeps a primary key if its column becomes JSON.
func TestTraits_KeyThatSelectsNoRow(t *testing.T) {
	for properties, want := range map[string]string{"": frozen.Unordered, "message.key.columns=d.t:a": ""} {
		cfg, table := parseOutput(t, properties, "id JSON, a INT NOT NULL UNIQUE, PRIMARY KEY (id(9))")
		if got := New(cfg).Traits(table, mark.Output{Table: table.ID}).Unverifiable; got != want {
			t.Errorf("%q: got %q, want %q", properties, got, want)
		}
	}
}

func BenchmarkTraits(b *testing.B) {
	for name, properties := range map[string]string{"plain": "", "transforms": unwrapRecords} {
		cfg, table := parseOutput(b, properties, "")
		b.Run(name, func(b *testing.B) {
			for s := New(cfg); b.Loop(); table.Version++ {
				s.Traits(table, mark.Output{Table: table.ID})
			}
		})
	}
}
