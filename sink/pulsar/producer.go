package pulsar

import (
	"cmp"
	"math"
	"strings"
	"sync/atomic"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/backoff"

	"cdcd/internal/problem"
	"cdcd/retry"
)

const (
	defaultMaxPending = 4096 // per partition
	defaultBatchBytes = 128 << 10
	defaultBatchDelay = 10 * time.Millisecond

	// The library allocates 24 bytes for each pending message in advance, so only a session's first
	// producers get the full default.
	fullSizeProducers = 128
	reducedMaxPending = 1024
)

const fixPreviousSession = "stop the connector's previous node, or wait until the broker drops it, within twice its keepAliveIntervalSeconds"

var errDisconnected = problem.New("pulsar.disconnected", "the producer was disconnected")

// partition is a partition of a topic, or a whole unpartitioned topic.
type partition struct {
	name     string
	id       partitionID
	producer pulsar.Producer
	replay   *replay  // nil if nothing remains to be skipped
	readUpTo *entryID // the end at the time of read-back; nil after the first acknowledgement

	slots, maxSlots int             // queued messages or chunks; limited so that SendAsync never blocks
	largeKeys       map[string]bool // the keys of queued large messages
	flushScheduled  atomic.Bool
}

func (s *sink) configureProducers() {
	o := s.Config.producerOptions()
	o.MaxReconnectToBroker = new(uint(0))
	o.PartitionsAutoDiscoveryInterval = math.MaxInt64
	o.MessageRouter = func(*pulsar.ProducerMessage, pulsar.TopicMetadata) int { return 0 }
	o.MaxPendingMessages = cmp.Or(o.MaxPendingMessages, defaultMaxPending)
	// The library's ticker would also wake idle producers, so send schedules the flushes.
	s.batchDelay, o.BatchingMaxPublishDelay = cmp.Or(o.BatchingMaxPublishDelay, defaultBatchDelay), math.MaxInt64
	if o.BatcherBuilderType == pulsar.KeyBasedBatchBuilder && o.CompressionType != pulsar.NoCompression {
		// That builder would allocate a compressor for every key of every batch.
		o.BatcherBuilderType, o.BatchingMaxMessages = pulsar.DefaultBatchBuilder, 1
	}
	if s.Text {
		o.Schema = pulsar.NewStringSchema(nil)
	}
	s.limits = applySizeLimits(s.client.maxMessageSize, &o)
	s.options = o
}

func (s *sink) openProducer(p *partition) (err error) {
	o := s.options
	if s.producerCount.Add(1) > fullSizeProducers && s.Config.producer.MaxPendingMessages == 0 && !o.EnableChunking {
		o.MaxPendingMessages = reducedMaxPending
	}
	o.Topic, p.maxSlots = p.name, o.MaxPendingMessages
	// Without reconnects, the library reports a disconnect only by requesting a backoff policy.
	o.BackOffPolicyFunc = func() backoff.Policy {
		s.fail(classify(p.name, errDisconnected))
		return backoff.NewDefaultBackoff()
	}
	if p.producer, err = s.client.CreateProducer(o); err != nil {
		if strings.Contains(err.Error(), "exclusive producer: "+s.producerPrefix()) {
			return &clientError{p.name, err, remedy{fix: fixPreviousSession}}
		}
		return classify(p.name, err)
	}
	s.producers.Store(p.producer, nil)
	return nil
}

// send passes a queued message to the library. p may be recycled at any time afterwards.
func (s *sink) send(p *pending) {
	to, large := p.partition, p.large
	to.producer.SendAsync(s.ctx, &p.message, p.callback)
	switch {
	case s.options.DisableBatching:
	case large:
		s.spawn(func() { s.flushBatch(to) })
	case to.flushScheduled.CompareAndSwap(false, true):
		s.spawn(func() {
			if retry.Sleep(s.ctx, s.batchDelay) == nil {
				to.flushScheduled.Store(false)
				s.flushBatch(to)
			}
		})
	}
}

func (s *sink) flushBatch(p *partition) {
	if s.inUse.TryRLock() {
		defer s.inUse.RUnlock()
		_ = p.producer.FlushWithCtx(s.ctx) // the messages' callbacks receive any error
	}
}
