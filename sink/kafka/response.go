package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	kafkago "github.com/segmentio/kafka-go"

	"cdcd/retry"
	"cdcd/sink/target"
)

// handleResponse applies the outcome of a Produce request to its partitions.
func (l *lane) handleResponse(r *produceRequest) {
	k := l.k
	if k.ctx.Err() != nil {
		return // the sink is closing
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if !r.followsFailure {
		if r.err = l.adjustRequestLimit(r); r.err != nil {
			k.reportFailure(Failure{Op: "produce", Broker: l.broker, Partition: -1, Class: Classify(k.produceStep(), r.err), Err: r.err})
		}
	}
	r.readOutcomes()
	now := time.Now()
	done := Produced{Broker: l.broker, Latency: now.Sub(r.started)}
	for _, w := range r.writes {
		if errors.Is(w.err, kafkago.DuplicateSequenceNumber) && !w.batch.maybeWritten {
			// A broker without producer state accepted a later batch, and never stored this one.
			w.err = kafkago.OutOfOrderSequenceNumber
		}
		if !w.failed && (w.err == nil || k.classifyOutcome(w.err) == Done) {
			k.watch.recordWrite(w, now)
			if k.batcher != nil {
				k.batcher.recordWrite(w, now)
			}
			k.acknowledgeOldest(w.partition, &done, now)
		} else {
			k.recordFailedWrite(r, w)
		}
	}
	l.finishRequest(r)
	if done.Batches > 0 {
		k.reportProduced(done)
	}
	if g := k.batcher; g != nil && g.active != nil && g.active.pending == 0 {
		wakeUp(k.wakeCommit) // the transaction may be ready to commit
	}
}

// recordFailedWrite records that w failed or followed a failed write. Only the first error
// decides how the partition recovers; the later batches are resent whatever their outcome.
func (k *Kafka) recordFailedWrite(r *produceRequest, w partitionWrite) {
	p, b := w.partition, w.batch
	b.maybeWritten = b.maybeWritten || (r.sent && mayBeWritten(w.err))
	if p.failed {
		return
	}
	p.failed, p.pipelined, p.outcome = true, false, w.err
	if r.err == nil { // otherwise the request's error has been reported
		class := k.classifyOutcome(w.err)
		if p.needsSplit() {
			class = Retry
		}
		k.reportFailure(Failure{Op: "produce", Broker: r.broker, Topic: p.topic.name, Partition: p.index, Class: class, Err: w.err})
	}
}

// cancelRequest withdraws l's newest request, which was not written.
func (l *lane) cancelRequest(r *produceRequest) {
	l.k.mu.Lock()
	defer l.k.mu.Unlock()
	l.finishRequest(r)
}

// finishRequest marks r's batches as no longer in flight. A failed partition starts to recover
// once it has no batch in flight.
func (l *lane) finishRequest(r *produceRequest) {
	for _, w := range r.writes {
		p := w.partition
		if p.inFlight--; p.inFlight == 0 && p.failed {
			p.failed = false
			l.k.handleFailedBatch(p, l.k.classifyOutcome(p.outcome))
		}
		l.k.enqueue(p)
	}
	l.inFlight--
	l.wakeLanes()
}

// classifyOutcome returns how to handle a batch's error. Without transactions, authorization
// errors are retried, because each restart of the sink would duplicate the records written
// since the last commit.
func (k *Kafka) classifyOutcome(outcome error) Class {
	if k.batcher == nil && Unauthorized(outcome) {
		return Retry
	}
	return Classify(k.produceStep(), outcome)
}

func (k *Kafka) reportProduced(done Produced) {
	k.lastDelivery = time.Now()
	k.cfg.Events.Produced(done)
	k.cfg.Events.Queue(k.held)
	k.markRecovered()
	k.collectCompleted()
}

// acknowledgeOldest frees p's oldest batch after Kafka has acknowledged it.
func (k *Kafka) acknowledgeOldest(p *partition, done *Produced, now time.Time) {
	b := p.window[0]
	p.window, p.notBefore, p.outcome = slices.Delete(p.window, 0, 1), time.Time{}, nil
	p.pipelined = p.hasPending() // the broker may expire the state of an idle producer
	done.Batches++
	done.Records += int(b.records)
	done.Bytes += int64(len(b.buf))
	if k.batcher != nil {
		k.batcher.recordAcknowledged(b, now)
	}
	k.throughput.record(b.uncompressedSize(), now, k.client.latency.estimate())
	k.ledger.ackBatch(b.interval)
	k.updateFootprint(b.footprint(), footprint{})
	k.bufs.put(b.buf)
}

// handleFailedBatch retries or splits p's oldest batch, or stops the sink. No batch of p may be
// in flight.
func (k *Kafka) handleFailedBatch(p *partition, class Class) {
	b := p.window[0]
	if p.needsSplit() {
		if anyMaybeWritten(p.window[1:]) {
			// The halves would change which batches the broker recognizes as duplicates.
			k.fail(target.Retryable("sink", failure().Errorf("sink: cannot write to %s-%d: %w", p.topic.name, p.index, p.outcome)))
			return
		}
		if k.halveOldest(p) == nil {
			return
		}
	}
	if errors.Is(p.outcome, kafkago.InvalidTimestamp) {
		p.resetTimestamps()
	}
	b.attempts++
	p.notBefore = time.Now().Add(retryDelay(b.attempts))
	switch class {
	case Done, Retry:
	case Refresh:
		k.setLeader(p, anyBroker)
		k.requestRefresh()
	case Once:
		if b.attempts > 1 {
			k.fail(p.rejectionError(Fatal))
		}
	case Renew:
		k.renewProducer(p)
	case Resolve:
		k.fail(&ResolveError{Op: "produce", Err: p.rejectionError(class)})
	case Fatal:
		k.fail(p.rejectionError(class))
	}
	k.checkDelivery(p)
}

// renewProducer switches to a new producer ID. It is called when a broker has lost the
// producer's state and rejects p's oldest batch.
//
// Brokers cannot detect duplicates across producer IDs. If an earlier attempt may have written
// one of p's batches, renewProducer therefore stops the sink instead. The connector then
// resumes from the last committed position.
func (k *Kafka) renewProducer(p *partition) {
	b := p.window[0]
	if b.renewed || anyMaybeWritten(p.window) {
		k.fail(p.rejectionError(Renew))
		return
	}
	b.renewed = true
	p.requeueWindow()
	if k.owner == b.owner {
		k.owner = noProducer
		wakeUp(k.wakeControl)
	}
}

func (k *Kafka) checkDeliveries(t *topic) {
	for _, p := range t.partitions {
		k.checkDelivery(p)
	}
}

// checkDelivery stops the sink if p's oldest batch has exceeded Config.DeliveryTimeout.
func (k *Kafka) checkDelivery(p *partition) {
	limit, pacing := k.cfg.DeliveryTimeout, time.Duration(0)
	if k.batcher != nil {
		pacing = max(k.batcher.limits.interval, maxLeaderPacing)
	}
	if b := p.batchAt(0); limit > 0 && b != nil && time.Since(b.opened) > limit+pacing {
		k.fail(&ProduceError{
			Topic: p.topic.name, Partition: p.index, Class: Fatal,
			Err: fmt.Errorf("%w (%s); last error: %w", ErrDeliveryTimeout, limit, cmp.Or(p.outcome, error(kafkago.LeaderNotAvailable))),
		})
	}
}

// retryDelay returns the backoff after consecutive failures. The maximum is short, so that the
// sink resumes quickly after a Kafka outage.
func retryDelay(failures int) time.Duration {
	backoff := retry.Backoff{Min: 10 * time.Millisecond, Max: 500 * time.Millisecond}
	return backoff.Delay(failures)
}
