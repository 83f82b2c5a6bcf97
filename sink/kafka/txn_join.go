package kafka

import (
	"cmp"
	"context"
	"errors"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/retry"
)

// With KIP-890, each leader adds its partitions to the transaction when it receives their first
// batches. The coordinator accepts one addition at a time, and a rejected leader waits 20 ms. The
// sink therefore adds all partitions in one request, so that the leaders' additions change nothing.
//
// That request is only an optimization. If it fails or is late, the leaders add the partitions, and
// after EndTxn its epoch is stale.

// addNewPartitions adds newly used partitions to the Kafka transaction and queues them for
// sending.
func (t *Transactional) addNewPartitions(in *interval) (err error) {
	k := t.k
	k.mu.Lock()
	defer k.mu.Unlock()
	fresh := in.parts[in.joined:]
	if len(fresh) == 0 {
		return nil
	}
	t.open = true
	added := t.protocol == protocolV1{}
	mayCollide := t.needsShortcuts(in) && k.client.throttle.longest(time.Now()) == 0
	k.withoutLock(func() {
		if added {
			err = t.addBeforeExpiry(in, fresh)
		} else if mayCollide {
			added = t.addAheadOfLeaders(in, fresh)
		}
	})
	if err != nil {
		return err
	}
	in.joined += len(fresh)
	if added {
		for _, p := range fresh {
			p.added = in
		}
	}
	k.releasePartitions(in, fresh)
	return nil
}

// addBeforeExpiry is like addPartitions, but does not wait for a pause that outlasts the transaction.
func (t *Transactional) addBeforeExpiry(in *interval, ps []*partition) error {
	ctx := t.k.ctx
	if t.k.client.throttle.longest(time.Now()) > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadlineCause(ctx, t.expiry(in), &ResolveError{Op: "add partitions", Err: errThrottled})
		defer cancel()
	}
	return t.addPartitions(ctx, ps)
}

// needsShortcuts reports whether extra requests to the coordinator would shorten a change's path. They
// do not help a single broker, a commit without records, or a backlog.
func (t *Transactional) needsShortcuts(in *interval) bool {
	return len(in.parts) > 1 && in.bytes < minCommitBytes && t.k.client.brokerCount() > 1
}

// releasePartitions allows the partitions to send their batches of the active transaction.
func (k *Kafka) releasePartitions(in *interval, ps []*partition) {
	for _, p := range ps {
		if p.joined != in {
			p.joined, p.pipelined = in, false
			k.enqueue(p)
		}
	}
	k.wakeAll() // if the transaction was just closed, its last batches are now complete
}

// addAheadOfLeaders reports whether the coordinator has added the partitions. It retries only while
// the previous transaction is completing, and leaves other errors to Produce and EndTxn.
func (t *Transactional) addAheadOfLeaders(in *interval, ps []*partition) bool {
	ctx, cancel := context.WithTimeout(t.k.ctx, maxMarkerWait)
	defer cancel()
	times := t.estimateTimes()
	if times.headStart() > 0 {
		// The batches would follow a rejected addition, and each leader but one would wait for its turn.
		_ = retry.Sleep(ctx, time.Until(t.markerWait.wakeAt.Add(times.write)))
	}
	req := t.newAddRequest(ps)
	backoff := retry.Backoff{Min: time.Millisecond, Max: 10 * time.Millisecond}
	for n := 1; ; n++ {
		stop := t.releaseAfter(times.headStart(), in, ps)
		_, err := t.sendAddRequest(ctx, req)
		switch released := stop(); {
		case err == nil:
			return true
		case Classify(Coordinate, err) == Refresh:
			t.coordinator.invalidate()
			return false
		case released && errors.Is(err, kafkago.ConcurrentTransactions):
			t.addTimes.record(times.roundTrip + 2*times.write) // otherwise the estimate would stay too low
			return false
		case released, !errors.Is(err, kafkago.ConcurrentTransactions), retry.Sleep(ctx, backoff.Delay(n)) != nil:
			return false
		}
	}
}

// minOverlappedRoundTrip is the smallest saving that is worth the risk of a leader's backoff.
const minOverlappedRoundTrip = 5 * time.Millisecond

// coordinatorTimes holds the round-trip time, and the time for a typical and a slow replicated write of the coordinator.
type coordinatorTimes struct{ roundTrip, write, slowWrite time.Duration }

func (t *Transactional) estimateTimes() coordinatorTimes {
	roundTrip := t.k.client.distance.estimate()
	median, high := t.addTimes.spread()
	return coordinatorTimes{roundTrip, max(median-roundTrip, time.Millisecond), max(high-roundTrip, time.Millisecond)}
}

// headStart returns the time by which the batches follow the addition, which saves a round trip. It is 0 if
// the link is short, and they await the response.
func (c coordinatorTimes) headStart() time.Duration {
	if c.roundTrip < max(2*c.slowWrite, minOverlappedRoundTrip) {
		return 0
	}
	return c.slowWrite
}

// releaseAfter releases the partitions after a head start, unless that is 0. stop reports whether it has.
func (t *Transactional) releaseAfter(headStart time.Duration, in *interval, ps []*partition) (stop func() bool) {
	k := t.k
	if headStart == 0 {
		return func() bool { return false }
	}
	done := make(chan struct{})
	timer := time.AfterFunc(headStart, func() {
		defer close(done)
		k.failOnPanic(func() {
			k.mu.Lock()
			defer k.mu.Unlock()
			k.releasePartitions(in, ps)
		})
	})
	return func() bool {
		if timer.Stop() {
			return false
		}
		<-done
		return true
	}
}

// addPartitions adds partitions to the open transaction, or begins one. The coordinator accepts the
// request with either transaction.version.
func (t *Transactional) addPartitions(ctx context.Context, ps []*partition) error {
	req := t.newAddRequest(ps)
	return t.retryRequest(ctx, "add partitions", Coordinate, func(ctx context.Context) (bool, error) { return t.sendAddRequest(ctx, req) })
}

func (t *Transactional) newAddRequest(ps []*partition) *kmsg.AddPartitionsToTxnRequest {
	req := kmsg.NewPtrAddPartitionsToTxnRequest()
	req.TransactionalID, req.ProducerID, req.ProducerEpoch = t.id, t.k.owner.id, t.k.owner.epoch
	req.Topics = groupByTopic(ps)
	return req
}

func (t *Transactional) sendAddRequest(ctx context.Context, req *kmsg.AddPartitionsToTxnRequest) (sent bool, err error) {
	began := time.Now()
	r, sent, err := t.coordinator.send(ctx, req)
	if err == nil {
		err = mostSevereError(r.(*kmsg.AddPartitionsToTxnResponse))
	}
	if err == nil {
		t.addTimes.record(time.Since(began))
	}
	return sent, err
}

func groupByTopic(ps []*partition) []kmsg.AddPartitionsToTxnRequestTopic {
	at := map[*topic]int{}
	var topics []kmsg.AddPartitionsToTxnRequestTopic
	for _, p := range ps {
		i, ok := at[p.topic]
		if !ok {
			i = len(topics)
			at[p.topic] = i
			t := kmsg.NewAddPartitionsToTxnRequestTopic()
			t.Topic = p.topic.name
			topics = append(topics, t)
		}
		topics[i].Partitions = append(topics[i].Partitions, p.index)
	}
	return topics
}

// codeNotAttempted is OPERATION_NOT_ATTEMPTED: the broker skipped this partition because
// another one in the request failed.
const codeNotAttempted = 55

// mostSevereError returns the error with the highest Class in resp, ignoring
// OPERATION_NOT_ATTEMPTED.
func mostSevereError(resp *kmsg.AddPartitionsToTxnResponse) error {
	var found error
	var class Class
	for i := range resp.Topics {
		for _, p := range resp.Topics[i].Partitions {
			err := codeError(p.ErrorCode)
			if err == nil || p.ErrorCode == codeNotAttempted {
				continue
			}
			if c := Classify(Coordinate, err); found == nil || c > class {
				found, class = annotateMissingACL(err, "Write", resp.Topics[i].Topic), c
			}
		}
	}
	return cmp.Or(found, codeError(resp.ErrorCode))
}
