package kafka

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/retry"
)

// markerWait controls how the sink waits for a transaction's commit markers before it starts
// the next transaction. EndTxn returns before the markers are written, and until then the
// broker delays new writes by 20 ms (transaction.version 2) or rejects them (version 1). A
// fixed pause would usually be too long and sometimes too short, so the sink polls the
// coordinator, starting when the markers are likely to be written.
type markerWait struct {
	committed       time.Time     // time of the last commit; zero once its markers have been awaited
	delay           time.Duration // time from a commit to the first DescribeTransactions poll
	wakeAt          time.Time     // when the latest request of wakeCoordinator is sent
	pollingDisabled atomic.Bool   // the coordinator rejects DescribeTransactions
	waking          atomic.Int32  // the number of unfinished calls of wakeCoordinator
}

const (
	initialPollDelay = 500 * time.Microsecond
	minPollDelayStep = 50 * time.Microsecond // the smallest step by which markerWait.delay grows
	maxPollDelay     = 5 * time.Millisecond
	// fallbackPause is how long to wait for commit markers if the coordinator cannot be polled.
	fallbackPause = 2 * time.Millisecond
	// immediatePolls is the number of polls for commit markers that are sent back to back. A
	// pause would be too costly at first: even the shortest sleep takes a millisecond.
	immediatePolls = 4
	// maxMarkerWait limits the wait for commit markers. The next transaction then starts
	// anyway, and retries any requests that the broker rejects.
	maxMarkerWait = time.Second
)

// isNeeded reports whether a request that is sent now may reach the broker before the markers
// are written. That is unlikely after a pause between commits, or on a long link.
func (s *markerWait) isNeeded(now time.Time, roundTrip time.Duration) bool {
	return now.Sub(s.committed) < maxPollDelay-roundTrip
}

// adjustDelay tunes the delay between a Kafka commit and the first poll for its markers. The
// delay shrinks if that poll found the markers, and grows otherwise. With these step sizes, the
// first poll is too early about 20% of the time.
func (s *markerWait) adjustDelay(complete bool) {
	if complete {
		s.delay -= s.delay / 32
	} else {
		s.delay = min(s.delay+max(s.delay/8, minPollDelayStep), maxPollDelay)
	}
}

// awaitMarkers waits, on a best-effort basis, until the last transaction's commit markers are
// written. The next transaction accumulates records in the meantime.
func (t *Transactional) awaitMarkers() {
	ctx, cancel := context.WithTimeout(t.k.ctx, maxMarkerWait)
	defer cancel()
	elapsed := time.Since(t.markerWait.committed)
	t.markerWait.committed = time.Time{}
	if t.markerWait.pollingDisabled.Load() {
		_ = retry.Sleep(ctx, fallbackPause-elapsed)
		return
	}
	_ = retry.Sleep(ctx, t.markerWait.delay-elapsed)
	for n := 0; ctx.Err() == nil; n++ {
		complete, err := t.markersWritten(ctx)
		switch {
		case err != nil:
			t.handlePollError(ctx, err)
			return
		case n == 0:
			t.markerWait.adjustDelay(complete)
		case n >= immediatePolls:
			_ = retry.Sleep(ctx, time.Millisecond)
		}
		if complete {
			return
		}
	}
}

// handlePollError handles a failed DescribeTransactions poll by waiting a fixed time for the
// commit markers. A fatal error, such as a missing ACL, also disables polling for later
// transactions.
func (t *Transactional) handlePollError(ctx context.Context, err error) {
	class := Classify(Coordinate, err)
	t.markerWait.pollingDisabled.Store(class == Fatal)
	if class == Refresh {
		t.coordinator.invalidate()
	}
	_ = retry.Sleep(ctx, fallbackPause)
}

// markersWritten asks the coordinator whether the markers of our last transaction are
// written.
func (t *Transactional) markersWritten(ctx context.Context) (bool, error) {
	state, err := t.coordinator.describe(ctx)
	return state.State != "PrepareCommit", err
}

// wakeCoordinator schedules a request for the time after the markers of a commit that is sent now.
// The coordinator then logs that the transaction is complete, but its followers receive that record
// only when the broker next handles a request (KafkaApis.tryCompleteActions). On a quiet cluster,
// that would be the next transaction's first request, which it would reject.
func (t *Transactional) wakeCoordinator() {
	const maxWaking = 2
	k, s := t.k, &t.markerWait
	if !t.broker.supports(kmsg.DescribeTransactions) || t.cfg.Interval == 0 || s.pollingDisabled.Load() || s.waking.Load() >= maxWaking {
		return
	}
	delay, coordinator := t.estimateTimes().wakeDelay(t.nextDue()), t.coordinator
	s.wakeAt = time.Now().Add(delay)
	s.waking.Add(1)
	k.spawn(func() {
		defer s.waking.Add(-1)
		if retry.Sleep(k.ctx, delay) != nil {
			return
		}
		// Another error only delays the next transaction.
		if _, err := coordinator.describe(k.ctx); err != nil && Classify(Coordinate, err) == Fatal {
			s.pollingDisabled.Store(true)
		}
	})
}

// wakeDelay returns the time from a commit until the request of wakeCoordinator, if the next transaction is due
// after next. The decision and the markers take about four writes. The delay allows for slow ones only if the
// request still precedes that transaction by two, which it always does after a round trip less one write.
func (c coordinatorTimes) wakeDelay(next time.Duration) time.Duration {
	return max(4*c.write, c.roundTrip-c.write, min(4*c.slowWrite, next-2*c.write))
}

// nextDue returns the time until the transaction after the active one is due, or idleWait if it has no changes yet.
func (t *Transactional) nextDue() time.Duration {
	t.k.mu.Lock()
	defer t.k.mu.Unlock()
	if t.batcher.state == nil {
		return idleWait
	}
	return time.Until(t.batcher.nextStart)
}
