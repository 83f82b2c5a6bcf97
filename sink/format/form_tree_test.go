package format_test

import (
	"strconv"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/transform"
)

// routeAll encodes one outbox row for each of n routes, checks each record's topic, and returns
// how many rows had to be compiled.
func routeAll(t *testing.T, plan format.Plan, n int, padding string) (compiled int) {
	t.Helper()
	b := format.Batch{BeforeCompile: func() { compiled++ }}
	for i := range n {
		b.Reset()
		table, row := outboxChange(strconv.Itoa(i))
		row[2].Bytes = []byte(padding)
		rows := &event.Rows{Table: table, Op: event.Create, Meta: benchMeta(), Reader: &sliceReader{changes: []rowChange{{after: row}}}}
		if _, err := plan.Append(&b, rows); err != nil {
			t.Fatal(err)
		}
		if got, want := b.Records[0].Topic.Name, "outbox.event."+strconv.Itoa(i); got != want {
			t.Fatalf("topic %s, want %s", got, want)
		}
	}
	return compiled
}

func TestFormCache_KeepsThousandsOfRoutes(t *testing.T) {
	table, _ := outboxChange("")
	plan := planOf(t, withChain(t, "EventRouter"), table)
	routeAll(t, plan, 5000, "")
	if n := routeAll(t, plan, 5000, ""); n != 0 {
		t.Errorf("%d of 5000 routes were compiled again", n)
	}
}

// Large entries fill the cache early. It then evicts single entries, at any depth of the tree.
func TestFormCache_EvictsSingleEntries(t *testing.T) {
	table, _ := outboxChange("")
	config := withChain(t, "ActivateTracingSpan tracing.span.context.field=payload", "EventRouter")
	config.Transforms = append(config.Transforms, transform.Step{Transform: askKey{}})
	plan := planOf(t, config, table)
	padding := strings.Repeat("x", 40<<10)
	routeAll(t, plan, 1100, padding)
	if n := routeAll(t, plan, 1100, padding); n < 100 || n > 550 {
		t.Errorf("%d of 1100 routes were compiled again, want at least 100 and at most half", n)
	}
}

// askKey makes the form depend on the record's key.
type askKey struct{}

func (askKey) Apply(c *transform.Context, r *transform.Record) (bool, error) {
	_, err := c.AskNode(r.Key)
	return true, err
}
