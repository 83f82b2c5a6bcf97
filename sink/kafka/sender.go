package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"syscall"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/retry"
)

// sender writes to the partitions that one broker leads. Each partition has at most one batch
// in flight, so failures cannot reorder records. The next batches fill while a request is in
// flight. Fields are guarded by Kafka.mu.
type sender struct {
	k      *Kafka
	broker int32

	// main and second are the two goroutines that send Produce requests, each on its own
	// connection. The second is used under heavy load, because a broker handles only one
	// request at a time per connection.
	main, second *lane

	ready       []*partition // partitions with batches to send, oldest first
	maxBytes    int          // request size limit; lowered after repeated disconnects
	disconnects int          // consecutive requests that ended in a disconnect

	succeeded int // successful requests since maxBytes changed
	growAfter int // a lowered maxBytes doubles after this many successes
}

// idleWait is how long a goroutine without work sleeps unless it is woken.
const idleWait = time.Hour

// enqueue adds p to the send queue of its leader, unless p is already queued or has a batch in
// flight.
func (k *Kafka) enqueue(p *partition) {
	if p.queued || p.busy || !p.hasPending() {
		return
	}
	if p.leader < 0 {
		k.requestRefresh()
		return
	}
	s := k.senderFor(p.leader)
	p.queued = true
	s.ready = append(s.ready, p)
	wakeUp(s.main.wake)
}

// senderFor returns the broker's sender, starting it on first use.
func (k *Kafka) senderFor(broker int32) *sender {
	if s := k.senders[broker]; s != nil {
		return s
	}
	s := &sender{k: k, broker: broker, maxBytes: k.cfg.MaxRequestBytes}
	s.main = s.startLane()
	k.senders[broker] = s
	return s
}

// dequeue removes p from the broker's send queue.
func (s *sender) dequeue(p *partition) {
	s.ready = slices.DeleteFunc(s.ready, func(q *partition) bool { return q == p })
	p.queued = false
}

// handleResponse applies the outcome of a Produce request to its partitions.
func (k *Kafka) handleResponse(l *lane, resp *kmsg.ProduceResponse, sent bool, err error, took time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	l.inFlight, err = false, l.adjustRequestLimit(sent, err)
	if err != nil {
		k.reportFailure(Failure{Op: "produce", Broker: l.broker, Partition: -1, Class: Classify(k.produceStep(), err), Err: err})
	}
	readOutcomes(k.topics, l.taken, resp, err)
	done, now := Produced{Broker: l.broker, Latency: took}, time.Now()
	for _, p := range l.taken {
		p.busy = false
		class := Done
		if p.outcome != nil {
			class = k.classifyOutcome(p.outcome)
		}
		if class == Done {
			k.acknowledgeHead(p, &done, now)
		} else {
			p.head.maybeWritten = p.head.maybeWritten || sent && mayBeWritten(p.outcome)
			k.handleFailedBatch(p, l.broker, class, err != nil)
		}
		k.enqueue(p)
	}
	if done.Batches > 0 {
		k.reportProduced(done)
	}
	if g := k.batcher; g != nil && g.active != nil && g.active.pending == 0 {
		wakeUp(k.wakeCommit) // the transaction may be ready to commit
	}
}

// maxDisconnects is the number of consecutive disconnects after which the request size is
// reduced.
const maxDisconnects = 3

// adjustRequestLimit halves the request size after repeated disconnects, because some brokers
// close the connection on large requests. A request always contains at least one batch. It
// returns err, with a hint added after repeated disconnects.
func (l *lane) adjustRequestLimit(sent bool, err error) error {
	if err == nil {
		l.raiseLimit()
	}
	if !sent || !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) && !errors.Is(err, syscall.EPIPE) {
		l.disconnects = 0
		return err
	}
	if l.disconnects++; l.disconnects < maxDisconnects {
		return err
	}
	size := 0
	for _, p := range l.taken {
		size += len(p.head.buf)
	}
	if l.disconnects%maxDisconnects == 0 {
		l.lowerLimit(size)
	}
	return fmt.Errorf("%w, on a request of %d bytes (partitions: %d); if the broker's limit is smaller, lower producer.override.max.request.size and producer.override.batch.size",
		err, size, len(l.taken))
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

// readOutcomes sets the outcome of each partition in a request. A partition that is missing
// from the response gets a network error.
func readOutcomes(topics map[string]*topic, taken []*partition, resp *kmsg.ProduceResponse, err error) {
	for _, p := range taken {
		p.outcome = cmp.Or(err, error(kafkago.NetworkException))
	}
	if err != nil {
		return
	}
	for i := range resp.Topics {
		t := topics[resp.Topics[i].Topic]
		for _, r := range resp.Topics[i].Partitions {
			if t != nil && int(r.Partition) < len(t.partitions) {
				t.partitions[r.Partition].outcome = annotateMissingACL(partitionError(&r), "Write", t.name)
			}
		}
	}
}

func (k *Kafka) reportProduced(done Produced) {
	k.cfg.Events.Produced(done)
	k.cfg.Events.Queue(k.held)
	k.markRecovered()
	k.collectCompleted()
}

// acknowledgeHead frees p's oldest batch after Kafka has acknowledged it.
func (k *Kafka) acknowledgeHead(p *partition, done *Produced, now time.Time) {
	b := p.head
	p.head, p.notBefore, p.written = nil, time.Time{}, p.joined
	done.Batches++
	done.Records += int(b.records)
	done.Bytes += int64(len(b.buf))
	if k.batcher != nil {
		k.batcher.recordWrite(p.topic, now)
	}
	k.ledger.ackBatch(b.interval)
	k.releaseLocked(int64(cap(b.buf)))
	k.bufs.put(b.buf)
}

// handleFailedBatch retries or splits p's head batch, or stops the sink. If reported is true,
// the whole request failed and the caller has already reported the error.
func (k *Kafka) handleFailedBatch(p *partition, broker int32, class Class, reported bool) {
	b := p.head
	if tooLarge(p.outcome) && b.records > 1 && k.halveHead(p) == nil {
		k.reportFailure(Failure{Op: "produce", Broker: broker, Topic: p.topic.name, Partition: p.index, Class: Retry, Err: p.outcome})
		return
	}
	if errors.Is(p.outcome, kafkago.InvalidTimestamp) {
		b.setTimestamps(time.Now())
	}
	b.attempts++
	p.notBefore = time.Now().Add(retryDelay(b.attempts))
	if !reported {
		k.reportFailure(Failure{Op: "produce", Broker: broker, Topic: p.topic.name, Partition: p.index, Class: class, Err: p.outcome})
	}
	switch class {
	case Done, Retry:
	case Refresh:
		p.leader = anyBroker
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
// the batch, renewProducer therefore stops the sink instead. The connector then resumes from
// the last committed position.
func (k *Kafka) renewProducer(p *partition) {
	b := p.head
	if b.maybeWritten || b.renewed {
		k.fail(p.rejectionError(Renew))
		return
	}
	b.renewed, b.renumber = true, true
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
	limit := k.cfg.DeliveryTimeout
	if b := p.firstBatch(); limit > 0 && b != nil && time.Since(b.opened) > limit {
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
