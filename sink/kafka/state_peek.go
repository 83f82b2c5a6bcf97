package kafka

import (
	"context"
	"errors"
	"fmt"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/retry"
	"cdcd/sink/target"
)

// Peek reads the last committed state of a connector without taking over. It
// changes nothing, and fences nobody. It tries until ctx ends, or an error that
// trying again cannot mend.
func Peek(ctx context.Context, c TxnConfig) (target.Peeked, error) {
	c, err := c.withDefaults()
	if err != nil {
		return target.Peeked{}, err
	}
	cl, err := newClient(c.Config)
	if err != nil {
		return target.Peeked{}, err
	}
	defer cl.close()
	var last error
	for n := 1; ; n++ {
		p, err := peek(ctx, cl, c)
		if err == nil {
			return p, nil
		}
		if last == nil || ctx.Err() == nil {
			last = err // what the end of ctx interrupts says less
		}
		if ctx.Err() != nil || Classify(Write, err) == Fatal {
			return p, fmt.Errorf("sink: read %s in Kafka at %s: %w", target.StateTopic(c.Connector), brokerList(c.Brokers), remedied(last, c.TransactionalID()))
		}
		_ = retry.Sleep(ctx, retryDelay(n))
	}
}

func peek(ctx context.Context, cl *client, c TxnConfig) (target.Peeked, error) {
	name := target.StateTopic(c.Connector)
	resp, err := cl.metadata(ctx, []string{name})
	if err != nil {
		return target.Peeked{}, err
	}
	m := &resp.Topics[0]
	switch err := codeError(m.ErrorCode); {
	case errors.Is(err, kafkago.UnknownTopicOrPartition):
		return target.Peeked{}, nil
	case err != nil:
		return target.Peeked{}, lacking(err, "Describe", name)
	}
	l := &stateLog{client: cl, topic: name, leader: leaderOf(m, 0)}
	if l.leader == anyBroker {
		return target.Peeked{}, kafkago.LeaderNotAvailable
	}
	p, err := l.peek(ctx)
	if p.Last != nil {
		p.Foreign = checkOrigin(*p.Last, c, clusterID(resp))
	}
	return p, err
}

func (l *stateLog) peek(ctx context.Context) (target.Peeked, error) {
	start, end, err := l.bounds(ctx)
	p := target.Peeked{Open: errors.Is(err, errUndecided)}
	if err != nil && !p.Open {
		return p, err
	}
	r, found, err := l.lastIn(ctx, start, end)
	if found {
		p.Last = &r
	}
	return p, err
}

// clusterID is that of the Kafka cluster, "" where brokers do not tell it.
func clusterID(resp *kmsg.MetadataResponse) string {
	if resp.ClusterID == nil {
		return ""
	}
	return *resp.ClusterID
}
