package format_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

// steps parses transforms in the syntax of cdcd tail --transform.
func steps(specs ...string) (list []step) {
	for _, spec := range specs {
		words := strings.Fields(spec)
		s := step{class: words[0], options: map[string]string{}}
		for _, word := range words[1:] {
			name, value, _ := strings.Cut(word, "=")
			s.options[name] = value
		}
		list = append(list, s)
	}
	return list
}

// textTable returns the table d.t with the key id and nullable VARCHAR columns.
func textTable(columns ...string) *schema.Table {
	table := one(schema.Column{})
	table.Columns = table.Columns[:1]
	table.Columns[0].TypeText = "INT"
	for _, name := range columns {
		table.Columns = append(table.Columns, schema.Column{Name: name, Type: schema.TypeVarchar, TypeText: "VARCHAR", Length: 255, Scale: -1, Nullable: true})
	}
	return table
}

// textRow returns a row of a textTable, with the id 7.
func textRow(values ...string) []event.Value {
	row := []event.Value{{Kind: event.Int, Num: 7}}
	for _, v := range values {
		row = append(row, event.Value{Kind: event.String, Bytes: []byte(v)})
	}
	return row
}

// encodeChange is encode, but also returns the error of compiling the plan.
func encodeChange(t *testing.T, config format.Config, table *schema.Table, op event.Op, row []event.Value) (*format.Batch, error) {
	t.Helper()
	j, err := format.NewEncoder(config)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := j.Plan(table)
	if err != nil {
		return nil, err
	}
	var b format.Batch
	_, err = plan.Append(&b, &event.Rows{Table: table, Op: op, Meta: benchMeta(), Reader: &sliceReader{changes: []rowChange{{row, row}}}})
	return &b, err
}

// withChain returns a configuration with transforms.
func withChain(t *testing.T, specs ...string) format.Config {
	t.Helper()
	config := plainConfig()
	config.Transforms = chain(t, steps(specs...))
	return config
}

// wantOutcome checks that the error, or else the first record, contains want.
func wantOutcome(t *testing.T, b *format.Batch, err error, want string) {
	t.Helper()
	got := "no records"
	switch {
	case err != nil:
		got = "error: " + err.Error()
	case len(b.Records) > 0:
		partition, _ := b.Records[0].Partition(1000)
		got = fmt.Sprintf("topic=%s partition=%d key=%s value=%s", b.Records[0].Topic.Name, partition, b.Key(0), b.Value(0))
	}
	if !strings.Contains(got, want) {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// outboxChange returns an outbox table and a row whose column "at" is NULL.
func outboxChange(route string) (*schema.Table, []event.Value) {
	table := textTable("aggregatetype", "aggregateid", "payload")
	table.Columns = append(table.Columns, schema.Column{Name: "at", Type: schema.TypeDatetime, TypeText: "DATETIME", Length: -1, Scale: -1, Nullable: true})
	return table, append(textRow(route, "1", "{}"), event.Value{Kind: event.Null})
}

// A record keeps the envelope's schema name when a transform removes or replaces its fields.
// Each later transform must then run or fail with an error.
func TestChain_AlteredEnvelopeDoesNotPanic(t *testing.T) {
	const header = "InsertHeader header=h value.literal=x"
	alterations := [][]string{
		{"Flatten$Value"},
		{"ReplaceField$Value include=nothing"},
		{header, "HeaderToValue headers=h fields=after.x operation=copy"},
		{header, "HeaderToValue headers=h fields=source.ts_x operation=copy"},
		{"ExtractField$Value field=op", "SetSchemaMetadata$Value schema.name=x.Envelope"},
		{"ExtractNewRecordState", "SetSchemaMetadata$Value schema.name=x.Envelope"},
		{"SetSchemaMetadata$Value schema.name=x.SchemaChangeValue"},
		{"ExtractField$Value field=source", "SetSchemaMetadata$Value schema.name=io.debezium.data.FloatVector"},
		{"ReplaceField$Value include=op", "SetSchemaMetadata$Value schema.name=io.debezium.data.geometry.Geometry"},
	}
	for _, field := range []string{"before", "after", "source", "op", "ts_ms", "transaction"} {
		alterations = append(alterations,
			[]string{"ReplaceField$Value exclude=" + field},
			[]string{header, "HeaderToValue headers=h operation=copy fields=" + field})
	}
	table, row := outboxChange("order")
	for _, alteration := range alterations {
		for _, reader := range []string{
			"ExtractNewRecordState delete.tombstone.handling.mode=rewrite add.fields=op,table,total_order add.headers=op,db route.by.field=aggregatetype",
			"ExtractNewRecordState", "EventRouter", "EventRouter table.field.event.timestamp=at",
			"PartitionRouting partition.payload.fields=change.id,source.table partition.topic.num=3",
			"ActivateTracingSpan", "TimezoneConverter converted.timezone=+01:00",
			"TimezoneConverter converted.timezone=+01:00 include.list=source:t:source.ts_x",
			"ExtractChangedRecordState header.changed.name=c", "ReadToInsertEvent", "ExtractSchemaToNewRecord",
			"SchemaChangeEventFilter schema.change.event.exclude.list=DROP", "EnforceRecordSize max.bytes=10 min.field.size=0",
			"ByLogicalTableRouter topic.regex=.* topic.replacement=all",
			"VectorToJsonConverter", "SwapGeometryCoordinates", "GeometryFormatTransformer",
		} {
			for _, op := range []event.Op{event.Create, event.Update, event.Delete, event.Read, event.Truncate} {
				func() {
					defer func() {
						if p := recover(); p != nil {
							t.Errorf("%q, then %s, op %c: %v", alteration, reader, op, p)
						}
					}()
					config := withChain(t, append(slices.Clip(alteration), reader)...)
					config.Mappers = []format.Mapper{sourceTypes()}
					if _, err := encodeChange(t, config, table, op, row); err != nil && !strings.Contains(err.Error(), "d.t") {
						t.Errorf("%q, then %s, op %c: the error does not name the table: %v", alteration, reader, op, err)
					}
				}()
			}
		}
	}
}

// A chain runs without an envelope field if it does in Debezium.
func TestChain_MissingEnvelopeField(t *testing.T) {
	table, row := outboxChange("order")
	f := func(exclude, reader string, op event.Op, want string) {
		t.Helper()
		b, err := encodeChange(t, withChain(t, "ReplaceField$Value exclude="+exclude, reader), table, op, row)
		wantOutcome(t, b, err, want)
	}
	const byID = "PartitionRouting partition.payload.fields=change.id partition.topic.num=5"
	const byTable = "PartitionRouting partition.payload.fields=source.table partition.topic.num=100"
	unrouted, err := encodeChange(t, plainConfig(), table, event.Create, row)
	if err != nil {
		t.Fatal(err)
	}
	byKey := fmt.Sprintf("partition=%d ", unrouted.Records[0].Hash%1000)
	f("before", byID, event.Create, "partition=2 ")
	f("before", byID, event.Update, "partition=2 ")
	f("before", byID, event.Delete, byKey)
	f("after", byID, event.Update, byKey)
	f("after", byID, event.Delete, "partition=2 ")
	f("op", byID, event.Delete, "partition=2 ")
	f("before", byTable, event.Delete, "partition=16 ")
	f("before,op", byID, event.Create, byKey)

	f("before", "ExtractNewRecordState", event.Create, `value={"id":7,`)
	f("before", "ExtractNewRecordState", event.Delete, "transforms.ExtractNewRecordState: the record has no field before")
	f("after", "ExtractNewRecordState", event.Create, "the record has no field after")
	f("before,source", "EventRouter", event.Create, "topic=outbox.event.order ")
	f("after", "EventRouter", event.Delete, "no records")
	f("after", "EventRouter", event.Create, "the record has no field after")
	f("op", "EventRouter", event.Create, "the record has no field op")
	f("ts_ms", "EventRouter table.field.event.timestamp=at", event.Create, "the record has no field ts_ms")
	f("after", "ActivateTracingSpan", event.Create, `value={"before":null,"source"`)
	f("source", "TimezoneConverter converted.timezone=+01:00", event.Create, `"after":{"id":7,`)
	f("before", "ExtractChangedRecordState header.changed.name=c", event.Create, "the record has no field before")
	f("op", "ReadToInsertEvent", event.Read, "the record has no field op")
	f("source", "ExtractSchemaToNewRecord", event.Create, "the record has no field source")
}

// A field named like a row of the envelope keeps its value if it is not a struct.
func TestChain_EnvelopeFieldIsNotAStruct(t *testing.T) {
	for _, reader := range []string{"TimezoneConverter converted.timezone=+01:00", "EnforceRecordSize max.bytes=100000"} {
		config := withChain(t, "ReplaceField$Value exclude=before renames=op:before", reader)
		b, err := encodeChange(t, config, textTable(), event.Create, textRow())
		wantOutcome(t, b, err, `"before":"c"`)
	}
}

// sourceTypes is column.propagate.source.type=.*.
func sourceTypes() format.Mapper {
	return format.Mapper{Matches: func(schema.ID, string, string) bool { return true }, Action: format.PropagateType()}
}

func TestChain_EmptyFieldName(t *testing.T) {
	b, err := encodeChange(t, withChain(t, "ExtractNewRecordState", "HoistField$Value field="), textTable(), event.Create, textRow())
	wantOutcome(t, b, err, `value={"":{"id":7}}`)
}
