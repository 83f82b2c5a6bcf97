package watch

import (
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/kafkatest"
)

// ArrivalTracker continuously consumes committed records, and tracks which rows arrived and when. A row is
// identified by its id column and should appear once in each topic. Its methods may be called
// concurrently.
type ArrivalTracker struct {
	topics    int
	mu        sync.Mutex // guards the fields below
	counts    map[int]map[string]int
	arrivedAt map[int]time.Time // when each row had arrived in all topics
	err       error
}

// StartArrivalTracker consumes the topics until the test ends. They must already exist.
func StartArrivalTracker(t testing.TB, kafka *kafkatest.Cluster, topics ...string) *ArrivalTracker {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(kafka.Brokers()...), kgo.ConsumeTopics(topics...),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(50*time.Millisecond),
		kgo.MetadataMinAge(100*time.Millisecond), kgo.RetryBackoffFn(func(int) time.Duration { return 50 * time.Millisecond }))
	if err != nil {
		t.Fatal(err)
	}
	p := &ArrivalTracker{topics: len(topics), counts: map[int]map[string]int{}, arrivedAt: map[int]time.Time{}}
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	var reading sync.WaitGroup
	reading.Go(func() { p.read(ctx, cl) })
	t.Cleanup(func() {
		cancel()
		reading.Wait()
		cl.Close()
	})
	return p
}

func (p *ArrivalTracker) read(ctx context.Context, cl *kgo.Client) {
	for ctx.Err() == nil {
		cl.PollFetches(ctx).EachRecord(p.handleRecord)
	}
}

func (p *ArrivalTracker) handleRecord(r *kgo.Record) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var e struct{ After struct{ ID int } }
	if err := json.Unmarshal(r.Value, &e); err != nil || e.After.ID == 0 {
		p.err = fmt.Errorf("record %d of %s: no row in %.100s: %w", r.Offset, r.Topic, r.Value, err)
		return
	}
	id := e.After.ID
	if p.counts[id] == nil {
		p.counts[id] = map[string]int{}
	}
	p.counts[id][r.Topic]++
	if len(p.counts[id]) == p.topics && p.arrivedAt[id].IsZero() {
		p.arrivedAt[id] = time.Now()
	}
}

// Arrived returns the time by which a row had arrived in all topics.
func (p *ArrivalTracker) Arrived(id int) (at time.Time, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	at, ok = p.arrivedAt[id]
	return at, ok
}

// Records returns the number of records received.
func (p *ArrivalTracker) Records() (n int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, topics := range p.counts {
		for _, times := range topics {
			n += times
		}
	}
	return n
}

// Complete reports whether the rows with IDs in [1, last] have arrived in all topics.
func (p *ArrivalTracker) Complete(last int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.arrivedAt) >= last
}

// Beyond reports whether a row with an ID greater than the given one has arrived.
func (p *ArrivalTracker) Beyond(last int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id := range p.counts {
		if id > last {
			return true
		}
	}
	return false
}

// Twice returns the rows that arrived more than once in a topic.
func (p *ArrivalTracker) Twice() (ids []int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for id, topics := range p.counts {
		for _, n := range topics {
			if n > 1 {
				ids = append(ids, id)
				break
			}
		}
	}
	return ids
}

// Check fails the test unless exactly the rows with IDs in [1, last] have arrived in all
// topics.
func (p *ArrivalTracker) Check(t testing.TB, last int) {
	t.Helper()
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.err != nil {
		t.Error(p.err)
	}
	for id := 1; id <= last; id++ {
		if p.arrivedAt[id].IsZero() {
			t.Errorf("row %d did not arrive in every topic: %v", id, p.counts[id])
		}
	}
	if len(p.counts) > last {
		t.Errorf("%d rows arrived, but %d were committed", len(p.counts), last)
	}
}
