package kafka

import (
	"context"
	"time"
)

// A broker takes the rest of a transaction into a topic that was deleted and made again
// meanwhile: Produce names topics, and a new log knows no sequence. Readers would see that
// rest without its beginning. So the ids of topics that were written for some time are
// compared before the commit. A small transaction is written at once, and asks nothing.

// remaking is less than Kafka needs to delete a topic, make it again and take a batch.
const remaking = 5 * time.Millisecond

// writing is since when a topic takes batches of a Kafka transaction.
type writing struct {
	in     *interval
	since  time.Time
	spread bool // the topic is in the interval's list
}

// wrote notes that t took a batch of the interval that is with Kafka.
func (g *group) wrote(t *topic, now time.Time) {
	switch w := &t.writing; {
	case w.in != g.gate:
		*w = writing{in: g.gate, since: now}
	case !w.spread && now.Sub(w.since) >= remaking:
		w.spread = true
		g.gate.spread = append(g.gate.spread, t.name)
	}
}

// sameTopics ends the sink unless the topics that took the batches of in, which are all
// acknowledged, are still those that it knows.
func (t *Transactional) sameTopics(in *interval) error {
	if len(in.spread) == 0 {
		return nil
	}
	return t.insist(t.k.ctx, "metadata", Coordinate, func(ctx context.Context) (bool, error) {
		return true, t.k.readTopics(ctx, in.spread)
	})
}
