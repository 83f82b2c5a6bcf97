package kafkatest

import "testing"

// StartPrompt starts dedicated brokers that check for timed-out transactions every 100 ms
// instead of every ten seconds.
func StartPrompt(t testing.TB, transactionVersion, brokers int) *Cluster {
	t.Helper()
	return Start(t, Config{
		Own: true, TransactionVersion: transactionVersion, Brokers: brokers,
		Properties: map[string]string{"transaction.abort.timed.out.transaction.cleanup.interval.ms": "100"},
	})
}
