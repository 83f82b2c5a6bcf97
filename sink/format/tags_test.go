package format_test

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/printer/avro"
	"cdcd/sink/printer/json"
	"cdcd/sink/transform"
)

func tagged() format.Config {
	c := plainConfig()
	c.Tags = []string{"traceparent", "requestId"}
	return c
}

// changesOf are events of four statements, and a copied row: two rows, a new key, a delete
// and an update without tags.
func changesOf(table *schema.Table) (list []*event.Rows) {
	row := func(id uint64) []event.Value {
		return []event.Value{{Kind: event.Int, Num: id}, {Kind: event.Int, Num: 7}}
	}
	add := func(op event.Op, tags *event.Tags, changes ...rowChange) {
		m := benchMeta()
		m.Tags = tags
		list = append(list, &event.Rows{Table: table, Op: op, Meta: m, Reader: &sliceReader{changes: changes}})
	}
	add(event.Create, &event.Tags{"00-a", "1"}, rowChange{after: row(1)}, rowChange{after: row(2)})
	add(event.Update, &event.Tags{"", "2"}, rowChange{row(1), row(3)})
	add(event.Delete, &event.Tags{"00-c", ""}, rowChange{before: row(2)})
	add(event.Update, nil, rowChange{row(3), row(3)})
	add(event.Read, nil, rowChange{after: row(4)})
	return list
}

// headersOf encodes all of them into one batch and returns the headers of each record, but
// those that name keys.
func headersOf(t *testing.T, config format.Config) string {
	t.Helper()
	table := one(schema.Column{Type: schema.TypeInt})
	plan := planOf(t, config, table)
	var b format.Batch
	for i, rows := range changesOf(table) {
		from := len(b.Records)
		if _, err := plan.Append(&b, rows); err != nil {
			t.Fatal(err)
		}
		b.Identify(from, len(b.Records), format.Identity{GTID: fmt.Sprint(i)})
	}
	var all []string
	for i := range b.Records {
		line := ""
		for _, h := range decodeHeaders(b.Records[i].Headers) {
			switch {
			case h.Name == "cdcd.gtid":
				line += *h.Value + ":"
			case h.Name == "cdcd.seq", strings.HasPrefix(h.Name, "__debezium."):
			default:
				line += " " + h.Name + "=" + *h.Value
			}
		}
		all = append(all, line)
	}
	return strings.Join(all, "\n")
}

const eachItsOwn = `0: traceparent=00-a requestId=1
0: traceparent=00-a requestId=1
1: requestId=2
1: requestId=2
1: requestId=2
2: traceparent=00-c
2: traceparent=00-c
3:
4:`

// TestTags: the records of a row have the tags of its statement, also both of a new key and
// a tombstone, in every format and after every transform.
func TestTags(t *testing.T) {
	f := func(what, want string, change func(*format.Config)) {
		t.Helper()
		config := tagged()
		change(&config)
		if got := headersOf(t, config); got != want {
			t.Errorf("%s: got\n%s\nwant\n%s", what, got, want)
		}
	}
	f("JSON", eachItsOwn, func(*format.Config) {})
	f("off", "0:\n0:\n1:\n1:\n1:\n2:\n2:\n3:\n4:", func(c *format.Config) { c.Tags = nil })
	f("other headers", eachItsOwn, func(c *format.Config) { c.ContextHeaders = true })
	f("Avro", eachItsOwn, func(c *format.Config) { c.KeyPrinter, c.ValuePrinter = avro.Converter{}, avro.Converter{} })
	quoted := strings.NewReplacer("=1", `="1"`, "=2", `="2"`, "=00-a", `="00-a"`, "=00-c", `="00-c"`).Replace(eachItsOwn)
	f("headers in JSON", quoted, func(c *format.Config) { c.HeaderPrinter = json.Converter{} })

	router := step{"org.apache.kafka.connect.transforms.RegexRouter", map[string]string{"regex": `.*`, "replacement": "all"}}
	behind := func(steps ...step) func(*format.Config) {
		return func(c *format.Config) { c.Transforms = chain(t, steps) }
	}
	f("router", eachItsOwn, behind(router))
	f("router, headers in JSON", quoted, func(c *format.Config) { behind(router)(c); c.HeaderPrinter = json.Converter{} })
	f("router, Avro", eachItsOwn, func(c *format.Config) { behind(router)(c); c.ValuePrinter = avro.Converter{} })
	f("the row alone", strings.NewReplacer("1: requestId=2\n1: requestId=2\n1", "1: requestId=2\n1", "2: traceparent=00-c\n2", "2").Replace(eachItsOwn), behind(step{"io.debezium.transforms.ExtractNewRecordState", map[string]string{"delete.tombstone.handling.mode": "tombstone"}}))
	f("without one", strings.ReplaceAll(strings.ReplaceAll(eachItsOwn, " traceparent=00-a", ""), " traceparent=00-c", ""),
		behind(step{"org.apache.kafka.connect.transforms.DropHeaders", map[string]string{"headers": "traceparent"}}))
	f("only where there is one", "0: traceparent=00-a requestId=1\n0: traceparent=00-a requestId=1\n1: requestId=2\n1: requestId=2\n1: requestId=2", func(c *format.Config) {
		o := transform.NewOptions(map[string]string{"name": "requestId"})
		has, err := transform.NewPredicate("HasHeaderKey", o)
		if err != nil {
			t.Fatal(err)
		}
		c.Transforms = chain(t, []step{{"org.apache.kafka.connect.transforms.Filter", nil}})
		c.Transforms[0].Predicate, c.Transforms[0].Negate = has, true
	})
}

// TestTags_IntoTheValue: a transform may move a tag into the value.
func TestTags_IntoTheValue(t *testing.T) {
	config := tagged()
	config.Transforms = chain(t, []step{{"io.debezium.transforms.HeaderToValue", map[string]string{"fields": "request", "headers": "requestId", "operation": "move"}}})
	table := one(schema.Column{Type: schema.TypeInt})
	plan := planOf(t, config, table)
	var b format.Batch
	for _, rows := range changesOf(table)[:3] {
		if _, err := plan.Append(&b, rows); err != nil {
			t.Fatal(err)
		}
	}
	for i, want := range []string{`,"request":"1"}`, `,"request":"1"}`, `,"request":"2"}`, "", `,"request":"2"}`} {
		if got := string(b.Value(i)); !strings.HasSuffix(got, want) {
			t.Errorf("record %d: %s, want it to end with %s", i, got, want)
		}
	}
	if got := string(b.Value(5)); strings.Contains(got, "request") {
		t.Errorf("a statement without it: %s", got)
	}
}

// TestTags_DoNotAllocate: neither where they are on, nor after a transform.
func TestTags_DoNotAllocate(t *testing.T) {
	for _, steps := range [][]step{nil, four()} {
		config := tagged()
		config.Transforms = chain(t, steps)
		table := benchTable()
		plan := planOf(t, config, table)
		var b format.Batch
		reader := &repeatReader{change: rowChange{before: benchRow(1), after: benchRow(1)}, n: 10}
		rows := &event.Rows{Table: table, Op: event.Update, Meta: benchMeta(), Reader: reader}
		rows.Meta.Tags = &event.Tags{"00-a", "1"}
		if allocs := testing.AllocsPerRun(100, func() {
			b.Reset()
			reader.left = reader.n
			if _, err := plan.Append(&b, rows); err != nil {
				t.Fatal(err)
			}
		}); allocs > 0 {
			t.Errorf("%d transforms: %v allocations for ten rows", len(steps), allocs)
		}
	}
}
