package e2e

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/oracle/golden"
)

// createSignalTopic creates the case's signal topic, if it has one, and points the case at it.
func createSignalTopic(t *testing.T, c *golden.Case, kafka *kafkatest.Cluster) {
	t.Helper()
	if topic := c.Config["signal.kafka.topic"]; topic != "" {
		kafka.CreateTopic(t, topic, 1, nil)
		c.Config["signal.kafka.bootstrap.servers"] = kafka.Bootstrap()
	}
}

// send puts signals into their topic when the first row has come.
func send(t *testing.T, d *daemon, kafka *kafkatest.Cluster, c *golden.Case, signals []golden.Record) {
	t.Helper()
	if len(signals) == 0 {
		return
	}
	d.Until(10*time.Second, "the first row came", func() bool {
		records, err := kafka.Read(t.Context(), c.Data()[0].Topic)
		return err == nil && len(records) > 0
	})
	writer, err := kgo.NewClient(kgo.SeedBrokers(kafka.Brokers()...))
	if err != nil {
		t.Fatal(err)
	}
	defer writer.Close()
	for _, s := range signals {
		if err := writer.ProduceSync(t.Context(), &kgo.Record{Topic: s.Topic, Key: []byte(*s.Key), Value: []byte(*s.Value)}).FirstErr(); err != nil {
			t.Fatal(err)
		}
	}
}
