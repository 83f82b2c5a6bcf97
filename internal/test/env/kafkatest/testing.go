package kafkatest

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/wait"
)

// Start returns an empty cluster for the duration of the test. It borrows the broker from the
// run's [Pool] if the configuration allows that. It skips the test if no cluster is available.
func Start(t testing.TB, config Config) *Cluster {
	t.Helper()
	if socket := os.Getenv(poolEnv); socket != "" && config.canBorrow() && os.Getenv(externalEnv) == "" {
		return borrow(t, socket, config.withDefaults().TransactionVersion)
	}
	c, err := Open(t.Context(), config, fetch.Announce)
	fetch.Require(t, err)
	closeAfter(t, c)
	return c
}

func closeAfter(t testing.TB, c *Cluster) {
	t.Helper()
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Errorf("close Kafka: %v", err)
		}
	})
}

// CreateTopic is like Create, but fails the test on an error.
func (c *Cluster) CreateTopic(t testing.TB, topic string, partitions int, configs map[string]string) {
	t.Helper()
	if err := c.Create(t.Context(), topic, partitions, configs); err != nil {
		t.Fatal(err)
	}
}

// Consume is like Read, but fails the test on an error or after one minute.
func (c *Cluster) Consume(t testing.TB, topics ...string) []Record {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	records, err := c.Read(ctx, topics...)
	if err != nil {
		t.Fatal(err)
	}
	return records
}

// Settle waits until no Kafka transaction is open or still writing its markers. Seeing a
// transaction's records in one partition does not mean that it has completed in the others.
func (c *Cluster) Settle(t testing.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := wait.Retry(ctx, func() error {
		a, err := c.sharedAdmin()
		if err != nil {
			return err
		}
		open, err := listOpenTransactions(ctx, a)
		if err == nil && len(open) > 0 {
			err = fmt.Errorf("open transactions: %d", len(open))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
}

// DeleteTopics is like Delete, but fails the test on an error.
func (c *Cluster) DeleteTopics(t testing.TB, topics ...string) {
	t.Helper()
	if err := c.Delete(t.Context(), topics...); err != nil {
		t.Fatal(err)
	}
}
