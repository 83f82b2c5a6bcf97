package pulsar

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"cdcd/internal/base/panics"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

const (
	maxConcurrentOpens = 8
	listingInterval    = time.Minute // between checks for added partitions, as in the Java client
)

type topic struct {
	partitions []*partition
	replaying  []*partition // the partitions that have a replay
	listedAt   time.Time
}

// needsListing reports whether t is nil, or should be checked for added partitions.
func (t *topic) needsListing(now time.Time) bool {
	return t == nil || now.Sub(t.listedAt) > listingInterval
}

func (t *topic) dropReplays(drop func(*replay) bool) {
	t.replaying = slices.DeleteFunc(t.replaying, func(p *partition) bool {
		if drop(p.replay) {
			p.replay = nil
		}
		return p.replay == nil
	})
}

// openTopics opens the new partitions of the records' topics.
func (s *sink) openTopics(ctx context.Context, records []format.Record, now time.Time) error {
	var names []string
	for i := range records {
		if name := records[i].Topic.Name; s.topics[name].needsListing(now) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	added := make([][]*partition, len(names))
	if err := s.runConcurrently(ctx, len(names), func(_ context.Context, i int) (err error) {
		added[i], err = s.listPartitions(names[i])
		return err
	}); err != nil {
		return err
	}
	keysMove := false
	for i, name := range names {
		if t := s.topics[name]; t != nil {
			added[i] = added[i][min(len(t.partitions), len(added[i])):]
			keysMove = keysMove || len(added[i]) > 0
		}
	}
	if err := s.openPartitions(ctx, slices.Concat(added...)); err != nil {
		return err
	}
	for i, name := range names {
		t := cmp.Or(s.topics[name], &topic{})
		t.partitions, t.listedAt = append(t.partitions, added[i]...), now
		t.replaying = append(t.replaying, added[i]...)
		t.dropReplays(func(r *replay) bool { return r == nil })
		s.topics[name] = t
	}
	if keysMove {
		return s.Flush(ctx) // a key's old partition receives its messages before the new one
	}
	return nil
}

// openPartitions confirms ownership after the producers exist: a later owner then cannot have
// written to them.
func (s *sink) openPartitions(ctx context.Context, all []*partition) error {
	if len(all) == 0 {
		return nil
	}
	if err := s.runConcurrently(ctx, len(all), func(_ context.Context, i int) error { return s.openProducer(all[i]) }); err != nil {
		return err
	}
	if err := s.owner.Confirm(ctx); err != nil {
		return fmt.Errorf("%w: %w", target.ErrNotOwner, err)
	}
	return s.recoverPartitions(ctx, all)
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
		partitions[i] = &partition{name: name, id: partitionID(hashName(name)), largeKeys: map[string]bool{}}
	}
	return partitions, classify(topic, err)
}
