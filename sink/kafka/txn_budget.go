package kafka

import (
	"cmp"
	"math"
	"time"
)

const (
	// quotaWindow is the time over which a broker averages a client's rate by default. A client that
	// has sent n bytes in it is paused for n/quota - quotaWindow.
	quotaWindow = 10 * time.Second
	// These bound sendBudget.floor. A quota of 70 KB/s admits the maximum within the default timeout.
	minBudgetFloor, maxBudgetFloor = 4 << 10, 4 << 20
)

// sendBudget limits the unacknowledged records to what Kafka accepts in a fraction of the transaction
// timeout. Buffered records cannot be divided among transactions later, so Append enforces the limit.
// On a fast link, it doubles with each round trip. Fields are guarded by Kafka.mu.
type sendBudget struct {
	horizon time.Duration // the time in which the unacknowledged records should be sent
	// floor is the limit without a recent measurement, in compressed bytes. It is 0, which stands for
	// maxBudgetFloor, unless a broker has throttled this session or an earlier one.
	floor int64

	// The acknowledged bytes before and after compression, which decay over quotaWindow.
	original, compressed float64
	measured             int64 // the limit that follows from them, in compressed bytes
	updated              time.Time
}

// record notes an acknowledged batch. pause is the longest remaining throttle time.
func (b *sendBudget) record(original, compressed int, pause time.Duration, now time.Time) {
	decay := math.Exp(-now.Sub(b.updated).Seconds() / quotaWindow.Seconds())
	b.original, b.compressed = b.original*decay+float64(original), b.compressed*decay+float64(compressed)
	b.measured, b.updated = int64(b.compressed*b.horizon.Seconds()/(quotaWindow+pause).Seconds()), now
	if pause >= minReportedThrottle || (b.isThrottled() && b.measured > b.floor) {
		b.floor = min(max(b.measured, minBudgetFloor), maxBudgetFloor)
	}
}

// isThrottled reports whether the connector is known to have a quota.
func (b *sendBudget) isThrottled() bool { return b.floor > 0 }

// limit returns the allowed size of the unacknowledged records, before compression.
func (b *sendBudget) limit(now time.Time) int64 {
	limit := cmp.Or(b.floor, maxBudgetFloor)
	if now.Sub(b.updated) < quotaWindow {
		limit = max(limit, b.measured)
	}
	if b.original > b.compressed {
		return int64(float64(limit) * b.original / b.compressed)
	}
	return limit
}

// knownQuota holds the measurements that a throttled session passes to the connector's next one.
type knownQuota struct {
	floor       int64
	pausedUntil time.Time
}

func (t *Transactional) saveBudget() {
	if b, c, now := &t.batcher.budget, t.k.client, time.Now(); b.isThrottled() {
		// The broker forgets a request after its window and one more sample.
		pause := min(c.throttle.longest(now), quotaWindow+2*time.Second)
		c.seen.knownQuotas().Store(t.cfg.Connector, knownQuota{b.floor, now.Add(pause)})
	}
}

// restoreBudget must precede the first request.
func (t *Transactional) restoreBudget() {
	stored, _ := t.k.client.seen.knownQuotas().Load(t.cfg.Connector)
	known, _ := stored.(knownQuota)
	t.batcher.budget = sendBudget{horizon: min(t.cfg.Timeout/6, quotaWindow), floor: known.floor}
	t.k.client.throttle.latest = known.pausedUntil
}

func (g *txnBatcher) recordAcknowledged(b *batch, now time.Time) {
	b.interval.acknowledged += int64(b.uncompressedSize())
	g.budget.record(b.uncompressedSize(), len(b.buf), g.k.client.throttle.longest(now), now)
}

// closeIfThrottled keeps the next source transaction out of a Kafka transaction that has spent time
// in pauses.
func (g *txnBatcher) closeIfThrottled() {
	in := g.active
	if in != nil && !in.closed && g.state != nil && g.k.ledger.tail == 0 && g.k.client.throttle.longest(in.began) >= minReportedThrottle {
		g.closeAtBoundary()
	}
}

// limitsSourceTransaction reports whether the budget also applies within a source transaction. That
// starts the Kafka transaction early, which helps only if it can be split.
func (g *txnBatcher) limitsSourceTransaction() bool { return g.limits.split && g.budget.isThrottled() }

// exceedsBudget reports whether Append must wait for Kafka.
func (g *txnBatcher) exceedsBudget(now time.Time) bool {
	l := &g.k.ledger
	if l.tail > 0 && !g.limitsSourceTransaction() {
		return false
	}
	var unacknowledged int64
	for _, in := range l.intervals {
		if in.pending > 0 {
			unacknowledged += in.bytes - in.acknowledged
		}
	}
	return unacknowledged > g.budget.limit(now)
}

// streamSize returns the size above which a source transaction is not expected to end soon.
func (g *txnBatcher) streamSize() int64 {
	if g.limitsSourceTransaction() {
		return min(g.limits.stream, g.budget.limit(g.budget.updated))
	}
	return g.limits.stream
}
