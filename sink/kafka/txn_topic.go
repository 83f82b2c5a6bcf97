package kafka

import (
	"context"
	"time"
)

// If a topic is deleted and recreated during a transaction, the broker accepts the remaining
// batches, because Produce identifies topics by name and a new log has no sequence state.
// Consumers would see only the end of the transaction. The sink therefore checks the topic IDs
// before the commit. It skips a topic whose batches were all written in less time than
// recreating it would take, so small transactions need no extra request.

// minRecreateTime is a lower bound on the time that Kafka needs to delete a topic, recreate it
// and accept a batch.
const minRecreateTime = 5 * time.Millisecond

// writeSpan records when a transaction's first batch for a topic was acknowledged.
type writeSpan struct {
	in     *interval
	since  time.Time
	listed bool // the topic's ID will be checked before the commit
}

// recordWrite notes that a batch was written to t. If the transaction has been writing to t
// long enough for t to have been recreated, t's topic ID is checked before the commit.
func (g *txnBatcher) recordWrite(t *topic, now time.Time) {
	switch w := &t.span; {
	case w.in != g.active:
		*w = writeSpan{in: g.active, since: now}
	case !w.listed && now.Sub(w.since) >= minRecreateTime:
		w.listed = true
		g.active.topicsToVerify = append(g.active.topicsToVerify, t.name)
	}
}

// verifyTopicIDs stops the sink if a topic was deleted and recreated during the Kafka
// transaction. It must be called after all the transaction's batches are acknowledged.
func (t *Transactional) verifyTopicIDs(in *interval) error {
	if len(in.topicsToVerify) == 0 {
		return nil
	}
	return t.retryRequest(t.k.ctx, "metadata", Coordinate, func(ctx context.Context) (bool, error) {
		return true, t.k.refreshTopics(ctx, in.topicsToVerify)
	})
}
