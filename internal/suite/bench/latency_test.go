package bench

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"
)

// The load of the latency benchmark: transactions of one row, which are due at fixed
// times. The first ones of a run do not count.
const (
	beatsPerSecond = 500
	beats          = 5 * beatsPerSecond
	beatsToWarm    = beatsPerSecond
	generators     = 16 // connections that share them, so that one that waits does not hold up the next
)

// latency measures how old a change is when a reader of committed records has it. Age
// counts from when the transaction was due, whatever became of the ones before: a stall
// counts for all that were due in it.
func (c *contest) latency(t *testing.T) benchmark {
	t.Helper()
	c.exec(t, "CREATE TABLE beats (id BIGINT NOT NULL PRIMARY KEY, due BIGINT NOT NULL, note VARCHAR(120) NOT NULL)")
	next := 0
	return benchmark{name: "Latency", run: func(e entrant, round int) measures {
		j := job{name: fmt.Sprintf("latency-%s-%d", e.by, round), table: "beats"}
		p := &pulse{first: next, beats: make([]beat, 1+scaled(beats))}
		next += len(p.beats)
		c.topic(t, j.topic())
		run := e.prepare(t, c.rig, j)
		run.start()
		var before time.Duration
		if err := p.measure(t.Context(), c.rig, j.topic(), func() { before = run.used() }); err != nil {
			t.Fatal(err)
		}
		used := run.used() - before
		run.stop()
		c.kafka.DeleteTopics(t, j.topic())
		p50, p99 := p.ages()
		return measures{"ns/op": float64(p50), "p99-ns": float64(p99), "cpu-s": seconds(used)}
	}}
}

// beat is one transaction. Each time is written by one goroutine.
type beat struct{ due, seen time.Time }

// pulse is the beats of a run, whose rows are numbered from first on. The first beat
// shows that the contestant is at work.
type pulse struct {
	first int
	beats []beat
}

// measure makes the transactions and reads what comes of them. It calls atWork when the
// first one has come.
func (p *pulse) measure(ctx context.Context, r *rig, topic string, atWork func()) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	reader, err := kgo.NewClient(kgo.SeedBrokers(r.kafka.Brokers()...), kgo.ConsumeTopics(topic),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(20*time.Millisecond), kgo.FetchMinBytes(1),
		kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		return err
	}
	defer reader.Close()
	if err := errors.Join(p.insert(ctx, r, time.Now(), 0, len(p.beats)), p.read(ctx, reader, 1)); err != nil {
		return err
	}
	atWork()
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return p.read(ctx, reader, len(p.beats)-1) })
	began := time.Now().Add(100 * time.Millisecond)
	for i := range generators {
		g.Go(func() error { return p.insert(ctx, r, began, 1+i, generators) })
	}
	return g.Wait()
}

// insert sends every so many-th beat when it is due, or as soon as the one before of this
// connection is over.
func (p *pulse) insert(ctx context.Context, r *rig, began time.Time, from, each int) error {
	conn, err := r.db.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	statement, err := conn.PrepareContext(ctx, "INSERT INTO "+database+".beats VALUES (?, ?, 'a change that somebody is waiting for')")
	if err != nil {
		return err
	}
	defer statement.Close()
	for i := from; i < len(p.beats); i += each {
		one := &p.beats[i]
		one.due = began.Add(time.Duration(i) * time.Second / beatsPerSecond)
		select {
		case <-time.After(time.Until(one.due)):
		case <-ctx.Done():
			return ctx.Err()
		}
		if _, err := statement.ExecContext(ctx, p.first+i, one.due.UnixNano()); err != nil {
			return err
		}
	}
	return nil
}

// read notes when so many beats are visible, and complains when one comes twice.
func (p *pulse) read(ctx context.Context, reader *kgo.Client, left int) error {
	for left > 0 {
		fetches := reader.PollFetches(ctx)
		now := time.Now()
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("%d of %d transactions not seen: %w", left, len(p.beats), err)
		}
		for _, record := range fetches.Records() {
			var change struct{ After struct{ ID int } }
			if err := json.Unmarshal(record.Value, &change); err != nil {
				return err
			}
			i := change.After.ID - p.first
			if i < 0 || i >= len(p.beats) || !p.beats[i].seen.IsZero() {
				return fmt.Errorf("row %d came twice, or is of another run", change.After.ID)
			}
			p.beats[i].seen = now
			left--
		}
	}
	return nil
}

// ages are that of the beat in the middle, and of the slowest one in a hundred.
func (p *pulse) ages() (p50, p99 time.Duration) {
	var all []time.Duration
	for _, one := range p.beats[1+scaled(beats)*beatsToWarm/beats:] {
		all = append(all, one.seen.Sub(one.due))
	}
	slices.Sort(all)
	return all[len(all)/2], all[len(all)*99/100]
}
