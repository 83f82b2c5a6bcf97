package format_test

import (
	"strings"
	"testing"

	"cdcd/event"
)

func TestChain_InvalidTopic(t *testing.T) {
	f := func(route, spec, want string) {
		t.Helper()
		table, row := outboxChange(route)
		b, err := encodeChange(t, withChain(t, spec), table, event.Create, row)
		wantOutcome(t, b, err, want)
	}
	const byContent = "ContentBasedRouter language=jsr223.groovy topic.expression=value.after.aggregatetype"
	f("Order Item", "EventRouter", `error: encode d.t: transforms.EventRouter: invalid topic name for this row: a name must`)
	f("größe", "ExtractNewRecordState route.by.field=aggregatetype", `invalid topic name for this row: a name must`)
	f("a", "RegexRouter regex=.* replacement=a/b", `invalid topic name "a/b"`)
	f("a", "ByLogicalTableRouter topic.regex=.* topic.replacement=a:b", `invalid topic name "a:b"`)
	f("", byContent, `invalid topic name for this row: a name must`)
	f("..", byContent, `invalid topic name for this row: a name must`)
	f(strings.Repeat("a", 250), byContent, "invalid topic name")
	f(strings.Repeat("a", 249), byContent, "topic=aaa")

	// Only the final name must be valid.
	table, row := outboxChange("Order Item")
	b, err := encodeChange(t, withChain(t, "EventRouter", `RegexRouter regex=(.*)\s(.*) replacement=$1_$2`), table, event.Create, row)
	wantOutcome(t, b, err, "topic=outbox.event.Order_Item ")
}
