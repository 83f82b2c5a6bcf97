package format_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/protobuf"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

const (
	unwrapRows = "ExtractNewRecordState"
	castC      = "Cast$Value spec=c:int32"
	parseOldC  = "Filter language=jsr223.groovy condition=value.before.c.toInteger()>0"
)

// limitSize rejects the records of b above 2,000 bytes.
func limitSize(b *format.Batch) *format.Batch {
	b.SizeLimit = &format.SizeLimit{Threshold: 2000, Check: func(int, uint64) (string, error) { return "too large", nil }}
	return b
}

func encodeWithLetters(t *testing.T, config format.Config, table *schema.Table, op event.Op, changes ...rowChange) (*format.Batch, error) {
	t.Helper()
	config.DeadLetterTopic = "dead"
	b := limitSize(new(format.Batch))
	_, err := planOf(t, config, table).Append(b, &event.Rows{Table: table, Op: op, Meta: benchMeta(), Reader: &sliceReader{changes: changes}})
	return b, err
}

// checkLetters compares a summary of the records with want. No letter may contain "secret".
func checkLetters(t *testing.T, want string, config format.Config, table *schema.Table, op event.Op, changes ...rowChange) {
	t.Helper()
	b, err := encodeWithLetters(t, config, table, op, changes...)
	if err != nil {
		t.Errorf("got %v, want %s", err, want)
		return
	}
	var got []string
	for i, r := range b.Records {
		switch {
		case r.Topic.Name == "dead":
			var letter map[string]json.RawMessage
			decode(t, string(b.Value(i)), &letter)
			got = append(got, fmt.Sprintf("%s %s %s%s", letter["cause"], letter["op"], letter["key"], letter["key_omitted"]))
			if bytes.Contains(b.Value(i), []byte("secret")) {
				t.Errorf("the letter contains a column value: %s", b.Value(i))
			}
		case r.ValueLen < 0:
			got = append(got, "tombstone "+string(b.Key(i)))
		case json.Valid(b.Value(i)):
			got = append(got, "row "+string(b.Key(i)))
		}
	}
	if summary := strings.ReplaceAll(strings.Join(got, "; "), `"`, ""); summary != want {
		t.Errorf("got  %s\nwant %s", summary, want)
	}
}

func changeOf(id int64, c event.Value) rowChange {
	row := []event.Value{integer(id), c}
	return rowChange{row, row}
}

func largeValue() event.Value { return str(strings.Repeat("secret", 500)) }

func TestDeadLetter_RowErrors(t *testing.T) {
	f := func(good string, bad event.Value, specs ...string) {
		t.Helper()
		checkLetters(t, "transform c {id:1}; row {id:2}; transform c {id:3}; row {id:4}", withChain(t, specs...), textTable("c"), event.Create,
			changeOf(1, bad), changeOf(2, str(good)), changeOf(3, bad), changeOf(4, str(good)))
	}
	const filter = "Filter language=jsr223.groovy condition="
	f("1", str("secret"), unwrapRows, castC)
	f("1", str("secret"), unwrapRows, "Cast$Value spec=c:float64")
	f("1", str("secret"), unwrapRows, castC, "HeaderFrom$Value fields=c headers=h operation=move")
	f("2020", str("secret"), unwrapRows, "TimestampConverter$Value field=c format=yyyy target.type=Timestamp")
	f("topic", str("secret topic"), unwrapRows+" route.by.field=c")
	f("1", str("secret"), filter+"value.after.c.toInteger()>0")
	f("1", str("0"), filter+"1/value.after.c.toInteger()>0")
	f("1", event.Value{Kind: event.Null}, filter+"value.after.c.length()>0")
	f("1", event.Value{Kind: event.Null}, filter+"'12'.indexOf(value.after.c)==0")
	f("topic", str(strings.Repeat("secret", 41)), unwrapRows+" route.by.field=c", "RegexRouter regex=(.*) replacement=prefix.$1")
}

func TestDeadLetter_OutboxPayloadSchema(t *testing.T) {
	f := func(printer shape.Printer, payload, want string) {
		t.Helper()
		config := withChain(t, "EventRouter table.expand.json.payload=true")
		config.ValuePrinter = printer
		b, err := encodeWithLetters(t, config, textTable("aggregatetype", "aggregateid", "payload"), event.Create, rowChange{after: textRow("secret", "1", payload)})
		wantOutcome(t, b, err, want)
		if bytes.Contains(b.Data, []byte("secret")) {
			t.Errorf("the letter contains a column value: %s", b.Data)
		}
	}
	const letter = `"cause":"converter"`
	unavailable := func(avro.Schema) ([]byte, error) { return nil, io.ErrClosedPipe }
	f(avro.Converter{Register: unavailable}, `{"valid":1}`, "error: ")
	f(avro.Converter{Register: unavailable}, `{"secret-name":1}`, letter)
	f(avro.Converter{Register: unavailable, Scrub: true}, `{"secret-a":1,"secret_a":1}`, letter)
	f(protobuf.Converter{}, `{"secret name":1}`, letter)
	f(protobuf.Converter{}, `{"secret":[[1]]}`, letter)

	config := withChain(t, unwrapRows)
	config.ValuePrinter = protobuf.Converter{}
	b, err := encodeWithLetters(t, config, textTable("invalid name"), event.Create, changeOf(1, str("x")))
	wantOutcome(t, b, err, "error: ")
}

func TestDeadLetter_OtherErrorsStop(t *testing.T) {
	f := func(want string, specs ...string) {
		t.Helper()
		_, err := encodeWithLetters(t, withChain(t, specs...), textTable("c"), event.Create, changeOf(1, str("x")))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", specs, err, want)
		}
	}
	const readsRow = "Filter language=jsr223.groovy condition=value.after.id>0"
	f("no field missing", readsRow, "ValueToKey fields=missing")
	f("not an integer", "Cast$Value spec=op:int32")
	f("cannot mask the type", "MaskField$Value fields=after")
	f("receiver is null", readsRow, parseOldC)
	f("receiver is null", readsRow+"&&value.before.id>0")
	f("invalid topic name", readsRow, "RegexRouter regex=.* replacement=a/b")
	f("invalid topic name", unwrapRows+" route.by.field=c", "RegexRouter regex=(.*) replacement=a/$1")
	f("is also the dead letter topic", "RegexRouter regex=.* replacement=dead")
}

func TestDeadLetter_SizeCheckErrorStops(t *testing.T) {
	config, table := plainConfig(), textTable("c")
	config.DeadLetterTopic = "dead"
	b := format.Batch{SizeLimit: &format.SizeLimit{Check: func(int, uint64) (string, error) { return "", io.ErrClosedPipe }}}
	rows := &event.Rows{Table: table, Op: event.Create, Reader: &sliceReader{changes: []rowChange{changeOf(1, str("x"))}}}
	_, err := planOf(t, config, table).Append(&b, rows)
	wantOutcome(t, &b, err, "closed pipe")
}

func TestDeadLetter_DeleteKeepsTombstone(t *testing.T) {
	table, bad := textTable("c"), changeOf(1, str("secret"))
	checkLetters(t, "size d {id:1}; tombstone {id:1}; row {id:2}; tombstone {id:2}", plainConfig(), table, event.Delete, changeOf(1, largeValue()), changeOf(2, str("1")))
	for _, mode := range []string{"tombstone", "delete-to-tombstone", "rewrite-with-tombstone"} {
		config := withChain(t, parseOldC, unwrapRows+" delete.tombstone.handling.mode="+mode)
		checkLetters(t, "transform d {id:1}; tombstone {id:1}", config, table, event.Delete, bad)
	}
	checkLetters(t, "transform d {id:1}", withChain(t, parseOldC, unwrapRows+" delete.tombstone.handling.mode=drop"), table, event.Delete, bad)
	config := withChain(t, parseOldC)
	config.Tombstones = false
	checkLetters(t, "transform d {id:1}", config, table, event.Delete, bad)
}

func TestDeadLetter_TombstoneReplacesUnwrappedDelete(t *testing.T) {
	const letter, both = "transform d {id:1}", "transform d {id:1}; tombstone {id:1}"
	table, bad := textTable("c"), changeOf(1, str("secret"))
	checkLetters(t, both, withChain(t, parseOldC+" null.handling.mode=drop", unwrapRows), table, event.Delete, bad)
	dropping := withChain(t, parseOldC, "org.apache.kafka.connect.transforms.Filter", unwrapRows)
	dropping.Transforms[1].Predicate = (*transform.Record).IsTombstone
	checkLetters(t, both, dropping, table, event.Delete, bad)
	f := func(want string, unwraps transform.Predicate) {
		t.Helper()
		config := withChain(t, parseOldC, unwrapRows)
		config.Tombstones, config.Transforms[1].Predicate = false, unwraps
		checkLetters(t, want, config, table, event.Delete, bad)
	}
	f(both, nil)
	f(both, func(r *transform.Record) bool { return !r.IsTombstone() })
	f(letter, func(r *transform.Record) bool { return r.Topic == "other" })
}

func TestDeadLetter_TombstoneDropsRejectedHeaders(t *testing.T) {
	table, large := textTable("c"), changeOf(1, largeValue())
	checkLetters(t, "size d {id:1}; tombstone {id:1}", withChain(t, unwrapRows+" add.headers=before.c"), table, event.Delete, large)
	table.Key = []int{1}
	checkLetters(t, "size d {c:x}; tombstone {c:x}; size c {}[c]", plainConfig(), table, event.Update, rowChange{changeOf(1, str("x")).before, large.after})
}

func TestDeadLetter_KeyChange(t *testing.T) {
	f := func(before, after event.Value, want string) {
		t.Helper()
		checkLetters(t, want, plainConfig(), textTable("c"), event.Update, rowChange{changeOf(1, before).before, changeOf(2, after).after})
	}
	f(largeValue(), str("x"), "size d {id:1}; tombstone {id:1}; row {id:2}")
	f(str("x"), largeValue(), "row {id:1}; tombstone {id:1}; size c {id:2}")
	f(largeValue(), largeValue(), "size d {id:1}; tombstone {id:1}; size c {id:2}")
}

func TestDeadLetter_MasksApplyToKey(t *testing.T) {
	table := textTable("c", "large")
	table.Key = []int{0, 1}
	f := func(config format.Config, key string) {
		t.Helper()
		for _, op := range []event.Op{event.Create, event.Read} {
			checkLetters(t, fmt.Sprintf("size %c %s", op, key), config, table, op, rowChange{after: append(textRow("secret"), largeValue())})
		}
	}
	hash, err := format.Hash(format.HashSerialized, "MD5", "salt")
	if err != nil {
		t.Fatal(err)
	}
	hashed := strings.Trim(printed(t, mapping(hash), varchar(255), event.Create, str("secret")), `"`)
	f(mapping(hash), "{c:"+hashed+",id:7}")
	f(mapping(format.Mask(3)), "{c:***,id:7}")
	f(mapping(format.Truncate(2)), "{c:se,id:7}")
	excluded := plainConfig()
	excluded.CaptureColumn = func(_ schema.ID, column string) bool { return column != "c" }
	f(excluded, "{id:7}[c]")
	for _, specs := range [][]string{
		{"MaskField$Key fields=c"},
		{"ReplaceField$Key exclude=c"},
		{"ReplaceField$Key include=id"},
		{"ReplaceField$Key renames=c:other", "MaskField$Key fields=other"},
		{"Flatten$Value", "MaskField$Value fields=after.c"},
		{unwrapRows, "ReplaceField$Value include=id,large", "ValueToKey fields=id"},
		{unwrapRows, "ReplaceField$Value include=id,large", "ExtractField$Key field=id"},
		{unwrapRows, "ValueToKey fields=id", "ExtractField$Value field=large"},
	} {
		f(withChain(t, specs...), "{id:7}[c]")
	}
}

func TestDeadLetter_UnusableKey(t *testing.T) {
	table := textTable("c")
	table.Key = nil
	checkLetters(t, "size c null", plainConfig(), table, event.Create, changeOf(1, largeValue()))
	table.Key = []int{1, 0}
	checkLetters(t, "size d {id:1}[c]", plainConfig(), table, event.Delete, changeOf(1, largeValue()))

	config, table := plainConfig(), one(schema.Column{Type: schema.TypeTime, Length: -1, Scale: -1})
	config.TimeMode, table.Key = format.TimeConnect, []int{1}
	long, zero := changeOf(1, event.Value{Kind: event.Time, Num: 800 * 3600e6}), changeOf(1, event.Value{Kind: event.Time})
	// The create is rejected too, because it has the old key in a header.
	checkLetters(t, "converter d {}[c]; converter c {c:0}", config, table, event.Update, rowChange{long.before, zero.after})
}

func TestDeadLetter_GoodRowsDoNotAllocate(t *testing.T) {
	config := plainConfig()
	config.DeadLetterTopic = "dead"
	enc, err := format.NewEncoder(config)
	if err != nil {
		t.Fatal(err)
	}
	noAllocation(t, enc)
}
