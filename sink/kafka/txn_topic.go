package kafka

import (
	"context"
	"time"
)

// If a topic is deleted and recreated during a transaction, the broker accepts the remaining
// batches, because Produce identifies topics by name and a new log has no sequence state.
// Consumers would see only the end of the transaction. The sink therefore checks the topic IDs
// before the commit. It skips topics that were written too quickly to be affected, so small
// transactions need no extra request.

// minRecreateTime is a lower bound on the time that Kafka needs to delete a topic, recreate it
// and accept a batch.
const minRecreateTime = 5 * time.Millisecond

// writeSpan records when a topic acknowledged the first batch of a transaction.
type writeSpan struct {
	in     *interval
	since  time.Time
	listed bool // the topic is in in.topicsToVerify
}

// recordWrite records that a batch of the active interval was written to t.
func (g *txnBatcher) recordWrite(t *topic, now time.Time) {
	switch w := &t.span; {
	case w.in != g.active:
		*w = writeSpan{in: g.active, since: now}
	case !w.listed && now.Sub(w.since) >= minRecreateTime:
		w.listed = true
		g.active.topicsToVerify = append(g.active.topicsToVerify, t.name)
	}
}

// verifyTopicIDs stops the sink if a topic was recreated while the interval was written. All of
// the interval's batches must be acknowledged.
func (t *Transactional) verifyTopicIDs(in *interval) error {
	if len(in.topicsToVerify) == 0 {
		return nil
	}
	return t.retryRequest(t.k.ctx, "metadata", Coordinate, func(ctx context.Context) (bool, error) {
		return true, t.k.refreshTopics(ctx, in.topicsToVerify)
	})
}
