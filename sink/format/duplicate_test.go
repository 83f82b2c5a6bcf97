package format_test

import (
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/printer/json"
)

func TestDuplicateField_Columns(t *testing.T) {
	table, row := textTable("名称", "数量"), textRow("a", "b")
	f := func(change func(*format.Config), want string) {
		t.Helper()
		config := plainConfig()
		config.FieldNames = "avro"
		change(&config)
		b, err := encodeChange(t, config, table, event.Create, row)
		wantOutcome(t, b, err, want)
	}
	const duplicate = "error: table d.t: columns 名称 and 数量 have the same field name __"
	exclude := func(c *format.Config) {
		c.CaptureColumn = func(_ schema.ID, column string) bool { return column != "数量" }
	}
	f(func(*format.Config) {}, duplicate)
	f(exclude, `"after":{"id":7,"__":"a"}`)
	f(func(c *format.Config) { c.FieldNames = "avro_unicode" }, `"after":{"id":7,"_u540d_u79f0":"a","_u6570_u91cf":"b"}`)
	table.Key = []int{1, 2}
	f(exclude, duplicate)
}

func TestDuplicateField_Transforms(t *testing.T) {
	table, row := textTable("op", "__deleted", "aggregatetype", "payload"), textRow("mine", "no", "order", "{}")
	f := func(want string, specs ...string) {
		t.Helper()
		config := withChain(t, specs...)
		config.Mappers = []format.Mapper{sourceTypes()}
		b, err := encodeChange(t, config, table, event.Create, row)
		wantOutcome(t, b, err, want)
	}
	const unwrap = "ExtractNewRecordState"
	f("encode d.t: transforms.ExtractNewRecordState: the value has two fields named op (column op and another field)", unwrap+" add.fields=op add.fields.prefix=")
	f("two fields named __deleted", unwrap+" delete.tombstone.handling.mode=rewrite")
	f("two fields named __x", unwrap+" add.fields=op:x,table:x")
	f("two fields named payload (column op and column payload)", unwrap, "ReplaceField$Value renames=op:payload")
	f("two fields named op", unwrap, "InsertField$Value static.field=op static.value=x")
	f("the key has two fields named id", "ByLogicalTableRouter topic.regex=.* topic.replacement=all key.field.name=id")
	f("two fields named after_op", "ReplaceField$Value renames=op:after_op", "Flatten$Value delimiter=_")
	f("two fields named payload", "EventRouter table.field.event.key= table.fields.additional.placement=op:envelope:payload")
	f("two fields named sourceSchema", "ReplaceField$Value renames=op:sourceSchema", "ExtractSchemaToNewRecord")

	// An item that is listed twice loses no data.
	f(`"payload":"{}","__op":"c"}`, unwrap+" add.fields=op,op")
	f(`key={"op":"mine"} `, unwrap, "ValueToKey fields=op,op")
	f(`value={"payload":"{}","op":"mine"}`, "EventRouter table.field.event.key= table.fields.additional.placement=op:envelope,op:envelope")
	f(`value={"id":7,"op":"mine",`, unwrap+" add.fields=after.id:id add.fields.prefix=")
	f(`"payload":"{}","r":"x"}`, unwrap, "InsertField$Value static.field=r static.value=x", "InsertField$Value static.field=r static.value=x")
	f("two fields named r", unwrap, "InsertField$Value static.field=r static.value=x", "InsertField$Value static.field=r static.value=y")
	// HeaderToValue overwrites a field in Debezium, too.
	f(`value={"id":7,"op":"x",`, unwrap, "InsertHeader header=h value.literal=x", "HeaderToValue headers=h fields=op operation=copy")
}

func TestDuplicateField_AvroScrubbing(t *testing.T) {
	config := plainConfig()
	config.ValuePrinter = avro.Converter{Scrub: true, Register: func(avro.Schema) ([]byte, error) { return nil, nil }}
	b, err := encodeChange(t, config, textTable("a b", "a-b"), event.Create, textRow("1", "2"))
	wantOutcome(t, b, err, "error: table d.t: value.converter: fields a b and a-b have the same Avro name a_b")
}

func TestDuplicateField_CloudEventsAttribute(t *testing.T) {
	config := withChain(t, "InsertHeader header=h value.literal=x", "HeaderToValue headers=h fields=source.op operation=copy")
	config.ValuePrinter = cloudevents.Converter{Events: json.Converter{}, Connector: "mysql", Extensions: true}
	b, err := encodeChange(t, config, textTable(), event.Create, textRow())
	wantOutcome(t, b, err, "the event has two attributes named iodebeziumop")
}

func TestDuplicateField_ColumnsThatTransformsDrop(t *testing.T) {
	table, row := textTable("名称", "数量", "aggregatetype", "payload"), textRow("a", "b", "order", "{}")
	f := func(want string, specs ...string) {
		t.Helper()
		config := withChain(t, specs...)
		config.FieldNames = "avro"
		b, err := encodeChange(t, config, table, event.Create, row)
		wantOutcome(t, b, err, want)
	}
	const unwrap, duplicate = "ExtractNewRecordState", "columns 名称 and 数量 have the same field name __"
	f(`value="{}"`, "EventRouter table.field.event.key=")
	f(`value={"id":7,"payload":"{}"}`, unwrap, "ReplaceField$Value include=id,payload")
	f(duplicate, "DropHeaders headers=x")
	f(duplicate, unwrap)
	f(duplicate, unwrap, "ExtractField$Value field=__")
}
