package format_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/printer/avro"
)

// widePayload returns an object whose keys are unique to the seed.
func widePayload(keys, seed int) []byte {
	members := make([]string, keys)
	for i := range members {
		members[i] = fmt.Sprintf(`"k%d_%d":%d`, seed, i, seed)
	}
	return []byte("{" + strings.Join(members, ",") + "}")
}

const expandPayload = "EventRouter table.expand.json.payload=true"

// A later transform must not expand the payload again for each field.
func TestPayload_LaterTransformIsLinear(t *testing.T) {
	for _, second := range []string{"Flatten$Value", "ReplaceField$Value exclude=x", "Cast$Value spec=k0_1:string", "InsertField$Value static.field=x static.value=y"} {
		table, row := outboxChange("order")
		row[3].Bytes = widePayload(2000, 0)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		b, err := encodeChange(t, withChain(t, expandPayload, second), table, event.Create, row)
		runtime.ReadMemStats(&after)
		wantOutcome(t, b, err, `"k0_1999":0`)
		if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 64 {
			t.Errorf("%s: allocated %d MiB", second, allocated)
		}
	}
}

func TestPayload_CachedValueBelongsToOneRow(t *testing.T) {
	table, first := outboxChange("order")
	_, second := outboxChange("order")
	first[3].Bytes, second[3].Bytes = []byte(`{"a":1}`), []byte(`{"a":2}`)
	rows := &event.Rows{Table: table, Op: event.Create, Meta: benchMeta(), Reader: &sliceReader{changes: []rowChange{{first, first}, {second, second}}}}
	var b format.Batch
	if _, err := planOf(t, withChain(t, expandPayload, "Flatten$Value"), table).Append(&b, rows); err != nil {
		t.Fatal(err)
	}
	if got := string(b.Value(0)) + string(b.Value(1)); got != `{"a":1}{"a":2}` {
		t.Errorf("values %s", got)
	}
}

func TestFormCache_WideFormsAreBounded(t *testing.T) {
	table, row := outboxChange("order")
	plan := planOf(t, withChain(t, expandPayload), table)
	var b format.Batch
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	for seed := range 120 {
		b.Reset()
		row[3].Bytes = widePayload(5000, seed)
		if _, err := plan.Append(&b, &event.Rows{Table: table, Op: event.Create, Meta: benchMeta(), Reader: &sliceReader{changes: []rowChange{{row, row}}}}); err != nil {
			t.Fatal(err)
		}
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	if held := (int64(after.HeapAlloc) - int64(before.HeapAlloc)) >> 20; held > 80 {
		t.Errorf("the cache holds %d MiB", held)
	}
	runtime.KeepAlive(plan)
}

func TestPayload_ErrorOmitsKeys(t *testing.T) {
	table, row := outboxChange("order")
	row[3].Bytes = []byte(`{"alice@example.com":10}`)
	config := withChain(t, expandPayload)
	config.ValuePrinter = avro.Converter{Register: func(avro.Schema) ([]byte, error) { return nil, nil }}
	b, err := encodeChange(t, config, table, event.Create, row)
	wantOutcome(t, b, err, "an invalid or repeated field name")
}
