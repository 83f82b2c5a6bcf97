package routing_test

import (
	"fmt"
	"slices"
	"testing"

	"cdcd/connector/internal/routing"
	"cdcd/connector/internal/scope"
	"cdcd/schema"
)

func TestTopics(t *testing.T) {
	tracker := schema.New()
	var tables []*schema.Table
	for _, name := range []string{"a", "b"} {
		statement := "CREATE TABLE " + name + " (id CHAR(9) PRIMARY KEY, aggregatetype CHAR(9) NOT NULL, aggregateid CHAR(9) NOT NULL, payload TEXT)"
		if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: statement}); err != nil {
			t.Fatal(err)
		}
		tables = append(tables, tracker.Table(schema.ID{Database: "d", Name: name}))
	}
	merge := []string{"transforms", "r", "transforms.r.type", "org.apache.kafka.connect.transforms.RegexRouter", "transforms.r.regex", ".*", "transforms.r.replacement", "all"}
	unwrap := []string{"transforms", "r", "transforms.r.type", "io.debezium.transforms.ExtractNewRecordState"}
	outbox := []string{
		"transforms", "r", "transforms.r.type", "io.debezium.transforms.outbox.EventRouter", "transforms.r.predicate", "p",
		"predicates", "p", "predicates.p.type", "org.apache.kafka.connect.transforms.predicates.TopicNameMatches", "predicates.p.pattern", "shop.d.a",
	}
	for i, c := range []struct {
		props       []string
		topic, want string
		keepsTopic  bool // the result for table a
	}{
		{nil, "shop.d.a", "[d.a]", true},
		{nil, "old.d.a", "[]", true},
		{[]string{"table.include.list", "d.a"}, "shop.d.b", "[]", true},
		{unwrap, "shop.d.b", "[d.b]", true},
		{unwrap, "old.d.b", "[]", true},
		{slices.Concat(unwrap, []string{"transforms.r.route.by.field", "aggregatetype"}), "x", "[d.a d.b]", false},
		{merge, "all", "[d.a d.b]", false},
		{merge, "shop.d.a", "[]", false},
		{outbox, "outbox.event.order", "[d.a]", false},
		{outbox, "shop.d.b", "[d.b]", false},
	} {
		cfg := parseConfig(t, c.props...)
		topics, err := routing.NewTopics(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		got, keepsTopic := fmt.Sprint(topics.FindOutputs(scope.New(cfg), tables, []string{c.topic})), topics.KeepsTopic(tables[0])
		if got != c.want || keepsTopic != c.keepsTopic {
			t.Errorf("case %d: got %s and %t, want %s and %t", i, got, keepsTopic, c.want, c.keepsTopic)
		}
	}
}

func TestIsAuxiliary(t *testing.T) {
	cfg := parseConfig(t, "heartbeat.interval.ms", "1000", "provide.transaction.metadata", "true", "cdcd.dead.letter.topic", "letters",
		"notification.enabled.channels", "sink", "notification.sink.topic.name", "notifications")
	for _, topic := range []string{"shop", "shop.transaction", "__debezium-heartbeat.shop", "letters", "notifications", "shop.d.a"} {
		if got := routing.IsAuxiliary(cfg, topic); got != (topic != "shop.d.a") {
			t.Errorf("topic %s: %t", topic, got)
		}
	}
}

func TestTopics_FindKeyed(t *testing.T) {
	transform := func(class string) []string {
		return []string{"transforms", "r", "transforms.r.type", class}
	}
	const key, contract = "PRIMARY KEY", "{topic: public, table: d.a, key: [id], fields: [{name: id, type: string}]"
	for name, c := range map[string]struct {
		props      []string
		key, topic string
		want       int
	}{
		"plain":                 {nil, key, "shop.d.a", 1},
		"another topic":         {nil, key, "shop.d.b", 0},
		"keyless":               {nil, "", "shop.d.a", 0},
		"custom key":            {[]string{"message.key.columns", "d.a:id"}, "", "shop.d.a", 1},
		"unwrapped":             {transform("ExtractNewRecordState"), key, "shop.d.a", 1},
		"keyless and unwrapped": {transform("ExtractNewRecordState"), "", "shop.d.a", 0},
		"outbox":                {transform("EventRouter"), key, "outbox.event.order", 0},
		"entity":                {[]string{"cdcd.contracts", contract + "}"}, key, "public", 1},
		"stream":                {[]string{"cdcd.contracts", contract + ", kind: stream}"}, key, "public", 0},
	} {
		tracker, cfg := schema.New(), parseConfig(t, c.props...)
		statement := "CREATE TABLE a (id CHAR(9) " + c.key + ", aggregatetype CHAR(9) NOT NULL, aggregateid CHAR(9) NOT NULL, payload TEXT)"
		if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: statement}); err != nil {
			t.Fatal(err)
		}
		topics, err := routing.NewTopics(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		if got := topics.FindKeyed(scope.New(cfg), tracker.Tables(), []string{c.topic}); len(got) != c.want {
			t.Errorf("%s: got %v, want %d outputs", name, got, c.want)
		}
	}
}
