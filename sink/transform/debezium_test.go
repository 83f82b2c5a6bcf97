package transform

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// changeRow returns a row of shop.t. The columns note and part are NULL, and have defaults.
func changeRow() *shape.Node {
	nullWithDefault := func(s *shape.Schema, def shape.Value) *shape.Node {
		s.Optional, s.Default = true, &def
		return constantNode(s, shape.Value{})
	}
	f := fields{schema: &shape.Schema{Kind: shape.Struct, Name: "p.shop.t.Value", Optional: true}}
	f.add("id", constantNode(shape.Plain(shape.Int32), shape.Integer(shape.Int32, -1)))
	f.add("full name", stringNode("5"))
	f.add("aggregatetype", stringNode("order"))
	f.add("aggregateid", &shape.Node{Schema: shape.Plain(shape.String).Maybe(), Source: shape.EventString(func(*shape.Event) (string, bool) { return "", false })})
	f.add("payload", stringNode("[1]"))
	f.add("note", nullWithDefault(shape.Plain(shape.String), shape.Text("dflt")))
	f.add("part", nullWithDefault(shape.Plain(shape.Int32), shape.Integer(shape.Int32, 3)))
	f.add("day", constantNode(shape.Logical(shape.Int32, shape.DateName), shape.Integer(shape.Int32, 19792)))
	f.add("stamp", constantNode(shape.Logical(shape.String, "io.debezium.time.ZonedTimestamp"), shape.Text("2024-01-01T10:00:00Z")))
	f.add("created", nullWithDefault(shape.Logical(shape.Int64, "io.debezium.time.Timestamp"), shape.Integer(shape.Int64, 7_200_000)))
	return f.schema.Struct(f.names, f.parts)
}

// changeRecord returns the create (c), an update without a change (u) or the delete (d) of changeRow.
func changeRecord(op string) *Record {
	number := func(n int64) *shape.Node {
		return constantNode(shape.Plain(shape.Int64), shape.Integer(shape.Int64, n))
	}
	row := changeRow()
	before, after := constantNode(row.Schema, shape.Value{}), row
	switch op {
	case "u":
		before = row
	case "d":
		before, after = after, before
	}
	source := shape.StructOf("Source").Struct([]string{"table", "ts_ms", "ts_us"}, []*shape.Node{stringNode("t"), number(0), number(0)})
	return &Record{
		Topic: "p.shop.t",
		Key:   shape.StructOf("Key").Struct([]string{"id", "note"}, []*shape.Node{row.Field("id"), row.Field("note")}),
		Value: shape.StructOf("p.shop.t.Envelope").Struct([]string{"before", "after", "source", "op", "ts_ms"}, []*shape.Node{before, after, source, stringNode(op), number(5)}),
	}
}

// buildChain parses steps of the form "Class;name=value;...". The name release is not an option.
func buildChain(specs []string) (chain Chain, err error) {
	for _, spec := range specs {
		words, set := strings.Split(spec, ";"), map[string]string{}
		for _, word := range words[1:] {
			name, value, _ := strings.Cut(word, "=")
			set[name] = value
		}
		o := NewOptions(set)
		if set["release"] == "3.7" {
			o.IgnoreRemoved()
		}
		t, err := New(words[0], o)
		if err != nil || len(o.errs) > 0 {
			return nil, fmt.Errorf("refused: %v%w", o.errs, err)
		}
		chain = append(chain, Step{Name: "x", Transform: t})
	}
	return chain, nil
}

// transformChange describes changeRecord after the steps, or returns the error.
func transformChange(op string, legacyKeys bool, specs ...string) (string, error) {
	chain, err := buildChain(specs)
	if err != nil {
		return "", err
	}
	chain.KeepLegacyKeys(func(string) bool { return legacyKeys })
	row := &shape.Row{Room: new(shape.Arena), Event: &shape.Event{Meta: new(event.Meta)}}
	var answers []shape.Value
	for {
		c, r := &Context{Answers: answers}, changeRecord(op)
		if _, err := chain.Apply(c, r); err != nil {
			return "", err
		}
		if c.Asked == nil {
			return describeChange(r, row)
		}
		answer, err := c.Asked(row)
		if err != nil {
			return "", err
		}
		answers = append(answers, answer)
	}
}

// describeChange prints the parts of a record as JSON, without defaults in place of nulls.
func describeChange(r *Record, row *shape.Row) (string, error) {
	description := "topic=" + r.Topic
	for _, part := range append([]Header{{"partition", r.Partition}, {"time", r.Timestamp}, {"key", r.Key}, {"value", r.Value}}, r.Headers...) {
		description += " " + part.Name + "="
		if part.Value == nil {
			description += "null"
			continue
		}
		v, err := part.Value.Value(row)
		if err != nil {
			return "", err
		}
		write, err := json.Converter{KeepNulls: true}.Writer("t", part.Value.Schema)
		if err != nil {
			return "", err
		}
		description += string(write(nil, &v))
	}
	return description, nil
}

func wantChange(t *testing.T, op string, legacyKeys bool, want string, specs ...string) {
	t.Helper()
	got, err := transformChange(op, legacyKeys, specs...)
	if err != nil {
		got = "error: " + err.Error()
	}
	if !strings.Contains(got+" ", want) {
		t.Errorf("%q, legacy keys %t:\ngot  %s\nwant %s", specs, legacyKeys, got, want)
	}
}

// TestDebezium_Keys has the result of Debezium, and that of release 0.2.
func TestDebezium_Keys(t *testing.T) {
	f := func(op, want, want02 string, specs ...string) {
		t.Helper()
		wantChange(t, op, false, want, specs...)
		wantChange(t, op, true, want02, specs...)
	}
	const partition = "PartitionRouting;partition.topic.num=7;partition.payload.fields="
	f("c", "partition=3 ", "partition=0 ", "InsertField$Value;static.field=s;static.value=5", partition+"s;partition.hash.function=murmur")
	f("c", "partition=3 ", "partition=0 ", partition+"change.day,source.table")
	f("c", "partition=4 ", "partition=null", partition+"change . full name")
	f("c", "partition=4 ", "partition=null", partition+"source.table", partition+"change.aggregateid")
	f("c", "partition=null", "partition=4 ", partition+"source.table", "EventRouter")
	f("c", "partition=null", "partition=3 ", "EventRouter;table.fields.additional.placement=part:partition")

	const zone, unwrap, keepNulls = "TimezoneConverter;converted.timezone=", "ExtractNewRecordState", ";replace.null.with.default=false"
	f("c", `key={"stamp":"2024-01-01T10:00:00Z"}`, `key={"stamp":"2024-01-01T15:30:00+05:30"}`, zone+"+05:30;exclude.list=source:t", unwrap, "ValueToKey;fields=stamp")
	f("c", `key={"stamp":"2024-01-01T11:02:03+01:02:03"}`, `key={"stamp":"2024-01-01T11:02:03+01:02"}`, zone+"+01:02:03", unwrap, "ValueToKey;fields=stamp")
	f("c", `key={"stamp":"2024-01-01T11:00:00+01:00"}`, `key={"stamp":"2024-01-01T10:00:00Z"}`, zone+"+01:00;include.list=SOURCE:t", unwrap, "ValueToKey;fields=stamp")
	f("c", `key={"created":3600000}`, `key={"created":7200000}`, zone+"+01:00", unwrap, "ValueToKey;fields=created")
	f("c", `"ts_ms":0,"ts_us":3600000000}}`, `"ts_ms":3600000,"ts_us":0}}`, zone+"+01:00;exclude.list=source:t:source.ts_ms", "ValueToKey;fields=source")

	f("c", `"k":"p.shop.t"}`, `"k":"x"}`, "ByLogicalTableRouter;topic.regex=.*;topic.replacement=all;key.field.name=k;key.field.regex=.* ;key.field.replacement=x")
	f("c", `key={"note":"dflt"}`, `key={"note":null}`, "VectorToJsonConverter", unwrap, "ValueToKey;fields=note"+keepNulls)
	f("c", `key={"payload":""}`, `key={"payload":"[1]"}`, "ReplaceField$Value;exclude=before", "EnforceRecordSize;max.bytes=1;min.field.size=0", unwrap, "ValueToKey;fields=payload")
	f("c", `key={"__before_op":null}`, `key={"__before_op":"c"}`, unwrap+";add.fields=before.op", "ValueToKey;fields=__before_op")

	const dropID = unwrap + ";drop.fields.header.name=d;drop.fields.from.key=true;drop.fields.keep.schema.compatible=false"
	f("d", `key={"note":"dflt"}`, `key={"id":-1,"note":null}`, `InsertHeader;header=d;value.literal=["id"]`, dropID)
	f("c", `key={"note":"dflt"}`, `key={"id":-1,"note":null}`, `InsertHeader;header=d;value.literal=["id"]`, `InsertHeader;header=d;value.literal=["note"]`, dropID)
	f("u", `key={"id":-1,"note":"dflt"}`, `key={"id":-1,"note":null}`, `InsertHeader;header=d;value.literal=["other"]`, dropID)
	f("u", `key={"id":-1,"note":null}`, `key={}`, "ExtractChangedRecordState;header.changed.name=d;header.unchanged.name=d", dropID)
	f("c", `key={"a":{"y":"c","x":"t"}}`, `key={"a":{"x":"t","y":"c"}}`,
		unwrap+";add.headers=op,table", "HeaderToValue;headers=__table,__op;fields=a.x,a.y;operation=copy", "ValueToKey;fields=a")
}

func TestDebezium_Records(t *testing.T) {
	f := func(want string, specs ...string) {
		t.Helper()
		wantChange(t, "c", false, want, specs...)
	}
	const outbox, unwrap = "EventRouter;", "ExtractNewRecordState;"
	f("table.field.event.key: the outbox table has no published column aggregate_id", outbox+"table.field.event.key=aggregate_id")
	f("key=null", outbox+"table.field.event.key=")
	f("route.by.field: column aggregateid is NULL", outbox+"route.by.field=aggregateid")
	f("route.by.field: column id has the type INT32", outbox+"route.by.field=id")
	f("negative partition from column id", outbox+"table.fields.additional.placement=id:partition")
	f("table.field.event.schema.version: column note has the type STRING", outbox+"table.field.event.schema.version=note;table.fields.additional.placement=id:envelope")
	f("remove this option, or use a DATETIME column without cdcd.exact.values", outbox+"table.field.event.timestamp=note")
	f("time=5 ", outbox+"table.field.event.timestamp=created")
	f("topic=order.events ", outbox+"route.topic.regex=(.*) ;route.topic.replacement= $1.events")
	f(`value={"payload":"[1]"}`, outbox+"table.fields.additional.placement=missing:envelope,;table.field.additional.missing=ignore")
	f(`value=[1]`, outbox+"table.expand.json.payload=true")
	f(`value="[1]"`, outbox+"table.expand.json.payload=true;release=3.7")

	f("route.by.field: column part has the type INT32", unwrap+"route.by.field=part")
	f("topic=p.shop.t ", unwrap+"route.by.field=note")
	f("topic=dflt ", unwrap+"route.by.field=note;delete.tombstone.handling.mode=rewrite")
	f(`"__op":"c"}`, unwrap+"add.fields=op:")
	f("header d has the type STRING", "InsertHeader;header=d;value.literal=id", unwrap+"drop.fields.header.name=d")

	f(`"created":null`, "TimezoneConverter;converted.timezone=+01:00;release=3.7")
	f("from -18:00 to +18:00", "TimezoneConverter;converted.timezone=+19:00")
	f(`"x": an SRID must be a 32-bit integer`, "SwapGeometryCoordinates;srids=x")
	f("  c =[]", "ExtractChangedRecordState;header.changed.name= c ")
	f(`"f":"t","a":{"x":"c"}}`, unwrap+"add.headers=op,table", "HeaderToValue;headers=__op,__table;fields=a.x,f;operation=move")
}

func TestHeaderToValue_OverwrittenFieldKeepsSchema(t *testing.T) {
	chain, err := buildChain([]string{"ExtractNewRecordState;add.headers=op", "HeaderToValue;headers=__op;fields=note;operation=copy"})
	if err != nil {
		t.Fatal(err)
	}
	r := changeRecord("c")
	if _, err := chain.Apply(new(Context), r); err != nil || r.Value.Schema.Field("note").Default == nil {
		t.Errorf("the field has lost its default; error %v", err)
	}
}

// A tombstone shares the headers of its delete until a transform copies them.
func TestTombstone_HeadersAfterRouter(t *testing.T) {
	const changed = "ExtractChangedRecordState;header.changed.name=c"
	for want, specs := range [][]string{{"ByLogicalTableRouter;topic.regex=.*;topic.replacement=all", changed}, {changed}} {
		chain, err := buildChain(specs)
		if err != nil {
			t.Fatal(err)
		}
		r := changeRecord("d")
		r.Deleted, r.Value = r.Value, nil
		if _, err := chain.Apply(new(Context), r); err != nil || len(r.Headers) != want {
			t.Errorf("%q: %d headers and error %v, want %d", specs, len(r.Headers), err, want)
		}
	}
}

func TestHashCode_Vector(t *testing.T) {
	v := shape.List(shape.Real(shape.Float32, 1), shape.Real(shape.Float32, 2))
	if got := hashCode(&v, shape.ArrayOf(shape.Plain(shape.Float32))); got != -260045887 {
		t.Errorf("got %d", got)
	}
}

// FuzzSwapCoordinates checks that swapping twice restores any input.
func FuzzSwapCoordinates(f *testing.F) {
	point := "\x01\x01\x00\x00\x00" + "abcdefgh" + "ijklmnop"
	f.Add([]byte(point))
	f.Add([]byte("\x01\x07\x00\x00\x20" + "srid" + "\x02\x00\x00\x00" + point + point))
	f.Add([]byte("\x00\x00\x00\x00\x03\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, wkb []byte) {
		swapped := bytes.Clone(wkb)
		swapCoordinates(swapped)
		swapCoordinates(swapped)
		if !bytes.Equal(swapped, wkb) {
			t.Errorf("got %x, want %x", swapped, wkb)
		}
	})
}
