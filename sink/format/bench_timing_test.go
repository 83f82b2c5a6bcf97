package format_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

// benchTable has ten columns of the usual types.
func benchTable() *schema.Table {
	column := func(name string, t schema.Type, length, scale int, nullable bool) schema.Column {
		return schema.Column{Name: name, Type: t, Length: length, Scale: scale, Nullable: nullable}
	}
	return &schema.Table{
		ID: schema.ID{Database: "shop", Name: "orders"}, Key: []int{0}, PrimaryKey: true,
		Columns: []schema.Column{
			column("id", schema.TypeBigInt, -1, -1, false),
			column("customer_id", schema.TypeInt, -1, -1, false),
			column("email", schema.TypeVarchar, 255, -1, true),
			column("amount", schema.TypeDecimal, 10, 2, true),
			column("score", schema.TypeDouble, -1, -1, true),
			column("note", schema.TypeText, -1, -1, true),
			column("payload", schema.TypeJSON, -1, -1, true),
			column("born", schema.TypeDate, -1, -1, true),
			column("created", schema.TypeDatetime, -1, 6, true),
			column("updated", schema.TypeTimestamp, -1, -1, false),
		},
	}
}

func benchRow(id int64) []event.Value {
	text := func(k event.Kind, s string) event.Value { return event.Value{Kind: k, Bytes: []byte(s)} }
	return []event.Value{
		{Kind: event.Int, Num: uint64(id)},
		{Kind: event.Int, Num: 4711},
		text(event.String, "somebody.with.a.long.name@example.com"),
		{Kind: event.Decimal, Num: 1234599},
		{Kind: event.Float64, Num: 0x4059000000000001},
		text(event.String, strings.Repeat("Lorem ipsum dolor sit amet, ", 4)),
		text(event.JSON, `{"cart":[{"sku":"A-1","n":2,"price":9.99},{"sku":"B-2","n":1,"price":100.5}],"coupon":null,"gift":false,"to":{"city":"Zürich","zip":"8001"}}`),
		{Kind: event.Date, Num: event.Civil{Year: 1984, Month: 2, Day: 29}.Pack()},
		{Kind: event.Datetime, Num: event.Civil{Year: 2026, Month: 8, Day: 22, Hour: 10, Minute: 15, Second: 30, Us: 123456}.Pack()},
		{Kind: event.Timestamp, Num: 1787393730000000},
	}
}

// repeatReader gives the same row change n times; it fills the slices once, so
// that a benchmark measures the encoder.
type repeatReader struct {
	change  rowChange
	n, left int
}

// Next implements [event.RowReader].
func (r *repeatReader) Next(before, after []event.Value) (bool, error) {
	if r.left == 0 {
		return false, nil
	}
	if r.left == r.n {
		copy(before, r.change.before)
		copy(after, r.change.after)
	}
	r.left--
	return true, nil
}

func benchMeta() event.Meta {
	return event.Meta{
		Txn:      &event.Txn{GTID: "3e11fa47-71ca-11e1-9e33-c80aa9429562:2345678", CommitMicros: 1787393730461244, Thread: 4711, HasThread: true},
		ServerID: 223344, File: "mysql-bin.000003", Pos: 484123,
	}
}

// BenchmarkAppend encodes events of a hundred row changes, and of one.
func BenchmarkAppend(b *testing.B) {
	router := step{"org.apache.kafka.connect.transforms.RegexRouter", map[string]string{"regex": `.*`, "replacement": "all"}}
	filter := step{"io.debezium.transforms.Filter", map[string]string{"language": "jsr223.groovy", "condition": "value.op == 'd' || value.after.id > 0"}}
	for _, c := range []struct {
		name   string
		change func(*format.Config)
	}{
		{"plain", func(*format.Config) {}},
		{"schemas", func(c *format.Config) { c.KeySchemas, c.ValueSchemas = true, true }},
		{"tags", func(c *format.Config) { c.Tags = []string{"user", "trace"} }},
		{"metadata", func(c *format.Config) { c.Counted = true }},
		{"letters", func(c *format.Config) { c.DeadLetterTopic = "dead" }},
		{"router", func(c *format.Config) { c.Transforms = chain(b, []step{router}) }},
		{"filter", func(c *format.Config) { c.Transforms = chain(b, []step{router, filter}) }},
		{"four", func(c *format.Config) { c.Transforms = chain(b, four()) }},
	} {
		config := format.Config{TopicPrefix: "shop", Connector: "mysql", Version: "3.6.1.Final", Tombstones: true, ContextHeaders: true, TaskID: "0", RunID: "r", TimeAdjuster: true}
		c.change(&config)
		for _, op := range []event.Op{event.Create, event.Update, event.Delete} {
			for _, rows := range []int{100, 1} {
				b.Run(fmt.Sprintf("config=%s/op=%c/rows=%d", c.name, op, rows), func(b *testing.B) { benchmarkAppend(b, config, op, rows) })
			}
		}
	}
}

func benchmarkAppend(b *testing.B, config format.Config, op event.Op, n int) {
	b.Helper()
	table := benchTable()
	plan := planOf(b, config, table)
	reader := &repeatReader{change: rowChange{before: benchRow(1004), after: benchRow(1004)}, n: n}
	reader.change.after[3].Num++ // an update changes two columns
	reader.change.after[9].Num++
	rows := &event.Rows{Table: table, Op: op, Meta: benchMeta(), Reader: reader}
	rows.Meta.Tags = &event.Tags{"alice", "4bf92f3577b34da6"}
	var batch, counted format.Batch
	counts := format.NewCounts(rows.Meta.Txn.GTID, nil)
	encode := func() {
		batch.Reset()
		reader.left = n
		rows.Meta.Pos += 300
		rows.Meta.Txn.CommitMicros += 50
		_, err := plan.Append(&batch, rows)
		if config.Counted && err == nil {
			counted.Reset()
			err = counted.Take(&batch, 0, len(batch.Records), table.ID, counts)
		}
		if err != nil {
			b.Fatal(err)
		}
	}
	encode() // compiles the forms and grows the batch
	b.ReportAllocs()
	for b.Loop() {
		encode()
	}
}

// BenchmarkPlan compiles a table, and reports the memory that its plan retains.
func BenchmarkPlan(b *testing.B) {
	config := plainConfig()
	config.KeySchemas, config.ValueSchemas, config.ContextHeaders = true, true, true
	j, err := format.NewEncoder(config)
	if err != nil {
		b.Fatal(err)
	}
	heap := func() float64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return float64(m.HeapAlloc)
	}
	table, plans, before := benchTable(), []format.Plan{}, heap()
	for b.Loop() {
		plan, err := j.Plan(table)
		if err != nil {
			b.Fatal(err)
		}
		plans = append(plans, plan)
	}
	b.ReportMetric((heap()-before)/float64(len(plans)), "retained-B")
	runtime.KeepAlive(plans)
}

func (r *repeatReader) Again() event.RowReader { again := *r; return &again }
