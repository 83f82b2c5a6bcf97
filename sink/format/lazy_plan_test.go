package format_test

import (
	"fmt"
	"runtime"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

func TestLazyPlan_WritesTheSameRecords(t *testing.T) {
	one, changed, moved := order(1, "new", 0), order(1, "paid", 0), order(2, "paid", 0)
	table := orderRows(t, rowChange{nil, one}).Table
	changes := map[event.Op][]rowChange{
		event.Create: {{nil, one}}, event.Read: {{nil, one}}, event.Delete: {{one, nil}}, event.Truncate: nil,
		event.Update: {{one, changed}, {changed, moved}, {changed, one}},
	}
	encode := func(p format.Plan, op event.Op) (text string) {
		b := limitSize(new(format.Batch))
		if _, err := p.Append(b, &event.Rows{Table: table, Op: op, Meta: benchMeta(), Reader: &sliceReader{changes: changes[op]}}); err != nil {
			t.Error(err)
		}
		for i, r := range b.Records {
			if r.Rejection != 0 {
				clear(b.Key(i)) // it is random
			}
			text += fmt.Sprintf("%s %s %s %q\n", r.Topic.Name, b.Key(i), b.Value(i), r.Headers)
		}
		return text
	}
	letters := plainConfig()
	letters.DeadLetterTopic, letters.ValueSchemas = "dead", true
	for _, config := range []format.Config{plainConfig(), letters, withChain(t, "ExtractNewRecordState")} {
		config.Tombstones, config.Clock = true, func() int64 { return 1 }
		full := planOf(t, config, table)
		for first := range changes {
			lazy, err := mustEncoder(t, config).LazyPlan(table, first)
			if err != nil {
				t.Fatal(err)
			}
			for op := range changes {
				if got, want := encode(lazy, op), encode(full, op); got != want {
					t.Errorf("%c after %c: got\n%swant\n%s", op, first, got, want)
				}
			}
		}
	}
}

func TestLazyPlan_Memory(t *testing.T) {
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	rows, enc := orderRows(t, rowChange{nil, order(1, "new", 0)}), mustEncoder(t, plainConfig())
	plans, before := make([]format.Plan, 500), heap()
	for i := range plans {
		plans[i], _ = enc.LazyPlan(rows.Table, event.Update)
	}
	if size := (heap() - before) / len(plans); size > 3000 {
		t.Errorf("a plan retains %d bytes", size)
	}
	b, reader := new(format.Batch), rows.Reader.(*sliceReader)
	unread := *reader
	if n := testing.AllocsPerRun(100, func() {
		*reader = unread
		b.Reset()
		if _, err := plans[0].Append(b, rows); err != nil {
			t.Error(err)
		}
	}); n > 0 {
		t.Errorf("a row of another operation needs %v allocations", n)
	}
}

func TestLazyPlan_TablesKeepTheirDefaults(t *testing.T) {
	config := plainConfig()
	config.Clock = func() int64 { return 1 }
	shared := mustEncoder(t, config)
	for _, column := range []string{"CHAR(1) DEFAULT 'a'", "CHAR(1) DEFAULT 'b'", "INT DEFAULT 1", "INT DEFAULT 2", "INT", "TEXT", "BLOB"} {
		table := applyDDL(t, schema.New(), "CREATE TABLE t (id INT PRIMARY KEY, v "+column+")")[0].Table
		lazy, err := shared.LazyPlan(table, event.Create)
		if err != nil {
			t.Fatal(err)
		}
		for _, kind := range []event.Kind{event.Null, event.Default, event.Absent} {
			encode := func(p format.Plan) string {
				b, reader := new(format.Batch), &sliceReader{changes: []rowChange{{nil, []event.Value{integer(1), {Kind: kind}}}}}
				if _, err := p.Append(b, &event.Rows{Table: table, Op: event.Create, Partial: true, Meta: benchMeta(), Reader: reader}); err != nil {
					t.Fatal(err)
				}
				return string(b.Value(0))
			}
			if got, want := encode(lazy), encode(planOf(t, config, table)); got != want {
				t.Errorf("%s with kind %v: got %s, want %s", column, kind, got, want)
			}
		}
	}
}
