package config

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/registry"
)

// oneRow is an [event.RowReader] with one row of one integer.
type oneRow struct{ read bool }

func (r *oneRow) Next(before, _ []event.Value) (bool, error) {
	before[0] = event.Value{Kind: event.Int, Num: 1}
	more := !r.read
	r.read = true
	return more, nil
}

func (r *oneRow) Again() event.RowReader { return &oneRow{} }

// HoistField turns a tombstone into a map without a schema. A schema for it would be incompatible
// with the subject, and stop the connector.
func TestRegistryConverters_HoistedTombstoneIsNull(t *testing.T) {
	table := &schema.Table{
		ID: schema.ID{Database: "d", Name: "t"}, Key: []int{0}, PrimaryKey: true,
		Columns: []schema.Column{{Name: "id", Type: schema.TypeInt, Length: -1, Scale: -1}},
	}
	for _, class := range []string{confluentAvro, confluentProtobuf, confluentJSON, apicurioAvro, apicurioJSON} {
		t.Run(class, func(t *testing.T) {
			c := parsed(t, "value.converter", class, "value.converter.schema.registry.url", "http://r:1",
				"value.converter.apicurio.registry.url", "http://r:1", "value.converter.cdcd.apicurio.version", "2",
				"transforms", "h", "transforms.h.type", "org.apache.kafka.connect.transforms.HoistField$Value", "transforms.h.field", "f",
				"transforms.h.predicate", "p", "predicates", "p", "predicates.p.type", "org.apache.kafka.connect.transforms.predicates.RecordIsTombstone")
			ids := &recordingIDs{}
			printer, err := OpenRegistry(t.Context(), c.Format.ValuePrinter, func(registry.Config) (SchemaIDs, error) { return ids, nil })
			if err != nil {
				t.Fatal(err)
			}
			c.Format.ValuePrinter = printer
			encoder, err := format.NewEncoder(c.Format)
			if err != nil {
				t.Fatal(err)
			}
			plan, err := encoder.Plan(table)
			if err != nil {
				t.Fatal(err)
			}
			var b format.Batch
			if _, err := plan.Append(&b, &event.Rows{Table: table, Op: event.Delete, Meta: event.Meta{Txn: &event.Txn{}}, Reader: &oneRow{}}); err != nil {
				t.Fatal(err)
			}
			if len(b.Records) != 2 || b.Records[0].ValueLen <= 0 || b.Records[1].ValueLen != -1 {
				t.Errorf("want a delete and a tombstone, got %+v", b.Records)
			}
			if !strings.Contains(ids.last.Text, "Envelope") {
				t.Errorf("the last registered schema is not the envelope: %s", ids.last.Text)
			}
		})
	}
}
