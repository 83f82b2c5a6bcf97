package pulsartest

import (
	"cmp"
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

// Consume returns the messages that [Broker.Scan] visits.
func (b *Broker) Consume(t testing.TB, topic string) (all []pulsar.Message) {
	t.Helper()
	b.Scan(t, topic, func(m pulsar.Message) { all = append(all, m) })
	return all
}

// Scan visits the stored messages of tenant/namespace/name, partition by partition.
func (b *Broker) Scan(t testing.TB, topic string, visit func(pulsar.Message)) {
	t.Helper()
	client := b.Client(t)
	defer client.Close()
	partitions, err := client.TopicPartitions(topic)
	if err != nil {
		t.Fatal(err)
	}
	for _, partition := range partitions {
		if err := scanPartition(t.Context(), client, partition, visit); err != nil {
			t.Fatalf("read %s: %v", partition, err)
		}
	}
}

// scanPartition avoids Reader.HasNext, which hides errors and stays true after a chunked message.
func scanPartition(ctx context.Context, client pulsar.Client, name string, visit func(pulsar.Message)) error {
	reader, err := client.CreateReader(pulsar.ReaderOptions{Topic: name, StartMessageID: pulsar.EarliestMessageID()})
	if err != nil {
		return err
	}
	defer reader.Close()
	last, err := reader.GetLastMessageID()
	if err != nil || last.EntryID() < 0 {
		return err
	}
	for {
		limited, cancel := context.WithTimeout(ctx, time.Minute)
		m, err := reader.Next(limited)
		cancel()
		if err != nil {
			return err
		}
		visit(m)
		id := m.ID()
		order := cmp.Or(cmp.Compare(id.LedgerID(), last.LedgerID()), cmp.Compare(id.EntryID(), last.EntryID()))
		if order >= 0 && id.BatchIdx()+1 >= id.BatchSize() {
			return nil
		}
	}
}
