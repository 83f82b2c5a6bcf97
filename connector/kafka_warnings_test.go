package connector

import (
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/schema"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

// TestAdviseKafka: a connector logs what cdcd check --connect finds of its topics, once.
func TestAdviseKafka(t *testing.T) {
	t.Parallel()
	broker := kafkatest.Fake(t)
	broker.CreateTopic(t, "p.shop.orders", 1, map[string]string{"cleanup.policy": "compact"})
	tracker := schema.New()
	if _, err := tracker.Apply(schema.DDL{Database: "shop", Statement: "CREATE TABLE shop.orders (id INT PRIMARY KEY)"}); err != nil {
		t.Fatal(err)
	}
	for _, delivery := range []string{"required", "disabled"} {
		cfg := parsed(t, "topic.prefix", "p", "tombstones.on.delete", "false", "exactly.once.support", delivery)
		log, said := observer.New(zap.WarnLevel)
		c := testSession(cfg, Deps{Logger: zap.New(log)})
		out, err := cfg.KafkaTarget(kafka.Config{Brokers: broker.Brokers()}, "c", nil).Open(t.Context(), target.Hooks{Health: func(error) {}})
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			c.advisor.CheckTarget(t.Context(), out, tracker.Tables(), 0)
		}
		if err := out.Close(); err != nil {
			t.Error(err)
		}
		all := said.All()
		const want = "topic p.shop.orders has cleanup.policy=compact and tombstones.on.delete is off: compaction will never remove deleted rows"
		if len(all) != 1 || all[0].Message != want || all[0].ContextMap()["fix"] != "tombstones.on.delete=true" {
			t.Errorf("%s: it says %v", delivery, all)
		}
	}
}
