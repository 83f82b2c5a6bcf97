package config

import (
	"slices"
	"strings"
	"testing"

	"cdcd/sink/shape"
)

// A fix to the schema of a key must not reach a connector that keeps the keys of release 0.2.
func TestKeySchemas_Legacy(t *testing.T) {
	f := func(s *shape.Schema, v shape.Value, fixed, legacy string, changes ...string) {
		t.Helper()
		for compatibility, want := range map[string]string{"debezium": fixed, "0.2": legacy} {
			_, ids := writeKey(t, s, v, slices.Concat(changes, []string{keyCompatibilityProperty, compatibility})...)
			if !strings.Contains(ids.last.Text, want) {
				t.Errorf("%q with the keys of %s: want %s in %s", changes, compatibility, want, ids.last.Text)
			}
		}
	}
	confluent := func(class string, more ...string) []string {
		return append([]string{"key.converter", class, "key.converter.schema.registry.url", "http://r:1"}, more...)
	}
	const connect = "org.apache.kafka.connect.transforms."
	extract := []string{"transforms", "a", "transforms.a.type", connect + "ExtractField$Key", "transforms.a.field", "id"}
	hoistTwice := []string{"transforms", "a,a", "transforms.a.type", connect + "HoistField$Key", "transforms.a.field", "f"}
	unnamed := func(s *shape.Schema) *shape.Schema {
		return &shape.Schema{Kind: shape.Struct, Fields: []shape.Field{{Name: "f", Schema: s}}}
	}
	text, one := shape.Plain(shape.String), shape.Text("1")
	price := shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: "4"})
	price.Default = new(shape.Raw([]byte{0xff}))

	f(text, one, `string value = 1 [json_name = "value"];`, "string value = 1;", confluent(confluentProtobuf, extract...)...)
	f(unnamed(unnamed(text)), shape.Fields(shape.Fields(one)), `"name":"ConnectDefault2"`, `"type":"ConnectDefault"`, confluent(confluentAvro, hoistTwice...)...)
	f(price, *price.Default, `"default":-0.0001,`, `"default":-1.0E-4,`, confluent(confluentJSON, "key.converter.decimal.format", "NUMERIC")...)
	f(unnamed(&shape.Schema{Kind: shape.String, Doc: new("d")}), shape.Fields(one), `},"doc":"d"}`, `"connect.doc":"d"}}`,
		confluent(confluentAvro, "key.converter.discard.type.doc.default", "true")...)
	f(shape.StructOf("B").Maybe(), shape.Fields(), `{"type":"record"`, `["null",{"type":"record"`, append(apicurioKeys(), extract...)...)
	f(price, *price.Default, `"logicalType":"decimal","precision":64,"scale":4}`, `"logicalType":"decimal"}`, apicurioKeys("version=3")...)
}
