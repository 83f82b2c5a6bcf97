package format_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/cloudevents"
	jsonprinter "cdcd/sink/printer/json"
	"cdcd/sink/printer/jsonschema"
	"cdcd/sink/printer/plain"
	"cdcd/sink/printer/protobuf"
	"cdcd/sink/shape"
)

const (
	orderDDL      = "CREATE TABLE t (id INT PRIMARY KEY, c VARCHAR(10), flag TINYINT(1) NOT NULL, other INT)"
	orderContract = `topic: o.v1
table: d.t
key: [k]
fields:
  - {name: k, type: int64, from: id}
  - {name: s, type: string, from: c, optional: true}
  - {name: flag, type: boolean, hidden: true}
`
	orderRules = `where: flag
events:
  - {type: Paid, on: update, when: "before.s != 'paid' && after.s == 'paid'"}
  - {type: Placed, on: insert, when: "after.s == 'new'"}
  - {type: Removed, on: delete}
`
)

func order(id int64, status string, flag int64) []event.Value {
	return []event.Value{integer(id), str(status), integer(flag), integer(0)}
}

func withValue(row []event.Value, i int, v event.Value) []event.Value { row[i] = v; return row }

// onlyContracts returns config with the contracts in text, and without change topics.
func onlyContracts(t *testing.T, config format.Config, text string) format.Config {
	t.Helper()
	var err error
	if config.Contracts, err = contract.Parse("test.yaml", []byte(text)); err != nil {
		t.Fatal(err)
	}
	config.HasChangeTopic = func(schema.ID) bool { return false }
	return config
}

func applyDDL(t *testing.T, tracker *schema.Tracker, statement string) []schema.Change {
	t.Helper()
	changes, err := tracker.Apply(schema.DDL{Database: "d", Statement: statement, ServerCharset: "utf8mb4"})
	if err != nil {
		t.Fatal(err)
	}
	return changes
}

func mustEncoder(t *testing.T, config format.Config) *format.Encoder {
	t.Helper()
	enc, err := format.NewEncoder(config)
	if err != nil {
		t.Fatal(err)
	}
	return enc
}

// orderRows returns an event of the table orderDDL. The first change determines the operation.
func orderRows(t *testing.T, changes ...rowChange) *event.Rows {
	t.Helper()
	r := &event.Rows{Table: applyDDL(t, schema.New(), orderDDL)[0].Table, Op: event.Update, Meta: benchMeta(), Partial: true, Reader: &sliceReader{changes: changes}}
	if changes[0].before == nil {
		r.Op = event.Create
	} else if changes[0].after == nil {
		r.Op = event.Delete
	}
	return r
}

func appendRows(t *testing.T, config format.Config, r *event.Rows) *format.Batch {
	t.Helper()
	b := new(format.Batch)
	if config.DeadLetterTopic != "" {
		limitSize(b)
	}
	if _, err := planOf(t, config, r.Table).Append(b, r); err != nil {
		t.Fatal(err)
	}
	return b
}

// checkPublished compares a summary of the records of r with want.
func checkPublished(t *testing.T, config format.Config, r *event.Rows, want ...string) {
	t.Helper()
	b := appendRows(t, config, r)
	var got []string
	for i, record := range b.Records {
		var v map[string]json.RawMessage
		_ = json.Unmarshal(b.Value(i), &v)
		line := fmt.Sprintf("%s %s %s>%s", b.Key(i), v["type"], v["previous"], v["data"])
		switch {
		case !record.Contract:
			line = record.Topic.Name
		case record.ValueLen < 0:
			line = fmt.Sprintf("%s tombstone", b.Key(i))
		case record.Rejection != 0:
			line = fmt.Sprintf("letter %s %s %s", v["contract"], v["cause"], v["key"])
		case `"`+*decodeHeaders(record.Headers)[0].Value+`"` != string(v["type"]):
			t.Errorf("event %s has the headers %s", v["type"], headerText(record.Headers))
		}
		got = append(got, strings.ReplaceAll(line, `"`, ""))
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}

func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func TestContract_Events(t *testing.T) {
	config := onlyContracts(t, plainConfig(), orderContract+orderRules)
	config.Tombstones, config.Skip = false, []event.Op{event.Delete} // neither applies
	f := func(before, after []event.Value, want ...string) {
		t.Helper()
		r := orderRows(t, rowChange{before, after})
		checkPublished(t, config, r, want...)
		writes, err := mustEncoder(t, config).ContractWrites(r.Table, "o.v1")
		if err != nil {
			t.Fatal(err)
		}
		if got, err := writes(r.Op, before, after); got != (want != nil) || err != nil {
			t.Errorf("ContractWrites returned %t, %v", got, err)
		}
	}
	const removed, tombstone = "{k:1} Removed {k:1,s:a}>null", "{k:1} tombstone"
	f(nil, order(1, "new", 1), "{k:1} Placed null>{k:1,s:new}")
	f(nil, order(1, "a", 1), "{k:1} Created null>{k:1,s:a}")
	f(nil, order(1, "a", 0))
	f(order(1, "a", 1), order(1, "paid", 1), "{k:1} Paid {k:1,s:a}>{k:1,s:paid}")
	f(order(1, "paid", 1), order(1, "a", 1), "{k:1} Updated {k:1,s:paid}>{k:1,s:a}")
	f(order(1, "a", 1), withValue(order(1, "a", 1), 3, integer(7)))
	f(order(1, "a", 0), order(1, "b", 0))
	f(order(1, "new", 0), order(1, "new", 1), "{k:1} Placed null>{k:1,s:new}")
	f(order(1, "a", 1), order(2, "b", 0), removed, tombstone)
	f(order(1, "a", 1), order(2, "a", 1), removed, tombstone, "{k:2} Created null>{k:2,s:a}")
	f(order(1, "a", 1), nil, removed, tombstone)
	f(order(1, "a", 0), nil)

	r := orderRows(t, rowChange{nil, order(1, "new", 1)}, rowChange{nil, order(2, "new", 0)})
	r.Op = event.Read
	checkPublished(t, config, r, "{k:1} Snapshot null>{k:1,s:new}")
	r.Op, r.Reader = event.Truncate, nil
	checkPublished(t, config, r)

	config = onlyContracts(t, config, `{topic: o.v1, key: [id], tables: [{name: a, table: d.u, fields: [{name: id, type: int32}]},
  {name: b, table: d.t, fields: [{name: id, type: int32}, {name: x, type: date, optional: true, from: [x, null]}]}]}`)
	f(order(1, "", 0), order(2, "", 0), "{id:2} Updated {a:null,b:{id:1,x:null}}>{a:null,b:{id:2,x:null}}")
	f(order(1, "", 0), nil, "{id:1} Deleted {a:null,b:{id:1,x:null}}>null")
}

func TestContract_ChangeTopicUnchanged(t *testing.T) {
	config := onlyContracts(t, plainConfig(), orderContract+"---\n"+strings.Replace(orderContract, "v1", "v2", 1))
	config.HasChangeTopic = nil
	rows := orderRows(t, rowChange{nil, order(1, "a", 1)}, rowChange{nil, order(2, "b", 1)})
	alone := appendRows(t, plainConfig(), rows.Again())
	for output, want := range map[string]string{"": "[p.d.t p.d.t o.v1 o.v2 o.v1 o.v2]", "o.v2": "[o.v2 o.v2]", event.ChangeTopicOnly: "[p.d.t p.d.t]"} {
		rows.Output = output
		b := appendRows(t, config, rows.Again())
		var topics []string
		for _, r := range b.Records {
			topics = append(topics, r.Topic.Name)
		}
		if fmt.Sprint(topics) != want || (output != "o.v2" && !slices.Equal(alone.Data, b.Data[:len(alone.Data)])) {
			t.Errorf("output %q: got %v: %s", output, topics, b.Data)
		}
	}
}

func TestContract_MissingColumnStops(t *testing.T) {
	config := onlyContracts(t, plainConfig(), orderContract)
	config.DeadLetterTopic = "dead"
	without := func(i int, kind event.Kind) []event.Value {
		return withValue(order(1, "a", 1), i, event.Value{Kind: kind})
	}
	for _, c := range []rowChange{{nil, without(1, event.Default)}, {without(1, event.Absent), without(1, event.Absent)}, {without(1, event.Absent), nil}} {
		r := orderRows(t, c)
		_, err := planOf(t, config, r.Table).Append(new(format.Batch), r)
		checkError(t, err, "d.t: contract o.v1: column c is not in the row image: set binlog_row_image=FULL")
	}
	checkPublished(t, config, orderRows(t, rowChange{nil, without(2, event.Default)}), "{k:1} Created null>{k:1,s:a}")
}

func TestContract_DeadLetters(t *testing.T) {
	config := onlyContracts(t, plainConfig(), strings.Replace(orderContract, ", hidden: true", "", 1))
	r := orderRows(t, rowChange{nil, order(1, "a", 2)}, rowChange{nil, order(2, "a", 1)})
	_, err := planOf(t, config, r.Table).Append(new(format.Batch), r.Again())
	checkError(t, err, "column flag: the value is invalid for the boolean field flag")

	const letter = "letter o.v1 converter {id:1}"
	config.DeadLetterTopic, config.HasChangeTopic = "dead", nil
	checkPublished(t, config, r, "p.d.t", "p.d.t", letter, "{k:2} Created null>{k:2,s:a,flag:true}")
	config = onlyContracts(t, config, orderContract+orderRules)
	checkPublished(t, config, orderRows(t, rowChange{order(1, "a", 2), nil}), letter, "{k:1} tombstone")
	checkPublished(t, config, orderRows(t, rowChange{withValue(order(1, "", 1), 1, largeValue()), nil}), "letter o.v1 size {id:1}", "{k:1} tombstone")

	config = onlyContracts(t, config, orderContract+"where: flag")
	config.Mappers, config.KeyColumns = mapping(format.Mask(3)).Mappers, chosen(1).KeyColumns
	checkPublished(t, config, orderRows(t, rowChange{nil, order(1, "secret", 2)}), "letter o.v1 converter {c:***}")
}

func TestContract_Masks(t *testing.T) {
	f := func(a format.Action, before, after []event.Value, want ...string) {
		t.Helper()
		checkPublished(t, onlyContracts(t, mapping(a), orderContract), orderRows(t, rowChange{before, after}), want...)
	}
	hash, err := format.Hash(format.HashPlain, "MD5", "a")
	if err != nil {
		t.Fatal(err)
	}
	f(hash, nil, order(1, "bc", 1), "{k:1} Created null>{k:1,s:900150983cd24fb0d6963f7d28e17f72}") // longer than the column
	f(format.Mask(2), nil, withValue(order(1, "", 1), 1, event.Value{Kind: event.Null}), "{k:1} Created null>{k:1,s:**}")
	f(format.Mask(2), order(1, "a", 1), order(1, "b", 1))
	f(format.Truncate(2), order(1, "abc", 1), order(1, "abd", 1))
	f(format.Truncate(2), order(1, "abc", 1), order(1, "xyz", 1), "{k:1} Updated {k:1,s:ab}>{k:1,s:xy}")
}

func TestCheckContracts(t *testing.T) {
	f := func(config format.Config, want string, statements ...string) {
		t.Helper()
		tracker := schema.New()
		applyDDL(t, tracker, orderDDL)
		var changes []schema.Change
		for _, s := range statements {
			changes = applyDDL(t, tracker, s)
		}
		err := mustEncoder(t, config).CheckContracts(changes, tracker.Table)
		if v, ok := errors.AsType[*contract.Violation](err); ok != (want != "") || (ok && v.Code != want) {
			t.Errorf("got %v, want code %q", err, want)
		}
	}
	edited := func(config format.Config, old, next string) format.Config {
		return onlyContracts(t, config, strings.Replace(orderContract, old, next, 1))
	}
	config := edited(plainConfig(), "d.t", "[d.u, d.t]")
	f(config, "")
	f(config, "", "RENAME TABLE t TO u")
	f(config, "", "CREATE TABLE ghost LIKE t", "RENAME TABLE t TO old, ghost TO t")
	f(config, format.CodeTableMissing, "RENAME TABLE t TO v")
	f(config, format.CodeTableMissing, "DROP TABLE t")
	f(config, format.CodeTableMissing, "DROP DATABASE d")
	f(config, format.CodeTableAmbiguous, "CREATE TABLE u LIKE t")
	f(edited(config, "d.t", "d.later"), "", "DROP TABLE IF EXISTS later")
	config.CaptureColumn = func(id schema.ID, column string) bool { return id.Name != "u" || column != "c" }
	f(config, format.CodeColumnExcluded)
	f(edited(mapping(format.Mask(1)), "from: c", "from: [renamed, c]"), format.CodeMaskEscaped)
	f(onlyContracts(t, mapping(format.Mask(1)), orderContract+orderRules), format.CodeColumnMasked)
	config = onlyContracts(t, mapping(format.Truncate(10)), orderContract+orderRules)
	f(config, "")
	f(config, format.CodeColumnMasked, "ALTER TABLE t MODIFY c VARCHAR(11)")
	config = edited(plainConfig(), "o.v1", "p.d.t")
	f(config, "")
	config.HasChangeTopic = nil
	f(config, format.CodeTopicCollision)
}

func TestContract_TopicCollision(t *testing.T) {
	const want = "is also the topic of a contract"
	r := orderRows(t, rowChange{nil, order(1, "a", 1)})
	config := onlyContracts(t, plainConfig(), strings.Replace(orderContract, "o.v1", "p.d.t", 1))
	config.HasChangeTopic = nil
	_, err := mustEncoder(t, config).Plan(r.Table)
	checkError(t, err, want)
	config = onlyContracts(t, withChain(t, "RegexRouter regex=.+ replacement=o.v1"), orderContract)
	config.HasChangeTopic = nil
	_, err = planOf(t, config, r.Table).Append(new(format.Batch), r)
	checkError(t, err, want)
}

func TestContract_ConverterRefused(t *testing.T) {
	config := onlyContracts(t, plainConfig(), orderContract+"  - {name: image, type: bytes}")
	for want, printer := range map[string]shape.Printer{
		"cannot write a struct": plain.Number{Kind: shape.Int64},
		"bytes field image":     plain.Bytes{Delegate: plain.String{}},
		"cdcd.context.headers":  cloudevents.Converter{Trace: true},
	} {
		config.ValuePrinter = printer
		_, err := format.NewEncoder(config)
		checkError(t, err, want)
	}
}

func TestContract_CloudEvents(t *testing.T) {
	config := onlyContracts(t, plainConfig(), orderContract+orderRules)
	config.Tags, config.HeaderPrinter = []string{"traceparent"}, jsonprinter.Converter{}
	config.ValuePrinter = cloudevents.Converter{Events: jsonprinter.Converter{}, Trace: true, Extensions: true, Headers: cloudevents.Headers{Change: true, ID: true}}
	r := orderRows(t, rowChange{order(1, "a", 1), order(2, "new", 1)})
	r.Meta.Tags = &event.Tags{"00-ab"}
	b := appendRows(t, config, r)
	id, rest, _ := strings.Cut(string(b.Value(2)), ",")
	const want = `"source":"/cdcd/o.v1","specversion":"1.0","type":"Placed","time":"2026-08-22T10:15:30.461244Z","datacontenttype":"application/json",` +
		`"traceparent":"00-ab","data":{"type":"Placed","time":1787393730461244,"data":{"k":2,"s":"new"},"previous":null}}`
	if rest != want || strings.HasPrefix(string(b.Value(0)), id) || b.Value(1) != nil {
		t.Errorf("got %s", b.Data)
	}
	if got := headerText(b.Records[2].Headers); !strings.Contains(got, `cdcd.event.type="Placed"`) || !strings.Contains(got, `traceparent="00-ab"`) {
		t.Errorf("got the headers %s", got)
	}
}

func TestContract_NoAllocation(t *testing.T) {
	registered := avro.Converter{Register: func(avro.Schema) ([]byte, error) { return make([]byte, 5), nil }}
	text := jsonprinter.Converter{}
	config := onlyContracts(t, plainConfig(), strings.Replace(orderContract, "int64", `"decimal(30,4)"`, 1)+orderRules)
	for _, printer := range []shape.Printer{
		text,
		jsonprinter.Converter{Schemas: true, DecimalNumeric: true},
		registered,
		protobuf.Converter{},
		jsonschema.Converter{Payload: text},
		plain.String{},
		cloudevents.Converter{Events: text},
		cloudevents.Converter{Events: registered, Data: registered, Apart: true},
	} {
		config.ValuePrinter = printer
		for _, after := range [][]event.Value{order(1, "paid", 1), order(2, "new", 1), nil} {
			change := rowChange{order(1, "a", 1), after}
			r, reader := orderRows(t, change), &sliceReader{changes: slices.Repeat([]rowChange{change}, 10)}
			plan, b := planOf(t, config, r.Table), new(format.Batch)
			if n := testing.AllocsPerRun(50, func() {
				b.Reset()
				r.Reader, reader.next = reader, 0
				if _, err := plan.Append(b, r); err != nil || len(b.Records) < 10 {
					t.Fatal(len(b.Records), err)
				}
			}); n > 0 {
				t.Errorf("%T: %v allocations for ten rows", printer, n)
			}
		}
	}
}

func TestContract_LargeRowAllocatedOnce(t *testing.T) {
	config, value := onlyContracts(t, plainConfig(), orderContract), strings.Repeat("ab\n", 1<<20)
	r := orderRows(t, rowChange{order(1, value, 1), order(1, value+"c", 1)})
	r.Size = 2 * len(value)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	b := appendRows(t, config, r)
	runtime.ReadMemStats(&after)
	if used := int(after.TotalAlloc - before.TotalAlloc); used > len(b.Data)*3/2 {
		t.Errorf("allocated %d bytes for a record of %d", used, len(b.Data))
	}
}

func TestContract_PreEscapesOnlyCopiedJSON(t *testing.T) {
	table := one(schema.Column{Type: schema.TypeJSON})
	f := func(config format.Config, where string, want bool) {
		t.Helper()
		config = onlyContracts(t, config, "{topic: o, table: d.t, key: [id], fields: [{name: id, type: int32}, {name: c, type: string}], where: "+where+"}")
		reader := new(escaper)
		appendRows(t, config, &event.Rows{Table: table, Op: event.Create, Reader: reader})
		if reader.asked != want {
			t.Errorf("got %t, want %t", reader.asked, want)
		}
	}
	table.Columns[1].Length = -1
	config := plainConfig()
	f(config, "id > 0", true)
	f(config, "c != '1'", false)
	f(mapping(format.Truncate(5)), "id > 0", false)
	config.ValuePrinter = avro.Converter{}
	f(config, "id > 0", false)
}
