package config

import (
	"testing"

	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

// HoistField makes a map without a schema of a tombstone. A schema for it would be incompatible
// with the subject, and stop the connector.
func TestRegistryConverters_SchemalessValueIsNull(t *testing.T) {
	text := shape.Plain(shape.String)
	s := &shape.Schema{Kind: shape.Map, Keys: text, Items: text.Maybe(), Schemaless: true}
	n := &shape.Node{Schema: s, Source: shape.Constant{Value: shape.Value{Kind: shape.Map, Items: []shape.Value{shape.Text("f"), {}}}}}
	for _, class := range []string{confluentAvro, confluentProtobuf, confluentJSON, apicurioAvro, apicurioJSON} {
		c := parsed(t, "value.converter", class, "value.converter.schema.registry.url", "http://r:1",
			"value.converter.apicurio.registry.url", "http://r:1", "value.converter.cdcd.apicurio.version", "2")
		ids := &recordingIDs{}
		printer, err := OpenRegistry(t.Context(), c.Format.ValuePrinter, func(registry.Config) (SchemaIDs, error) { return ids, nil })
		if err != nil {
			t.Fatal(err)
		}
		programs, err := printer.Compile("t", n)
		if err != nil {
			t.Fatalf("%s: %v", class, err)
		}
		if labeler, ok := printer.(shape.Labeler); ok {
			if _, err := labeler.Labels("t", s); err != nil {
				t.Fatal(err)
			}
		}
		row := &shape.Row{Room: new(shape.Room)}
		if _, _, err := programs[0].Append(nil, new(shape.Shared), row); err != nil || !row.Null || ids.last.Text != "" {
			t.Errorf("%s: null %t, registered %q, %v", class, row.Null, ids.last.Text, err)
		}
	}
}
