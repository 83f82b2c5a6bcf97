package connector

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bufbuild/protocompile"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"

	"cdcd/connector/config"
	"cdcd/internal/test/env/pythontest"
	"cdcd/internal/test/oracle/golden"
)

// schemas is a registry that takes every schema, and gives those of Protobuf as Confluent's
// clients want them: compiled.
type schemas struct {
	url string

	mu   sync.Mutex
	list []registration // by their id; guarded by mu
}

type registration struct {
	Subject string `json:"subject"`
	Type    string `json:"schemaType"`
	Schema  string `json:"schema"`
}

func startSchemas(t *testing.T) *schemas {
	t.Helper()
	r := &schemas{}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /subjects/{subject}/versions", func(w http.ResponseWriter, q *http.Request) {
		s := registration{Subject: q.PathValue("subject")}
		if err := json.NewDecoder(q.Body).Decode(&s); err != nil {
			t.Error(err)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		id := slices.Index(r.list, s)
		if id < 0 {
			id = len(r.list)
			r.list = append(r.list, s)
		}
		_, _ = fmt.Fprintf(w, `{"id":%d}`, id)
	})
	mux.HandleFunc("GET /schemas/ids/{id}", func(w http.ResponseWriter, q *http.Request) {
		id, err := strconv.Atoi(q.PathValue("id"))
		if err != nil {
			t.Error(err)
		}
		r.mu.Lock()
		s := r.list[id]
		r.mu.Unlock()
		if q.FormValue("format") == "serialized" {
			s.Schema = compiled(t, s.Schema)
		}
		if err := json.NewEncoder(w).Encode(s); err != nil {
			t.Error(err)
		}
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	r.url = server.URL
	return r
}

// everywhere are the files that every registry has, beside those that protoc has.
var everywhere = map[string]string{
	"confluent/meta.proto": `syntax = "proto3"; package confluent; import "google/protobuf/descriptor.proto";
		message Meta { string doc = 1; map<string, string> params = 2; } extend google.protobuf.FieldOptions { Meta field_meta = 1088; }`,
	"confluent/type/decimal.proto": `syntax = "proto3"; package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }`,
	"google/type/date.proto":       `syntax = "proto3"; package google.type; message Date { int32 year = 1; int32 month = 2; int32 day = 3; }`,
	"google/type/timeofday.proto":  `syntax = "proto3"; package google.type; message TimeOfDay { int32 hours = 1; int32 minutes = 2; int32 seconds = 3; int32 nanos = 4; }`,
}

// compiled is a schema of Protobuf as protoc reads it. The options of Confluent are known to a
// registry without an import.
func compiled(t *testing.T, text string) string {
	t.Helper()
	const meta = "confluent/meta.proto"
	files := maps.Clone(everywhere)
	files["test.proto"] = strings.Replace(text, "\n\n", "\n\nimport \""+meta+"\";\n", 1)
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(&protocompile.SourceResolver{Accessor: protocompile.SourceAccessorFromMap(files)})}
	made, err := compiler.Compile(t.Context(), "test.proto")
	if err != nil {
		t.Errorf("%v in\n%s", err, text)
		return ""
	}
	file := protodesc.ToFileDescriptorProto(made[0])
	file.Dependency = slices.DeleteFunc(file.Dependency, func(name string) bool { return name == meta })
	raw, err := proto.Marshal(file)
	if err != nil {
		t.Error(err)
	}
	return base64.StdEncoding.EncodeToString(raw)
}

// deserialized is what a test asks Confluent's deserializers to read.
type deserialized struct {
	registry *schemas
	input    bytes.Buffer
	asked    []question
}

type question struct {
	name, want string
	loose      bool // a zero may stand for null
}

// TestDeserializers has Confluent's deserializers for Python read what the recorded binlogs
// give, with all column types and all kinds of records. It is what cdcd writes with
// JsonConverter, which other tests compare with Debezium's records.
func TestDeserializers(t *testing.T) {
	t.Parallel()
	python := pythontest.Interpreter(t)
	d := &deserialized{registry: startSchemas(t)}
	f := func(name string, props ...string) {
		t.Helper()
		plain := replayedAs(t, name, "org.apache.kafka.connect.json.JsonConverter", append(props, "schemas.enable", "false")...)
		d.ask(t, name, plain, confluentJSON, props...)
		d.ask(t, name, plain, confluentProtobuf, props...)
		if name == "types" {
			d.ask(t, name, plain, confluentProtobuf, "optional.for.nullables", "true")
			d.ask(t, name, plain, confluentProtobuf, "wrapper.for.nullables", "true")
		}
	}
	f("types") // and schema changes
	f("v37_types")
	f("v37_structured")
	f("maria_types")
	f("time_connect")
	f("msg_key_columns")
	f("heartbeat")
	f("truncate_default")
	f("txmeta")
	f("txmeta", "transforms", "hoist", "transforms.hoist.type", "org.apache.kafka.connect.transforms.HoistField$Value", "transforms.hoist.field", "change",
		"tombstones.on.delete", "false") // only JsonConverter can write a hoisted tombstone
	f("outbox_default") // keys that are a text
	f("unwrap_fields")
	d.read(t, python)
}

// ask has the records of a case read, which another converter writes.
func (d *deserialized) ask(t *testing.T, name string, plain []golden.Record, converter string, props ...string) {
	t.Helper()
	got := replayedAs(t, name, converter, append(props, "schema.registry.url", d.registry.url)...)
	if len(got) != len(plain) {
		t.Fatalf("%s, %s: %d records instead of %d", name, converter, len(got), len(plain))
	}
	kind := map[string]string{confluentJSON: "JSON", confluentProtobuf: "PROTOBUF"}[converter]
	for i := range got {
		for side, pair := range map[string][2]*string{"key": {plain[i].Key, got[i].Key}, "value": {plain[i].Value, got[i].Value}} {
			where := fmt.Sprintf("%s, %s, %q: %s %d of %s", name, converter, props, side, i, got[i].Topic)
			switch want, data := pair[0], pair[1]; {
			case want == nil && data == nil:
			case data == nil && kind == "PROTOBUF" && *want == "null": // which is no message
			case want == nil || data == nil:
				t.Errorf("%s is null in one of them", where)
			default:
				fmt.Fprintf(&d.input, "{\"format\":%q,\"data\":%q}\n", kind, base64.StdEncoding.EncodeToString([]byte(*data)))
				d.asked = append(d.asked, question{where, *want, kind == "PROTOBUF" && !strings.Contains(where, "nullables")})
			}
		}
	}
}

// read compares what the deserializers say with what is wanted.
func (d *deserialized) read(t *testing.T, python string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), python, "testdata/deserialize.py", d.registry.url)
	var problem strings.Builder
	cmd.Stdin, cmd.Stderr = &d.input, &problem
	out, err := cmd.Output()
	if err != nil {
		t.Errorf("%v\n%s", err, problem.String())
	}
	lines := strings.SplitAfter(string(out), "\n")
	for i, q := range d.asked {
		if i >= len(lines)-1 {
			t.Fatalf("nothing was read of %s: %s", q.name, q.want)
		}
		if d := unlike(read(t, q.want), read(t, lines[i]), q.loose); d != "" {
			t.Errorf("%s: %s\nwant %s\n got %s", q.name, d, q.want, lines[i])
			return
		}
	}
	t.Logf("%d keys and values were read", len(d.asked))
}

// replayedAs are the records of a case with another converter for keys and values, and with
// its options. Properties of transforms are the connector's own.
func replayedAs(t *testing.T, name, converter string, props ...string) []golden.Record {
	t.Helper()
	c, err := golden.Load(name)
	if err != nil {
		t.Fatal(err)
	}
	maps.DeleteFunc(c.Config, func(name, _ string) bool {
		return strings.HasPrefix(name, "key.converter") || strings.HasPrefix(name, "value.converter")
	})
	c.Config["key.converter"], c.Config["value.converter"] = converter, converter
	for i := 0; i < len(props); i += 2 {
		if strings.HasPrefix(props[i], "transforms") || props[i] == "tombstones.on.delete" {
			c.Config[props[i]] = props[i+1]
			continue
		}
		c.Config["key.converter."+props[i]], c.Config["value.converter."+props[i]] = props[i+1], props[i+1]
	}
	cfg, _, err := config.Parse(name, c.Config)
	if err != nil {
		t.Fatal(err)
	}
	cfg.Format.Clock = func() int64 { return time.Date(2026, 1, 2, 3, 4, 5, 6, time.UTC).UnixNano() }
	records, err := replayCase(t, c, cfg)
	if err != nil {
		t.Fatal(err)
	}
	return records
}

func read(t *testing.T, text string) (v any) {
	t.Helper()
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&v); err != nil {
		t.Fatalf("%v: %q", err, text)
	}
	return v
}

// unlike says where two values differ. What is null may be zero in the loose one.
func unlike(want, got any, loose bool) string {
	switch w := want.(type) {
	case map[string]any:
		g, ok := got.(map[string]any)
		if !ok || len(g) != len(w) {
			return fmt.Sprintf("%v has other fields than %v", got, want)
		}
		for name := range w {
			if w["server_id"] == json.Number("0") && strings.HasPrefix(name, "ts_") {
				continue // of no event: the time of the test
			}
			if d := unlike(w[name], g[name], loose); d != "" {
				return name + ": " + d
			}
		}
		return ""
	case []any:
		g, ok := got.([]any)
		if !ok || len(g) != len(w) {
			return fmt.Sprintf("%v is another list than %v", got, want)
		}
		for i := range w {
			if d := unlike(w[i], g[i], loose); d != "" {
				return d
			}
		}
		return ""
	case json.Number:
		if loose && w == "86400000" && got == json.Number("0") {
			return "" // the time 24:00 of Kafka Connect is midnight to Java's converter
		}
		if g, ok := got.(json.Number); ok && strings.ContainsAny(string(w+g), ".eE") {
			a, errA := w.Float64()
			b, errB := g.Float64()
			if errA == nil && errB == nil && a == b {
				return ""
			}
		}
	case nil:
		list, isList := got.([]any) // which has no null in Protobuf
		if (isList && len(list) == 0) || (loose && slices.Contains([]any{json.Number("0"), json.Number("0.0"), "", false}, got)) {
			return ""
		}
	}
	if !reflect.DeepEqual(want, got) {
		return fmt.Sprintf("%v instead of %v", got, want)
	}
	return ""
}
