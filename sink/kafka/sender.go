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

// sender writes the partitions that one broker leads. A partition has at most one batch in
// at most one request, so that order holds whatever fails. While a request is away the next
// batches fill. Fields are guarded by Kafka.mu.
type sender struct {
	k      *Kafka
	broker int32

	// A broker handles the requests of a connection one after the other. So the main lane sends
	// all that is due, and a second one shares the work where there is much of it.
	main, second *lane

	ready []*partition // in the order in which they became ready
	most  int          // bytes of a request: less than configured after some have vanished
	lost  int          // requests in a row that vanished with their connection

	succeeded int // requests since most changed
	growAfter int // successful requests after which a lowered most doubles
}

// idle is the wait of a sender that has nothing to do until it is woken.
const idle = time.Hour

// enqueue makes p's sender look at it, unless that does already.
func (k *Kafka) enqueue(p *partition) {
	if p.queued || p.busy || !p.pending() {
		return
	}
	if p.leader < 0 {
		k.refresh()
		return
	}
	s := k.sender(p.leader)
	p.queued = true
	s.ready = append(s.ready, p)
	nudge(s.main.wake)
}

// sender returns the sender of a broker and starts it when it is new.
func (k *Kafka) sender(broker int32) *sender {
	if s := k.senders[broker]; s != nil {
		return s
	}
	s := &sender{k: k, broker: broker, most: k.cfg.MaxRequestBytes}
	s.main = s.startLane()
	k.senders[broker] = s
	return s
}

// drop takes p out of what is ready here.
func (s *sender) drop(p *partition) {
	s.ready = slices.DeleteFunc(s.ready, func(q *partition) bool { return q == p })
	p.queued = false
}

// settle applies the outcome of one request to the partitions in it.
func (k *Kafka) settle(l *lane, resp *kmsg.ProduceResponse, sent bool, err error, took time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	l.away, err = false, l.weigh(sent, err)
	if err != nil {
		k.failed(Failure{Op: "produce", Broker: l.broker, Partition: -1, Class: Classify(k.step(), err), Err: err})
	}
	readOutcomes(k.topics, l.taken, resp, err)
	done, now := Produced{Broker: l.broker, Latency: took}, time.Now()
	for _, p := range l.taken {
		p.busy = false
		class := Done
		if p.outcome != nil {
			class = k.classOf(p.outcome)
		}
		if class == Done {
			k.acknowledge(p, &done, now)
		} else {
			p.head.doubt = p.head.doubt || sent && mayBeWritten(p.outcome)
			k.setback(p, l.broker, class, err != nil)
		}
		k.enqueue(p)
	}
	if done.Batches > 0 {
		k.produced(done)
	}
	if g := k.group; g != nil && g.gate != nil && g.gate.pending == 0 {
		nudge(k.tell) // it may be complete
	}
}

// patience is how many requests in a row may vanish before smaller ones are tried.
const patience = 3

// weigh notes whether a broker closes connections on our requests, as some do on large
// ones, and has the next be half as large. One batch is always sent.
func (l *lane) weigh(sent bool, err error) error {
	if err == nil {
		l.raiseLimit()
	}
	if !sent || !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) && !errors.Is(err, syscall.EPIPE) {
		l.lost = 0
		return err
	}
	if l.lost++; l.lost < patience {
		return err
	}
	size := 0
	for _, p := range l.taken {
		size += len(p.head.buf)
	}
	if l.lost%patience == 0 {
		l.lowerLimit(size)
	}
	return fmt.Errorf("%w, on a request of %d bytes for %d partitions: where the broker takes less, lower producer.override.max.request.size and producer.override.batch.size",
		err, size, len(l.taken))
}

// classOf is Classify for the outcome of a batch. Without transactions a right is waited
// for here: another sink would write again, at each try, what has no boundary after it.
func (k *Kafka) classOf(outcome error) Class {
	if k.group == nil && Unauthorized(outcome) {
		return Retry
	}
	return Classify(k.step(), outcome)
}

// readOutcomes sets the outcome of each partition of a request. One that the
// broker left out of its response counts as not answered.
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
				t.partitions[r.Partition].outcome = lacking(explained(&r), "Write", t.name)
			}
		}
	}
}

func (k *Kafka) produced(done Produced) {
	k.cfg.Events.Produced(done)
	k.cfg.Events.Queue(k.held)
	k.recovered()
	k.advance()
}

// acknowledge forgets p's head, which is in the log.
func (k *Kafka) acknowledge(p *partition, done *Produced, now time.Time) {
	b := p.head
	p.head, p.notBefore, p.written = nil, time.Time{}, p.joined
	done.Batches++
	done.Records += int(b.records)
	done.Bytes += int64(len(b.buf))
	if k.group != nil {
		k.group.wrote(p.topic, now)
	}
	k.ledger.settle(b.interval)
	k.releaseLocked(int64(cap(b.buf)))
	k.bufs.put(b.buf)
}

// setback decides what becomes of p's head after an attempt that failed; whole
// says that the failure was of the request, and has been told.
func (k *Kafka) setback(p *partition, broker int32, class Class, whole bool) {
	b := p.head
	if tooLarge(p.outcome) && b.records > 1 && k.halve(p) == nil {
		k.failed(Failure{Op: "produce", Broker: broker, Topic: p.topic.name, Partition: p.index, Class: Retry, Err: p.outcome})
		return
	}
	if errors.Is(p.outcome, kafkago.InvalidTimestamp) {
		b.date(time.Now())
	}
	b.attempts++
	p.notBefore = time.Now().Add(retryDelay(b.attempts))
	if !whole {
		k.failed(Failure{Op: "produce", Broker: broker, Topic: p.topic.name, Partition: p.index, Class: class, Err: p.outcome})
	}
	switch class {
	case Done, Retry:
	case Refresh:
		p.leader = anyBroker
		k.refresh()
	case Once:
		if b.attempts > 1 {
			k.fail(p.refused(Fatal))
		}
	case Renew:
		k.renew(p)
	case Resolve:
		k.fail(&ResolveError{Op: "produce", Err: p.refused(class)})
	case Fatal:
		k.fail(p.refused(class))
	}
	k.checkDelivery(p)
}

// renew goes on under a new producer id, after the broker refused p's head for
// the old one. That is safe only when no earlier attempt of the same batch is in
// doubt: then it is not in the log, and all before it is. Otherwise it might be
// written twice around what others wrote, and the sink stops, to be resumed from
// the last boundary.
func (k *Kafka) renew(p *partition) {
	b := p.head
	if b.doubt || b.renewed {
		k.fail(p.refused(Renew))
		return
	}
	b.renewed, b.renumber = true, true
	if k.owner == b.owner {
		k.owner = noProducer
		nudge(k.kick)
	}
}

func (k *Kafka) checkDeliveries(t *topic) {
	for _, p := range t.partitions {
		k.checkDelivery(p)
	}
}

// checkDelivery ends the sink when p's first batch was tried for too long.
func (k *Kafka) checkDelivery(p *partition) {
	limit := k.cfg.DeliveryTimeout
	if b := p.first(); limit > 0 && b != nil && time.Since(b.opened) > limit {
		k.fail(&ProduceError{
			Topic: p.topic.name, Partition: p.index, Class: Fatal,
			Err: fmt.Errorf("%w (%s); last: %w", ErrDeliveryTimeout, limit, cmp.Or(p.outcome, error(kafkago.LeaderNotAvailable))),
		})
	}
}

// retryDelay returns the delay after consecutive failures. Its maximum is about how long the
// sink takes to notice that Kafka is available again.
func retryDelay(failures int) time.Duration {
	backoff := retry.Backoff{Min: 10 * time.Millisecond, Max: 500 * time.Millisecond}
	return backoff.Delay(failures)
}
