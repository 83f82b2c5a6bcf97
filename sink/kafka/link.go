package kafka

import (
	"slices"
	"sync"
	"time"
)

// backlogRoundTrips is how many round trips a Kafka transaction lasts at least in a backlog.
// Its first batches and its commit leave the link idle for about four.
const backlogRoundTrips = 10

// roundTripMeter estimates the network's round-trip time as the fastest of the latest requests,
// which excludes most of the brokers' processing time. It is safe for concurrent use.
type roundTripMeter struct {
	mu      sync.Mutex // guards the following fields
	samples [8]time.Duration
	count   int
}

func (m *roundTripMeter) record(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.samples[m.count%len(m.samples)] = d
	m.count++
}

// estimate returns 0 before the first request.
func (m *roundTripMeter) estimate() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Min(m.samples[:min(max(m.count, 1), len(m.samples))])
}

// spread returns the median and the second highest of the latest samples. Missing ones count as 0.
func (m *roundTripMeter) spread() (median, high time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	sorted := m.samples
	slices.Sort(sorted[:])
	return sorted[len(sorted)/2-1], sorted[len(sorted)-2]
}

// throughputMeter measures how many uncompressed bytes Kafka acknowledges in backlogRoundTrips
// round trips. Buffering that much keeps the source busy during a commit.
type throughputMeter struct {
	bytes int64 // the latest result

	since   time.Time // start of the current measurement
	current int64
}

func (m *throughputMeter) record(n int, now time.Time, roundTrip time.Duration) {
	m.current += int64(n)
	if period, elapsed := backlogRoundTrips*roundTrip, now.Sub(m.since); elapsed > period {
		*m = throughputMeter{bytes: int64(float64(m.current) * float64(period) / float64(elapsed)), since: now}
	}
}
