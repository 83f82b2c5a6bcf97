package compare

import (
	"context"
	"encoding/json"
	"math"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/verify/topic"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

const (
	orders = "CREATE TABLE t (id INT PRIMARY KEY, name VARCHAR(40), qty INT DEFAULT 7)"

	unwrap      = "u:type=ExtractNewRecordState;"
	deleteMode  = unwrap + "u:delete.tombstone.handling.mode="
	filter      = "f:type=io.debezium.transforms.Filter;f:language=jsr223.groovy;f:condition="
	mergeTopics = "r:type=RegexRouter;r:regex=.*;r:replacement=all;"
	override    = "snapshot.select.statement.overrides=d.t;snapshot.select.statement.overrides.d.t=SELECT id, NULL name, qty FROM d.t;"
	entity      = "cdcd.contracts={topic: public, table: d.t, key: [key], fields: [{name: key, type: int64, from: id}, {name: name, type: string, optional: true}]"

	withSchemas = "key.converter.schemas.enable=true;value.converter.schemas.enable=true;"
	avro        = "value.converter=io.confluent.connect.avro.AvroConverter;value.converter.schema.registry.url=URL;" +
		"key.converter=io.confluent.connect.avro.AvroConverter;key.converter.schema.registry.url=URL;"
	protobuf = "value.converter=io.confluent.connect.protobuf.ProtobufConverter;value.converter.schema.registry.url=URL;" +
		"key.converter=io.confluent.connect.protobuf.ProtobufConverter;key.converter.schema.registry.url=URL;"
	javaString  = "value.converter=org.apache.kafka.connect.storage.StringConverter;key.converter=org.apache.kafka.connect.storage.StringConverter;"
	cloudEvents = "value.converter=io.debezium.converters.CloudEventsConverter;"
)

// fixture writes records as a connector does, and serves their schemas.
type fixture struct {
	verbatim, decoded uint64 // the value digests of the last row
	matches           bool   // the last record has that verbatim digest

	testing.TB

	cfg     config.Config
	encoder *format.Encoder
	tracker *schema.Tracker
	history []*schema.Table

	expectsPlaceholders bool

	mu      sync.Mutex
	schemas []string
}

// newFixture parses properties that are separated by semicolons. "x:option" is an option of the
// transform x, and URL is the address of the registry.
func newFixture(tb testing.TB, properties string, statements ...string) *fixture {
	tb.Helper()
	f := &fixture{TB: tb, tracker: schema.New()}
	server := httptest.NewServer(f)
	tb.Cleanup(server.Close)
	props := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "database.hostname": "127.0.0.1", "database.user": "u", "database.server.id": "1",
		"key.converter": "org.apache.kafka.connect.json.JsonConverter", "value.converter": "org.apache.kafka.connect.json.JsonConverter",
		"topic.prefix": "p", "key.converter.schemas.enable": "false", "value.converter.schemas.enable": "false",
	}
	for _, property := range strings.FieldsFunc(strings.ReplaceAll(properties, "URL", server.URL), func(r rune) bool { return r == ';' }) {
		name, value, _ := strings.Cut(property, "=")
		if step, option, ok := strings.Cut(name, ":"); ok {
			name = "transforms." + step + "." + option
			if option == "type" {
				props["transforms"] = strings.TrimPrefix(props["transforms"]+","+step, ",")
			}
		}
		props[name] = value
	}
	var err error
	f.cfg, _, err = config.Parse("c", props)
	f.check(err)
	online := f.cfg.Format
	for _, p := range []*shape.Printer{&online.KeyPrinter, &online.ValuePrinter} {
		*p, err = config.OpenRegistry(tb.Context(), *p, func(registry.Config) (config.SchemaIDs, error) { return f, nil })
		f.check(err)
	}
	f.encoder, err = format.NewEncoder(online)
	f.check(err)
	f.tracker.SetDatabase("d", "utf8mb4", "")
	f.apply(statements...)
	return f
}

func (f *fixture) ID(_ context.Context, s registry.Schema) (int64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.schemas = append(f.schemas, s.Text)
	return int64(100 + slices.Index(f.schemas, s.Text)), nil
}

func (f *fixture) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	id, _ := strconv.Atoi(path.Base(r.URL.Path))
	_ = json.NewEncoder(w).Encode(map[string]string{"schema": f.schemas[id-100]})
}

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) apply(statements ...string) {
	f.Helper()
	for _, statement := range statements {
		changes, err := f.tracker.Apply(schema.DDL{Database: "d", Statement: statement})
		f.check(err)
		for _, c := range changes {
			f.history = append(f.history, c.Stored()...)
		}
	}
}

// alter applies changes to table t. They are separated by semicolons.
func (f *fixture) alter(changes string) {
	f.Helper()
	for change := range strings.FieldsFuncSeq(changes, func(r rune) bool { return r == ';' }) {
		f.apply("ALTER TABLE t " + change)
	}
}

// output returns the last output of table t.
func (f *fixture) output() *Output {
	f.Helper()
	outputs, err := Outputs(f.Context(), &f.cfg, f.tracker.Tables(), f.history)
	f.check(err)
	outputs = slices.DeleteFunc(outputs, func(o *Output) bool { return o.Table.ID.Name != "t" })
	return outputs[len(outputs)-1]
}

func (f *fixture) comparer() *Comparer {
	f.Helper()
	o := f.output()
	if o.Refusal != "" {
		f.Fatal(o.Refusal)
	}
	c, err := o.NewComparer()
	f.check(err)
	if f.expectsPlaceholders {
		c.ExpectPlaceholders()
	}
	return c
}

// repeatedRow returns the same row count times, in both images.
type repeatedRow struct {
	values []event.Value
	count  int
}

func (r *repeatedRow) Again() event.RowReader { return new(*r) }

func (r *repeatedRow) Next(before, after []event.Value) (bool, error) {
	copy(before, r.values)
	copy(after, r.values)
	r.count--
	return r.count >= 0, nil
}

func (f *fixture) row(table string, op event.Op, values ...any) *event.Rows {
	r := &repeatedRow{count: 1}
	for _, v := range values {
		value := event.Value{Kind: event.Null}
		switch v := v.(type) {
		case int:
			value = event.Value{Kind: event.Int, Num: uint64(v)}
		case float64:
			value = event.Value{Kind: event.Float64, Num: math.Float64bits(v)}
		case string:
			value = event.Value{Kind: event.String, Bytes: []byte(v)}
		case event.Value:
			value = v
		}
		r.values = append(r.values, value)
	}
	return &event.Rows{Table: f.tracker.Table(schema.ID{Database: "d", Name: table}), Op: op, Reader: r}
}

// write returns the records of a change.
func (f *fixture) write(table string, op event.Op, values ...any) []*topic.Record {
	f.Helper()
	return f.writeRows(f.row(table, op, values...))
}

func (f *fixture) writeRows(r *event.Rows) (records []*topic.Record) {
	f.Helper()
	r.Meta, r.Partial = event.Meta{File: "binlog.000001", Pos: 4, Micros: 1e15}, true
	plan, err := f.encoder.Plan(r.Table)
	f.check(err)
	var b format.Batch
	_, err = plan.Append(&b, r)
	f.check(err)
	for i, written := range b.Records {
		record := &topic.Record{Key: b.Key(i), Value: b.Value(i)}
		for name, value := range written.AllHeaders {
			record.Headers = append(record.Headers, topic.Header{Key: string(name), Value: value})
		}
		if written.Contract == (len(f.cfg.Format.Contracts) > 0) {
			records = append(records, record)
		}
	}
	return records
}

func (f *fixture) expect(c *Comparer, values ...any) (digest Digest, readings []Expected) {
	f.Helper()
	f.check(c.Rows(f.Context(), f.row("t", event.Read, values...), func(_ int, d Digest) (err error) {
		var e Expected
		digest, f.verbatim = d, d.Value
		if d.Kind == Live {
			e, err = c.DecodeRow(f.Context(), new(Arena))
			digest.Value = c.Value(e)
		}
		readings, f.decoded = append(readings, e), digest.Value
		return err
	}))
	return digest, readings
}

// digest returns the decoded digest. It checks the verbatim one against it, and against the last result of expect.
func (f *fixture) digest(c *Comparer, r *topic.Record) Digest {
	f.Helper()
	verbatim, err := c.Record(f.Context(), r, Verbatim)
	f.check(err)
	d, err := c.Record(f.Context(), r, Decoded)
	f.check(err)
	if verbatim.Key != d.Key || verbatim.Encoding != d.Encoding || verbatim.Kind != d.Kind {
		f.Errorf("%q has the verbatim digest %v, and the decoded one %v", r.Value, verbatim, d)
	}
	if f.matches = d.Kind == Live && verbatim.Value == f.verbatim; f.matches && d.Value != f.decoded {
		f.Errorf("%q equals its row only verbatim", r.Value)
	}
	return d
}

// wantResult compares a record with a row of the same key. want is the outcome and its columns.
func (f *fixture) wantResult(want string, r *topic.Record, values ...any) {
	f.Helper()
	c := f.comparer()
	row, readings := f.expect(c, values...)
	result, err := c.Compare(f.Context(), readings, r)
	f.check(err)
	words := []string{[]string{"equal", "outdated", "unknown", "different"}[result.Outcome]}
	for _, d := range result.Columns {
		words = append(words, d.Column)
	}
	if got := strings.Join(words, " "); got != want {
		f.Errorf("got %q, want %q: %+v", got, want, result)
	}
	if record := f.digest(c, r); record.Key != row.Key || (record.Value == row.Value && want != "equal") {
		f.Errorf("the record has digest %v, and the row %v", record, row)
	}
}
