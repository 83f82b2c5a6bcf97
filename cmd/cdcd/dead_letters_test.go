package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/cluster"
	"cdcd/connector/property"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/offsets"
)

func TestDeadLetters_OnlyOwnAndCommitted(t *testing.T) {
	t.Parallel()
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	path, cfg := configured(t)
	ctx, node, broker := t.Context(), running(t, cfg), kafkatest.Fake(t)
	for name, topic := range map[string]string{"shop": "dead", "strict": ""} {
		config, err := json.Marshal(property.Map{
			"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "127.0.0.1", "database.server.id": "7", "database.user": "u",
			"database.password": "${env:LETTERS_UNSET}", "producer.override.bootstrap.servers": broker.Brokers()[0], "cdcd.dead.letter.topic": topic,
		})
		check(err, node.Apply(ctx, offsets.PutConnector{Connector: name, Config: config}))
	}
	says(t, "without a topic", does(t, path, "dead-letters shop"), "Found 0 dead letters.")

	broker.CreateTopic(t, "dead", 3, nil)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Brokers()...), kgo.TransactionalID("x"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	check(err)
	defer client.Close()
	produce := func(prefix string, id int, partition int32, end kgo.TransactionEndTry) string {
		letter := fmt.Appendf(nil, `{"name":%q,"db":"d","table":"t\u001b","op":"c","key":{"id":%d},"position":{"file":"b.1","pos":4},"cause":"size","reason":"too large"}`, prefix, id)
		check(client.BeginTransaction(), client.ProduceSync(ctx, &kgo.Record{Topic: "dead", Partition: partition, Value: letter}).FirstErr(), client.EndTransaction(ctx, end))
		return string(letter) + "\n"
	}
	produce("p", 1, 0, kgo.TryAbort)
	produce("other", 2, 0, kgo.TryCommit)
	want := produce("p", 3, 0, kgo.TryCommit) + produce("p", 4, 2, kgo.TryCommit)
	if got := does(t, path, "dead-letters shop --json"); got != want {
		t.Errorf("got %s\nwant %s", got, want)
	}
	says(t, "the list", does(t, path, "dead-letters shop"), `Z d.t?, op c, key {"id":3}, position b.1:4`+"\n  size: too large\n", "Found 2 dead letters.")
	for name, want := range map[string]string{"strict": "has no cdcd.dead.letter.topic", "shp": offsets.ErrUnknownConnector.Error()} {
		_, err := commands(t, path, "dead-letters "+name)
		says(t, name, fmt.Sprint(err), want)
	}
}

func TestStatus_CountsDeadLetters(t *testing.T) {
	s := nodeStatus{Cluster: cluster.View{Connectors: map[string]cluster.ConnectorView{"my shop": {DeadLetters: 1200}}}}
	says(t, "the status", strings.Join(s.renderLines(100), "\n"), "1,200 dead letters in total; see cdcd dead-letters 'my shop'")
}
