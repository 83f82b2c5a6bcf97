package pulsartest

import (
	"context"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/log"
)

// Client returns a new client, which the caller must close.
func (b *Broker) Client(t testing.TB) pulsar.Client {
	t.Helper()
	options := pulsar.ClientOptions{URL: b.ServiceURL, OperationTimeout: time.Minute, Logger: log.DefaultNopLogger()}
	if b.config.AdminToken != "" {
		options.Authentication = pulsar.NewAuthenticationToken(b.config.AdminToken)
	}
	client, err := pulsar.NewClient(options)
	if err != nil {
		t.Fatal(err)
	}
	return client
}

// Consume returns the stored messages of tenant/namespace/name, partition by partition.
func (b *Broker) Consume(t testing.TB, topic string) (all []pulsar.Message) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	client := b.Client(t)
	defer client.Close()
	partitions, err := client.TopicPartitions(topic)
	if err != nil {
		t.Fatal(err)
	}
	for _, partition := range partitions {
		reader, err := client.CreateReader(pulsar.ReaderOptions{Topic: partition, StartMessageID: pulsar.EarliestMessageID()})
		if err != nil {
			t.Fatalf("open %s: %v", partition, err)
		}
		for reader.HasNext() {
			m, err := reader.Next(ctx)
			if err != nil {
				t.Fatalf("read %s: %v", partition, err)
			}
			all = append(all, m)
		}
		reader.Close()
	}
	return all
}
