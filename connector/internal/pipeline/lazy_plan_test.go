package pipeline

import (
	"fmt"
	"strings"
	"sync"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
)

// Workers may extend a plan at the same time.
func TestLazyPlan_ConcurrentWorkers(t *testing.T) {
	table := &schema.Table{ID: schema.ID{Database: "d", Name: "t"}, Columns: []schema.Column{{Name: "c", Type: schema.TypeInt, Nullable: true}}}
	encoder, err := format.NewEncoder(format.Config{TopicPrefix: "p", Connector: "mysql", Version: "v"})
	if err != nil {
		t.Fatal(err)
	}
	plan, err := encoder.LazyPlan(table, event.Update)
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	for _, op := range []event.Op{event.Create, event.Read, event.Create, event.Read} {
		wg.Go(func() {
			var b format.Batch
			rows := &event.Rows{Table: table, Op: op, Reader: new(nullRows(1)), Meta: event.Meta{Txn: &event.Txn{GTID: "g:1"}}}
			if _, err := plan.Append(&b, rows); err != nil {
				t.Error(err)
			} else if got, want := string(b.Value(0)), fmt.Sprintf(`"op":"%c"`, op); !strings.Contains(got, want) {
				t.Errorf("got %s, want %s", got, want)
			}
		})
	}
	wg.Wait()
}
