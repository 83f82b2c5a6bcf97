package connector

import (
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
	"cdcd/sink/format"
)

// An invalid routed topic stops the connector at the change's position. It is not retried.
func TestRoutedTopic_InvalidNameIsFatal(t *testing.T) {
	j := encoderWith(t, "RegexRouter", map[string]string{"regex": ".*", "replacement": "Order Item"})
	check := func(err error, want string) {
		t.Helper()
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), `invalid topic name "Order Item"`) {
			t.Fatalf("got %v, want the topic and %s", err, want)
		}
		if retry := problem.IsRetryable(err); retry {
			t.Errorf("the error is retried: %v", err)
		}
	}
	rows := idEvent(event.Create, 1)
	rows.Meta = event.Meta{File: "binlog.7", Pos: 100}
	p := testConfig(&pipelinetest.Scripted{Items: inTransaction("g:1", rows)}, &pipelinetest.Transcript{}, j, 1<<20)
	check(runToEnd(t.Context(), p), "binlog binlog.7:100, GTID g:1, table d.t")

	changes := schemaChanges{printer: j.SchemaChangesNaming(nil)}
	ddl := &event.DDL{Meta: event.Meta{File: "binlog.7", Pos: 200}, Parts: []schema.Part{{Kind: schema.PartOther}}}
	check(changes.encoderFor(ddl)(new(format.Batch)), "binlog binlog.7:200, GTID none, schema change")
}
