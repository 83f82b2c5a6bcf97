package pulsar

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/backoff"
	"golang.org/x/sync/errgroup"

	"cdcd/internal/panics"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

const (
	maxConcurrentOpens = 8
	defaultMaxPending  = 4096 // per partition; the library allocates the queue in advance
	defaultBatchBytes  = 128 << 10
)

var errDisconnected = errors.New("the producer was disconnected")

// partition is a partition of a topic, or a whole unpartitioned topic.
type partition struct {
	name     string
	id       partitionID
	producer pulsar.Producer
	replay   *replay // nil if nothing remains to be skipped
	slots    int     // queued messages or chunks; limited so that SendAsync never blocks
}

func (s *sink) configureProducers() {
	o := s.Config.producerOptions()
	o.MaxReconnectToBroker = new(uint(0))
	o.PartitionsAutoDiscoveryInterval = math.MaxInt64
	o.MessageRouter = func(*pulsar.ProducerMessage, pulsar.TopicMetadata) int { return 0 }
	o.MaxPendingMessages = cmp.Or(o.MaxPendingMessages, defaultMaxPending)
	if s.Text {
		o.Schema = pulsar.NewStringSchema(nil)
	}
	s.limits = applySizeLimits(s.client.maxMessageSize, &o)
	s.options = o
}

// openTopics opens all partitions of the records' new topics. It confirms ownership after the
// producers exist: a later owner then cannot have written to them.
func (s *sink) openTopics(ctx context.Context, records []format.Record) error {
	var names []string
	for i := range records {
		if name := records[i].Topic.Name; s.topics[name] == nil && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	topics := make([][]*partition, len(names))
	if err := s.runConcurrently(ctx, len(names), func(_ context.Context, i int) (err error) {
		topics[i], err = s.listPartitions(names[i])
		return err
	}); err != nil {
		return err
	}
	all := slices.Concat(topics...)
	if err := s.runConcurrently(ctx, len(all), func(_ context.Context, i int) error { return s.openProducer(all[i]) }); err != nil {
		return err
	}
	if err := s.owner.Confirm(ctx); err != nil {
		return fmt.Errorf("%w: %w", target.ErrNotOwner, err)
	}
	if err := s.recoverPartitions(ctx, all); err != nil {
		return err
	}
	for i, name := range names {
		s.topics[name] = topics[i]
	}
	return nil
}

// runConcurrently calls f for 0 to n-1. The library's requests cannot be canceled, so calls may
// still be running after it returns an error.
func (s *sink) runConcurrently(ctx context.Context, n int, f func(context.Context, int) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var result error
	done := make(chan struct{})
	s.spawn(func() {
		if !s.inUse.TryRLock() {
			return
		}
		defer s.inUse.RUnlock()
		g, ctx := errgroup.WithContext(ctx)
		g.SetLimit(maxConcurrentOpens)
		for i := range n {
			g.Go(func() (err error) {
				defer panics.Recover(ctx, &err)
				if ctx.Err() != nil {
					return ctx.Err()
				}
				return f(ctx, i)
			})
		}
		result = g.Wait()
		close(done)
	})
	if err := s.await(ctx, done); err != nil {
		return err
	}
	return result
}

func (s *sink) listPartitions(topic string) ([]*partition, error) {
	topic, err := s.Config.topicName(topic)
	if err != nil {
		return nil, err
	}
	names, err := s.client.TopicPartitions(topic)
	partitions := make([]*partition, len(names))
	for i, name := range names {
		partitions[i] = &partition{name: name, id: hashPartition(name)}
	}
	return partitions, classify(topic, err)
}

func (s *sink) openProducer(p *partition) (err error) {
	o := s.options
	o.Topic = p.name
	// Without reconnects, the library reports a disconnect only by requesting a backoff policy.
	o.BackOffPolicyFunc = func() backoff.Policy {
		s.fail(classify(p.name, errDisconnected))
		return backoff.NewDefaultBackoff()
	}
	if p.producer, err = s.client.CreateProducer(o); err != nil {
		return classify(p.name, err)
	}
	s.producers.Store(p.producer, nil)
	return nil
}
