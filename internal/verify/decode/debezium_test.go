package decode

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/oracle/golden"
	"cdcd/sink/shape"
)

// recording holds the converters and the records of a recorded case, each as a key and a value.
type recording struct {
	converters [2]*Converter
	records    [][2]encoded
}

func loadRecording(t *testing.T, name string) (r recording) {
	t.Helper()
	c, err := golden.Load(name)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		for _, s := range c.Schemas {
			if q.URL.Path == fmt.Sprint("/ids/contentIds/", s.ID) || q.URL.Path == fmt.Sprint("/ids/globalIds/", s.GlobalID) {
				_, _ = io.WriteString(w, s.Text)
				return
			}
		}
		http.NotFound(w, q)
	}))
	t.Cleanup(server.Close)
	for property := range c.Config {
		if strings.HasSuffix(property, "registry.url") {
			c.Config[property] = server.URL
		}
	}
	r.converters[0], r.converters[1] = open(t, parseFormat(t, c.Config))
	lines, err := os.ReadFile(filepath.Join(c.Dir, "events.jsonl")) // c.Records are already decoded
	if err != nil {
		t.Fatal(err)
	}
	for line := range bytes.Lines(lines) {
		var record golden.Record
		if err := json.Unmarshal(line, &record); err != nil {
			t.Fatal(err)
		}
		if !strings.HasPrefix(record.Topic, c.Config["topic.prefix"]+".") || strings.Count(record.Topic, ".") < 2 {
			continue
		}
		var headers []shape.Label
		for _, h := range record.Headers {
			headers = append(headers, shape.Label{Name: h.Name, Value: nullableBytes(h.Value)})
		}
		r.records = append(r.records, [2]encoded{{nullableBytes(record.Key), headers}, {nullableBytes(record.Value), headers}})
	}
	return r
}

func nullableBytes(s *string) []byte {
	if s == nil {
		return nil
	}
	return []byte(*s)
}

// inlineSchema is a schema in a record of JsonConverter.
type inlineSchema struct {
	Type, Name, Field string
	Optional          bool
	Default           any
	Parameters        map[string]string
	Fields            []*inlineSchema
	Items             *inlineSchema
}

func (i *inlineSchema) convert() *shape.Schema {
	if i == nil {
		return nil
	}
	s := shape.Logical(kindNamed(i.Type), i.Name, shape.Param{Key: shape.DecimalScale, Value: i.Parameters[shape.DecimalScale]})
	s.Optional, s.Items = i.Optional, i.Items.convert()
	if i.Default != nil {
		s.Default = &shape.Value{}
	}
	for _, f := range i.Fields {
		s.Fields = append(s.Fields, shape.Field{Name: f.Field, Schema: f.convert()})
	}
	return s
}

// TestDecode_Debezium compares Debezium's records for the same SQL in JSON and in other formats.
func TestDecode_Debezium(t *testing.T) {
	for reference, names := range map[string]string{
		"basic":       "apicurio_basic apicurio_basic_id8 ce_json_avro_basic ce_json_basic ce_json_basic_no_schemas ce_json_header_basic extjson_basic string_basic",
		"types":       "avro_types avro_types_no_meta ce_avro_types ce_json_types json_decimal_numeric string_types",
		"ddl":         "apicurio_ddl ddl_noschema",
		"maria_basic": "maria_ce_json_basic maria_ce_json_schemas maria_string_basic",
	} {
		if reference != "basic" && reference != "types" && os.Getenv("CDCD_TEST_ALL") == "" {
			continue
		}
		want := loadRecording(t, reference)
		for name := range strings.FieldsSeq(names) {
			t.Run(name, func(t *testing.T) { compareRecordings(t, loadRecording(t, name), want) })
		}
	}
}

func compareRecordings(t *testing.T, got, want recording) {
	t.Helper()
	if len(got.records) != len(want.records) || len(got.records) == 0 {
		t.Fatalf("got %d records, want %d", len(got.records), len(want.records))
	}
	for side, selected := range [][][]string{nil, paths("after", "op", "source.table")} {
		reference, c := want.converters[side].NewDecoder(Topic, nil, selected...), got.converters[side]
		for i, record := range want.records {
			if record[side].data == nil {
				continue
			}
			var frame struct{ Schema *inlineSchema }
			if err := json.Unmarshal(record[side].data, &frame); err != nil {
				t.Fatal(err)
			}
			s := frame.Schema.convert()
			wanted, fields := mustDecode(t, reference, record[side]), mustDecode(t, c.NewDecoder(Topic, s, selected...), got.records[i][side])
			if strings.Contains(t.Name(), "string") {
				row := cmp.Or(s.Field("after"), s)
				differs := func(f Field) bool { // StringConverter does not replace null with the default
					of := row.Field(f.Name)
					return of != nil && (c.LosesData(of) || of.Kind == shape.Array || of.Default != nil)
				}
				wanted, fields = slices.DeleteFunc(wanted, differs), slices.DeleteFunc(fields, differs)
			}
			adjust := strings.NewReplacer("we ird", "we_ird").Replace // the Avro case sets field.name.adjustment.mode
			if a, b := adjust(describe(fields)), adjust(describe(wanted)); a != b || (side == 1 && len(fields) < len(selected)) {
				t.Errorf("record %d:\n got %s\nwant %s", i, a, b)
			}
		}
	}
}
