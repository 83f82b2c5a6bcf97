package pulsar

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// closeTimeout limits how long Close waits for the broker. Cleanup then continues in the
// background.
const closeTimeout = 2 * time.Second

// productPrefix begins every producer name.
const productPrefix = "cdcd-"

var errClosed = problem.New("pulsar.closed", "pulsar: the sink is closed")

// sink is one session's connection to Pulsar.
type sink struct {
	Target
	hooks      target.Hooks
	owner      target.Owner
	client     *client
	options    pulsar.ProducerOptions
	limits     sizeLimits
	batchDelay time.Duration
	session    uint64

	ctx  context.Context //nolint:containedctx // the session's lifetime; its cause is the first error
	fail context.CancelCauseFunc

	// inUse is read-locked during calls to the library, which panics if a producer is closed
	// during a send. It stays locked after the session ends.
	inUse         sync.RWMutex
	producers     sync.Map // the set of open pulsar.Producer values
	producerCount atomic.Int64

	topics   map[string]*topic // used only by Append and Commit
	headers  headerCache       // used only by Append
	recovery recovery
	settled  atomic.Pointer[commit] // the last reported commit, unless messages follow it
	queue    queue
	pool     sync.Pool // holds *pending values

	// These fields belong to the goroutine that reports commits, once the queue is in use.
	commits   uint64
	bookmarks bookmarks

	stopped  chan struct{} // closed after the last call of a hook
	released chan struct{} // closed after the client
}

func newSink(ctx context.Context, t Target, h target.Hooks) *sink {
	s := &sink{Target: t, hooks: h, topics: map[string]*topic{}, stopped: make(chan struct{}), released: make(chan struct{})}
	s.ctx, s.fail = context.WithCancelCause(context.WithoutCancel(ctx))
	s.queue.ready, s.queue.space = make(chan struct{}, 1), make(chan struct{}, 1)
	s.bookmarks.partitions = map[partitionID]bookmark{}
	s.pool.New = func() any {
		p := &pending{}
		p.callback = func(id pulsar.MessageID, _ *pulsar.ProducerMessage, err error) { s.acknowledge(p, id, err) }
		return p
	}
	return s
}

func (s *sink) start(c *client) {
	s.client = c
	s.configureProducers()
	s.spawn(func() {
		defer close(s.stopped)
		s.reportCommits()
	})
	s.spawn(func() {
		defer close(s.released)
		<-s.ctx.Done()
		s.release()
	})
}

// spawn runs f in a goroutine. A panic ends the session.
func (s *sink) spawn(f func()) {
	go func() {
		var err error
		defer func() {
			if err != nil {
				s.fail(err)
			}
		}()
		defer panics.Recover(s.ctx, &err)
		f()
	}()
}

// release closes the producers concurrently, because each may wait for an unreachable broker.
func (s *sink) release() {
	s.inUse.Lock()
	var wg sync.WaitGroup
	for key := range s.producers.Range {
		if p, ok := key.(pulsar.Producer); ok {
			wg.Add(1)
			s.spawn(func() {
				defer wg.Done()
				p.Close()
			})
		}
	}
	wg.Wait()
	s.client.Close()
}

func (s *sink) err() error { return context.Cause(s.ctx) }

// await waits for c, unless ctx or the session ends first.
func (s *sink) await(ctx context.Context, c <-chan struct{}) error {
	select {
	case <-c:
		return nil
	case <-s.ctx.Done():
		return s.err()
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (s *sink) reportHealth(err error) {
	if s.hooks.Health != nil && !errors.Is(err, errClosed) {
		s.hooks.Health(err)
	}
}

// Takeover implements [target.Writer]. The random part of the producer name prevents broker
// deduplication from dropping messages if session numbers restart.
func (s *sink) Takeover(ctx context.Context, o target.Owner) error {
	grant, err := target.TakeoverWithoutFencing(ctx, o)
	if err != nil {
		return err
	}
	s.owner, s.commits, s.session = o, grant.N, grant.Session
	s.options.Name = fmt.Sprintf("%s%d-%.10s", s.producerPrefix(), s.session, rand.Text())
	return nil
}

// producerPrefix returns the part of a producer name that precedes the session number.
func (s *sink) producerPrefix() string {
	return fmt.Sprintf("%s%.100s-%.100s-", productPrefix, s.Cluster, s.Connector)
}

// Append implements [target.Writer].
func (s *sink) Append(ctx context.Context, b *format.Batch) error {
	if s.err() != nil || !s.inUse.TryRLock() {
		return s.err()
	}
	defer s.inUse.RUnlock()
	var current *format.Topic
	var t *topic
	now := time.Now()
	for i := range b.Records {
		if r := &b.Records[i]; r.Topic != current {
			if s.topics[r.Topic.Name].needsListing(now) {
				if err := s.openTopics(ctx, b.Records[i:], now); err != nil {
					return err
				}
			}
			current, t = r.Topic, s.topics[r.Topic.Name]
		}
		if err := s.appendRecord(ctx, b, i, t); err != nil {
			return err
		}
	}
	return s.err()
}

func (s *sink) appendRecord(ctx context.Context, b *format.Batch, i int, t *topic) error {
	if err := s.CheckSize(ctx, b, i); err != nil {
		return err
	}
	r, p := &b.Records[i], s.newPending()
	key := s.setMetadata(&p.message, b, i, &s.headers)
	n, ok := choosePartition(*r, key, len(t.partitions), s.Config.murmur3)
	if !ok {
		return &target.PartitionError{Topic: r.Topic.Name, Partition: n, Count: len(t.partitions), Index: i}
	}
	p.partition = t.partitions[n]
	if s.skip(p, r, t) {
		if s.hooks.Skipped != nil {
			s.hooks.Skipped(1)
		}
		s.recycle(p)
		return nil
	}
	p.setPayload(b.Value(i))
	p.bytes = pendingOverhead + len(key) + len(r.Headers) + cap(p.buffer)
	p.slots = s.limits.countChunks(len(p.message.Payload))
	p.large = r.Size() > int(s.options.BatchingMaxSize)
	for !s.queue.tryPush(p, s.Config.bufferBytes) {
		if err := s.await(ctx, s.queue.space); err != nil {
			return err
		}
	}
	s.send(p)
	return nil
}

// Commit implements [target.Writer].
func (s *sink) Commit(_ context.Context, state event.State) error {
	if err := s.err(); err != nil {
		return err
	}
	s.queue.pushCommit(commit{state: state, since: s.advanceRecovery(), replaying: s.recovery.interrupted && s.recovery.newBytes == 0})
	return nil
}

// Flush implements [target.Writer].
func (s *sink) Flush(ctx context.Context) error {
	if err := s.err(); err != nil {
		return err
	}
	return s.await(ctx, s.queue.pushFlush())
}

// Wait implements [target.Sink].
func (s *sink) Wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
	case <-s.ctx.Done():
		if err := s.err(); !errors.Is(err, errClosed) {
			return err
		}
		<-ctx.Done()
	}
	return nil
}

// Close implements [target.Writer].
func (s *sink) Close() error {
	s.fail(errClosed)
	<-s.stopped
	select {
	case <-s.released:
	case <-time.After(closeTimeout):
	}
	return nil
}
