package format_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/virtual"
	"cdcd/schema"
	"cdcd/sink/format"
	jsonprinter "cdcd/sink/printer/json"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// TestAppend_NextEvent: what an event shares with the last one is kept, and nothing else.
func TestAppend_NextEvent(t *testing.T) {
	config := plainConfig()
	config.Query = true
	table := one(schema.Column{Type: schema.TypeBool, Nullable: true})
	plan := planOf(t, config, table)
	write := func(b *format.Batch, change func(*event.Meta)) string {
		b.Reset()
		meta := benchMeta()
		change(&meta)
		row := []event.Value{{Kind: event.Int, Num: 1}, {Kind: event.Int, Num: 1}}
		if _, err := plan.Append(b, &event.Rows{Table: table, Op: event.Create, Meta: meta, Reader: &sliceReader{changes: []rowChange{{after: row}}}}); err != nil {
			t.Fatal(err)
		}
		return string(b.Value(0))
	}
	var kept format.Batch
	for i, change := range []func(m *event.Meta){
		func(*event.Meta) {},
		func(m *event.Meta) { m.Txn.GTID = strings.Replace(m.Txn.GTID, "2345678", "2345679", 1) },
		func(m *event.Meta) { m.Txn.GTID += "0" },
		func(m *event.Meta) { m.Snapshot = "true" },
		func(m *event.Meta) { m.Snapshot = "last" },
		func(m *event.Meta) { m.Pos = 9 },
		func(m *event.Meta) { m.Pos, m.File = 10, "mysql-bin.000004" },
		func(m *event.Meta) { m.Txn.HasThread = false },
		func(m *event.Meta) { m.Txn.Thread = 1234 },
		func(m *event.Meta) { m.Query = `INSERT "a"` },
		func(m *event.Meta) { m.Query = "INSERT 'a'" },
		func(m *event.Meta) { m.ServerID, m.Txn.CommitMicros = 7, 1787393730461999 },
	} {
		if got, want := write(&kept, change), write(new(format.Batch), change); got != want {
			t.Errorf("event %d\n got %s\nwant %s", i, got, want)
		}
	}
}

// TestAppend_Update: whichever columns an update changes, its images are those of a delete and
// of an insert.
func TestAppend_Update(t *testing.T) {
	table, before := benchTable(), benchRow(1)
	image := func(name string, op event.Op, before, after []event.Value) string {
		t.Helper()
		b, err := encode(t, plainConfig(), table, op, before, after)
		if err != nil {
			t.Fatal(err)
		}
		var images map[string]json.RawMessage
		if err := json.Unmarshal(b.Value(0), &images); err != nil {
			t.Fatalf("%v: %s", err, b.Value(0))
		}
		return string(images[name])
	}
	for changed := 0; changed < 1<<len(before); changed += 2 { // not the key
		after := benchRow(1)
		for i := range after {
			switch v := &after[i]; {
			case changed>>i&1 == 0:
			case changed%3 == 0 && table.Columns[i].Nullable:
				*v = event.Value{Kind: event.Null}
			case v.Bytes != nil:
				v.Bytes[2]++
			default:
				v.Num += 1 << 37 // a day of a date
			}
		}
		got := [...]string{image("before", event.Update, before, after), image("after", event.Update, before, after)}
		if want := [...]string{image("before", event.Delete, before, nil), image("after", event.Create, nil, after)}; got != want {
			t.Fatalf("columns %b:\n got %s\nwant %s", changed, got, want)
		}
	}
}

// escaper is a reader that notes whether it may escape documents.
type escaper struct {
	sliceReader
	asked bool
}

func (e *escaper) EscapeJSON() { e.asked = true }

// TestAppend_Escaped: a reader may escape documents only where nothing else reads them, and the
// record is the same then.
func TestAppend_Escaped(t *testing.T) {
	table := one(schema.Column{Type: schema.TypeJSON, Nullable: true})
	f := func(what string, want bool, change func(*format.Config)) {
		t.Helper()
		config := plainConfig()
		change(&config)
		plan := planOf(t, config, table)
		var r escaper
		if _, err := plan.Append(new(format.Batch), &event.Rows{Table: table, Op: event.Create, Reader: &r}); err != nil || r.asked != want {
			t.Errorf("%s: asked %t, %v", what, r.asked, err)
		}
	}
	f("JSON", true, func(*format.Config) {})
	f("with schemas", true, func(c *format.Config) { c.ValueSchemas = true })
	f("in the key", false, func(c *format.Config) { c.KeyColumns = func(*schema.Table) []int { return []int{1} } })
	f("compared", false, func(c *format.Config) { c.SkipUnchanged = true })
	f("another printer", false, func(c *format.Config) { c.ValuePrinter = struct{ shape.Printer }{jsonprinter.Converter{}} })

	column := table.Columns[1]
	got := printed(t, plainConfig(), column, event.Create, event.Value{Kind: event.JSON, Num: event.Escaped, Bytes: []byte(`{\"ü\":\"\\n\"}`)})
	if want := printed(t, plainConfig(), column, event.Create, event.Value{Kind: event.JSON, Bytes: []byte(`{"ü":"\n"}`)}); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestAppend_SystemTime: each event has the time at which it was encoded, after short pauses and
// long ones.
func TestAppend_SystemTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		config, table := plainConfig(), benchTable()
		config.Clock = nil
		plan := planOf(t, config, table)
		var b format.Batch
		for i, pause := range []time.Duration{0, 1, 999 * time.Microsecond, time.Microsecond, time.Hour, 7} {
			virtual.Sleep(pause)
			if _, err := plan.Append(&b, &event.Rows{Table: table, Op: event.Create, Reader: &sliceReader{changes: []rowChange{{after: benchRow(1)}}}}); err != nil {
				t.Fatal(err)
			}
			now := time.Now()
			if got, want := string(b.Value(i)), fmt.Sprintf(`"ts_ms":%d,"ts_us":%d,"ts_ns":%d}`, now.UnixMilli(), now.UnixMicro(), now.UnixNano()); !strings.HasSuffix(got, want) {
				t.Errorf("after %s: want %s in %s", pause, want, got)
			}
		}
	})
}

// afterAsZero is a transform that changes how column 1 is read in the after image only.
type afterAsZero struct{}

func (afterAsZero) Apply(_ *transform.Context, r *transform.Record) (bool, error) {
	replace := func(n *shape.Node, i int, part *shape.Node) *shape.Node {
		return &shape.Node{Schema: n.Schema, Parts: slices.Replace(slices.Clone(n.Parts), i, i+1, part)}
	}
	after := r.Value.Parts[1]
	column := *after.Parts[1].Source.(*shape.Column)
	column.Reading = shape.ConstantReading{Value: shape.Integer(shape.Int32, 0)}
	r.Value = replace(r.Value, 1, replace(after, 1, &shape.Node{Schema: after.Parts[1].Schema, Source: &column}))
	return true, nil
}

func TestAppend_UnchangedColumnIsNotCopiedIfATransformReadsItDifferently(t *testing.T) {
	config := plainConfig()
	config.Transforms = transform.Chain{{Name: "zero", Transform: afterAsZero{}}}
	b, err := encode(t, config, benchTable(), event.Update, benchRow(1), benchRow(1))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"before":{"id":1,"customer_id":4711,`, `"after":{"id":1,"customer_id":0,`} {
		if !strings.Contains(string(b.Value(0)), want) {
			t.Errorf("want %s in %s", want, b.Value(0))
		}
	}
}
