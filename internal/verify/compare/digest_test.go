package compare

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/verify/topic"
)

func TestDigest_ChainsAndConverters(t *testing.T) {
	chains := map[string]string{
		"envelope":     "provide.transaction.metadata=true;cdcd.context.headers=route;",
		"tombstone":    unwrap + "u:add.fields=op,source.ts_ms:at,before.name:old;u:add.fields.prefix=;",
		"to tombstone": deleteMode + "delete-to-tombstone;",
		"rewrite":      deleteMode + "rewrite-with-tombstone;",
		"converted": deleteMode + "rewrite;u:add.fields=source.pos;c:type=Cast$Value;c:spec=name:string,qty:string,__deleted:boolean,__source_pos:string;" +
			"r:type=ReplaceField$Value;r:renames=name:title,__deleted:gone,__source_pos:pos;k:type=Cast$Key;k:spec=id:string;",
		"masked":     "column.mask.hash.SHA-256.with.salt.x=d.t.name;" + unwrap + "m:type=MaskField$Value;m:fields=qty;",
		"flattened":  "f:type=Flatten$Value;f:delimiter=_;",
		"after":      "x:type=ExtractField$Value;x:field=after;k:type=ExtractField$Key;k:field=id;",
		"one column": unwrap + "x:type=ExtractField$Value;x:field=name;",
		"hoisted":    "h:type=HoistField$Value;h:field=v;k:type=HoistField$Key;k:field=k;",
		"changes":    "c:type=ExtractChangedRecordState;c:header.changed.name=h;" + unwrap + "h:type=HeaderToValue;h:headers=h;h:fields=changed;h:operation=move;",
		"routed":     "r:type=ByLogicalTableRouter;r:topic.regex=.*;r:topic.replacement=all;",
		"contract":   entity + "};",
	}
	for format, converter := range map[string]string{
		"json": "", "schemas": withSchemas, "avro": avro, "cloudevents": cloudEvents, "protobuf": protobuf, "string": javaString,
		"jsonschema": strings.ReplaceAll(avro, "avro.Avro", "json.JsonSchema"),
	} {
		for name, chain := range chains {
			if format == "string" && name == "hoisted" {
				continue // the tombstone becomes a Java map, which is Unreadable
			}
			if converter != cloudEvents || name == "envelope" || name == "routed" || name == "contract" {
				t.Run(format+"/"+name, func(t *testing.T) { checkDigests(newFixture(t, chain+converter, orders)) })
			}
		}
	}
}

func checkDigests(f *fixture) {
	c := f.comparer()
	want, _ := f.expect(c, 1, "a", nil)
	for _, op := range []event.Op{event.Read, event.Create, event.Update} {
		for _, r := range f.write("t", op, 1, "a", nil) {
			if got := f.digest(c, r); got.Kind != Live || got.Key != want.Key || got.Value != want.Value || !f.matches {
				f.Errorf("%q has digest %v, want %v", r.Value, got, want)
			}
		}
	}
	for _, r := range f.write("t", event.Delete, 1, "a", nil) {
		if got := f.digest(c, r); got.Kind != Deleted || got.Key != want.Key {
			f.Errorf("the delete %q has digest %v", r.Value, got)
		}
	}
	if other, _ := f.expect(c, 2, "a", nil); other.Key == want.Key || c.output.ExtraUnknown != "" {
		f.Errorf("another key has digest %v; ExtraUnknown is %q", other, c.output.ExtraUnknown)
	}
	f.wantResult("different name", f.write("t", event.Create, 1, "b", nil)[0], 1, "a", nil)
}

func TestDigest_SharedTopic(t *testing.T) {
	for _, chain := range []string{
		mergeTopics, mergeTopics + cloudEvents, mergeTopics + "f:type=Flatten$Value", mergeTopics + deleteMode + "rewrite;u:add.fields=table",
		"r:type=ByLogicalTableRouter;r:topic.regex=.*;r:topic.replacement=all",
	} {
		f := newFixture(t, "skipped.operations=none;"+chain, orders, "CREATE TABLE u (id CHAR(1) PRIMARY KEY, name INT)")
		c := f.comparer()
		for op, want := range map[event.Op]Kind{event.Create: Live, event.Delete: Deleted, event.Truncate: Truncate} {
			if own := f.write("t", op, 1, "a", 2); len(own) > 0 && f.digest(c, own[0]).Kind != want {
				t.Errorf("%s: %s is not of kind %d", chain, own[0].Value, want)
			}
			for _, r := range f.write("u", op, "1", 2) {
				if got := f.digest(c, r).Kind; got != Foreign {
					t.Errorf("%s: %s of another table is of kind %d", chain, r.Value, got)
				}
			}
		}
	}
}

func TestDigest_UnusableRecords(t *testing.T) {
	f, key := newFixture(t, "", orders), []byte(`{"id":1}`)
	for _, r := range []*topic.Record{{Key: key, Value: []byte("x")}, {Key: key, Value: []byte(`{"id":1}`)}, {Key: key, Unresolved: "expired"}} {
		f.wantResult("unknown", r, 1, "a", 2)
	}
	for _, r := range []*topic.Record{{}, {Key: []byte("x")}, {Value: []byte(`{"after":{"id":1}}`)}, {Value: []byte(`{"after":null,"op":"d"}`)}} {
		if got := f.digest(f.comparer(), r).Kind; got != Keyless {
			t.Errorf("%q, %q is of kind %d", r.Key, r.Value, got)
		}
	}
}

func TestRows_WithoutRecord(t *testing.T) {
	for _, properties := range []string{filter + "value.after.name != 'a'", entity + `, where: "name != 'a'"}`} {
		f := newFixture(t, properties, orders)
		for name, want := range map[string]int{"a": 0, "b": 1} {
			if _, got := f.expect(f.comparer(), 1, name, 2); len(got) != want {
				t.Errorf("%s: row %s has %d records", properties, name, len(got))
			}
		}
	}
	f := newFixture(t, unwrap+"c:type=Cast$Value;c:spec=name:int32", orders)
	if d, _ := f.expect(f.comparer(), 1, "a", 2); d.Kind != Keyless {
		t.Errorf("a rejected row is of kind %d", d.Kind)
	}
}

// digestBothSides returns a function that digests count rows and as many records.
func digestBothSides(f *fixture, count int) func() {
	c, record, rows := f.comparer(), f.write("t", event.Update, 1, "a", 2)[0], f.row("t", event.Read, 1, "a", 2)
	ctx := f.Context()
	return func() {
		rows.Reader.(*repeatedRow).count = count
		f.check(c.Rows(ctx, rows, func(int, Digest) error {
			_, err := c.Record(ctx, record, Verbatim)
			return err
		}))
	}
}

func TestDigest_Allocations(t *testing.T) {
	for _, properties := range []string{"", withSchemas, avro, cloudEvents, mergeTopics, deleteMode + "rewrite"} {
		// The count includes other goroutines, such as those of the registry, and refills of pools.
		const rows = 1000
		if n := testing.AllocsPerRun(10, digestBothSides(newFixture(t, properties, orders), rows)); n >= rows/2 {
			t.Errorf("%q: %d rows and records need %v allocations", properties, rows, n)
		}
	}
}

func BenchmarkDigest(b *testing.B) {
	for name, properties := range map[string]string{"json": "", "schemas": withSchemas, "avro": avro} {
		b.Run(name, func(b *testing.B) {
			run := digestBothSides(newFixture(b, properties, orders), 1000)
			for b.Loop() {
				run()
			}
		})
	}
}

func TestDigest_VerbatimSurvivesHarmlessDDL(t *testing.T) {
	for _, converter := range []string{"", withSchemas, avro} {
		f := newFixture(t, converter, "CREATE TABLE t (id INT PRIMARY KEY, old INT, name VARCHAR(9) NOT NULL, e ENUM('a'))")
		record := f.write("t", event.Create, 1, 2, "a", nil)[0]
		for _, change := range []string{"DROP old", "ADD extra INT FIRST", "MODIFY name TEXT", "MODIFY e ENUM('a','b')", "MODIFY id BIGINT"} {
			f.apply("ALTER TABLE t " + change)
		}
		c := f.comparer()
		f.expect(c, nil, 1, "a", nil)
		f.digest(c, record)
		if !f.matches {
			t.Errorf("%q must be decoded", record.Value)
		}
	}
}

func TestParseInteger_OnlyShortestText(t *testing.T) {
	for text, want := range map[string]bool{
		"0": true, "70": true, "9223372036854775807": true,
		"": false, "07": false, "-7": false, "+7": false, "7.0": false, "9223372036854775808": false, "18446744073709551623": false,
	} {
		n, ok := parseInteger([]byte(text))
		if ok != want || (ok && fmt.Sprint(integerKey(math.MaxUint64, n).Integer()) != text) {
			t.Errorf("%q: got %d, %t", text, n, ok)
		}
	}
}
