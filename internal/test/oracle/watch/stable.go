package watch

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// abortGrace is the time allowed after a transaction's timeout for the coordinator to notice
// it, abort the transaction and write the markers.
const abortGrace = 15 * time.Second

// maxSampleGap is the longest expected time between two samples of a partition. A longer gap
// suggests that the broker was down and could not abort transactions, so the watcher restarts
// the partition's stall timer.
const maxSampleGap = 3 * time.Second

// StableOffsetWatcher verifies that no open transaction holds back a partition's last stable
// offset for longer than the transaction timeout plus 15 s (invariant I9). It is safe for
// concurrent use.
type StableOffsetWatcher struct {
	limit      time.Duration
	mu         sync.Mutex // guards the fields below
	stalls     map[partition]stall
	worst      time.Duration
	violations []string
}

type partition struct {
	topic  string
	number int32
}

// stall records how long a last stable offset has stayed at one value below the end offset.
type stall struct {
	offset      int64
	began, last time.Time
	reported    bool
}

// NewStableOffsetWatcher returns a watcher for the given transaction timeout. It does not poll
// the brokers; the caller must call Observe.
func NewStableOffsetWatcher(timeout time.Duration) *StableOffsetWatcher {
	return &StableOffsetWatcher{limit: timeout + abortGrace, stalls: map[partition]stall{}}
}

// StartStableOffsetWatcher polls the topics four times a second until the test ends. The topics need not
// exist yet.
func StartStableOffsetWatcher(t testing.TB, brokers []string, timeout time.Duration, topics ...string) *StableOffsetWatcher {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.MetadataMinAge(100*time.Millisecond), kgo.RequestRetries(1))
	if err != nil {
		t.Fatal(err)
	}
	s := NewStableOffsetWatcher(timeout)
	runPeriodically(t, 250*time.Millisecond, func(ctx context.Context) { s.pollOffsets(ctx, kadm.NewClient(cl), topics) }, cl.Close)
	return s
}

// runPeriodically calls f at interval d until the test ends, and then calls end.
func runPeriodically(t testing.TB, d time.Duration, f func(context.Context), end func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var wg sync.WaitGroup
	wg.Go(func() {
		tick := time.NewTicker(d)
		defer tick.Stop()
		for ctx.Err() == nil {
			f(ctx)
			select {
			case <-tick.C:
			case <-ctx.Done():
			}
		}
	})
	t.Cleanup(func() {
		cancel()
		wg.Wait()
		end()
	})
}

// pollOffsets observes every partition that the brokers report. It reads the end offsets first,
// so that new records cannot look like an open transaction.
func (s *StableOffsetWatcher) pollOffsets(ctx context.Context, admin *kadm.Client, topics []string) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	ends, err := admin.ListEndOffsets(ctx, topics...)
	if err != nil {
		return
	}
	stable, err := admin.ListCommittedOffsets(ctx, topics...)
	if err != nil {
		return
	}
	now := time.Now()
	stable.Each(func(o kadm.ListedOffset) {
		if end, ok := ends.Lookup(o.Topic, o.Partition); ok && end.Err == nil && o.Err == nil {
			s.Observe(now, o.Topic, o.Partition, o.Offset, end.Offset)
		}
	})
}

// Observe records a partition's last stable offset and end offset.
func (s *StableOffsetWatcher) Observe(now time.Time, topic string, number int32, stable, end int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := partition{topic, number}
	at, known := s.stalls[p]
	if stable >= end || !known || at.offset != stable || now.Sub(at.last) > maxSampleGap {
		at = stall{offset: stable, began: now}
	}
	at.last = now
	stalledFor := now.Sub(at.began)
	s.worst = max(s.worst, stalledFor)
	if stalledFor > s.limit && !at.reported {
		s.violations = append(s.violations, fmt.Sprintf("I9: the last stable offset of %s-%d has stalled at %d, below %d, for %s", topic, number, stable, end, stalledFor))
		at.reported = true
	}
	s.stalls[p] = at
}

// Violations returns the violations found so far.
func (s *StableOffsetWatcher) Violations() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.violations)
}

// Worst returns the longest time for which an open transaction held back a last stable offset.
func (s *StableOffsetWatcher) Worst() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.worst
}
