package format_test

import (
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/transform"
)

// step is a transform of a chain.
type step struct {
	class   string
	options map[string]string
}

// four is a chain that many people have: the row alone, on another topic, under other names.
func four() []step {
	return []step{
		{"io.debezium.transforms.ExtractNewRecordState", map[string]string{"add.fields": "op,table"}},
		{"org.apache.kafka.connect.transforms.RegexRouter", map[string]string{"regex": `(\w+)\.(\w+)\.(\w+)`, "replacement": "$3"}},
		{"org.apache.kafka.connect.transforms.ReplaceField$Value", map[string]string{"exclude": "score", "renames": "note:text"}},
		{"org.apache.kafka.connect.transforms.InsertField$Value", map[string]string{"static.field": "region", "static.value": "eu"}},
	}
}

func chain(t testing.TB, steps []step) transform.Chain {
	t.Helper()
	var chain transform.Chain
	for _, step := range steps {
		o := transform.NewOptions(step.options)
		made, err := transform.New(step.class, o)
		if err != nil || o.Errors() != nil {
			t.Fatal(err, o.Errors())
		}
		chain = append(chain, transform.Step{Name: step.class, Transform: made})
	}
	return chain
}

// TestAppend_TransformsDoNotAllocate: a chain that changes the shape of records costs a row
// no memory.
func TestAppend_TransformsDoNotAllocate(t *testing.T) {
	config := plainConfig()
	config.Transforms = chain(t, four())
	j, err := format.NewEncoder(config)
	if err != nil {
		t.Fatal(err)
	}
	table := benchTable()
	plan, err := j.Plan(table)
	if err != nil {
		t.Fatal(err)
	}
	var b format.Batch
	reader := &repeatReader{change: rowChange{before: benchRow(1), after: benchRow(1)}, n: 10}
	rows := &event.Rows{Table: table, Op: event.Update, Meta: benchMeta(), Reader: reader}
	if allocs := testing.AllocsPerRun(100, func() {
		b.Reset()
		reader.left = reader.n
		if _, err := plan.Append(&b, rows); err != nil {
			t.Fatal(err)
		}
	}); allocs > 0 {
		t.Errorf("%v allocations for ten rows", allocs)
	}
	if r := b.Records[0]; r.Topic.Name != "orders" || len(b.Records) != 10 {
		t.Errorf("%d records, the first on %s", len(b.Records), r.Topic.Name)
	}
}

func TestTransforms_WarningNamesTheTable(t *testing.T) {
	core, logs := observer.New(zap.WarnLevel)
	config := plainConfig()
	config.Transforms = chain(t, []step{{"io.debezium.transforms.outbox.EventRouter", nil}}).Logged(zap.New(core))
	if _, err := encode(t, config, benchTable(), event.Update, benchRow(1), benchRow(1)); err != nil {
		t.Fatal(err)
	}
	if logs.FilterField(zap.String("table", "shop.orders")).Len() != 1 {
		t.Errorf("got %v, want one warning with the table", logs.All())
	}
}
