package connector

import "time"

const (
	unpacedStarts    = 8 // the connectors that start at once
	minStartInterval = 50 * time.Millisecond
	maxStartInterval = 200 * time.Millisecond
	revocationMemory = 2 * time.Minute // how long a revocation affects starts
)

// startPacer spaces out the starts of connectors on a node that repeatedly loses its permission to run
// them. Hundreds of simultaneous starts can delay the node's heartbeats, which stops them all again.
type startPacer struct {
	revoked  time.Time
	interval time.Duration
	next     time.Time // when the next start would be due without unpacedStarts
}

// recordRevocation doubles the interval if the previous revocation is recent. A single one, as in an
// election, causes no delay. A revocation counts only if a start has preceded it.
func (p *startPacer) recordRevocation(now time.Time) {
	if p.next.IsZero() {
		return
	}
	next := startPacer{revoked: now}
	if now.Sub(p.revoked) < revocationMemory {
		next.interval = min(max(2*p.interval, minStartInterval), maxStartInterval)
	}
	*p = next
}

// reserve returns how long the next start must wait.
func (p *startPacer) reserve(now time.Time) time.Duration {
	if now.Sub(p.revoked) >= revocationMemory {
		p.interval, p.next = 0, now
	}
	queued := max(p.next.Sub(now), 0) + p.interval
	p.next = now.Add(queued)
	return max(queued-unpacedStarts*p.interval, 0)
}
