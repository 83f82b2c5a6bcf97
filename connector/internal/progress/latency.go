package progress

import (
	"slices"
	"sync"
	"time"
)

// latencyBounds holds the upper bounds of the histogram's buckets, in seconds.
var latencyBounds = [...]float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30, 60, 300, 900, 3600}

const (
	// groupMicros is the time span of the transactions in a group, until groups are merged.
	groupMicros = 1000
	// maxGroups limits the pending groups to 512 KiB.
	maxGroups = 1 << 14
)

// Latency is a histogram of the time from the commit of a source transaction to the sink's commit.
// Unlike a prometheus.Histogram, it observes many transactions in one step. Boundaries are those
// of [CommitLag]. The methods are safe for concurrent use.
//
// One observation is one transaction with captured rows, whatever its size. Snapshot rows,
// heartbeats, DDL, aborted attempts and commits whose response was lost are not observed. A replayed
// transaction is observed again, and a negative latency counts as 0.
type Latency struct {
	mu      sync.Mutex                     // guards the fields below
	pending []commitGroup                  // in binlog order
	counts  [len(latencyBounds) + 1]uint64 // by bucket
	seconds float64
}

// commitGroup holds consecutive source transactions, which are observed with their mean time.
type commitGroup struct {
	boundary uint64  // the boundary that commits all of them
	first    int64   // the first commit time, in microseconds
	offsets  float64 // the sum of the commit times, each relative to first
	count    uint64
}

// merge adds the next group to g if it starts within span microseconds, and reports whether it did.
func (g *commitGroup) merge(next commitGroup, span int64) bool {
	offset := next.first - g.first
	if max(offset, -offset) >= span {
		return false
	}
	g.offsets += next.offsets + float64(offset)*float64(next.count)
	g.boundary, g.count = next.boundary, g.count+next.count
	return true
}

// RecordRead adds the commit times, in microseconds, of the transactions before a new boundary.
func (l *Latency) RecordRead(boundary uint64, commits []int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, micros := range commits {
		g := commitGroup{boundary: boundary, first: micros, count: 1}
		if i > 0 && l.pending[len(l.pending)-1].merge(g, groupMicros) {
			continue
		}
		if len(l.pending) == maxGroups {
			l.compactLocked()
		}
		l.pending = append(l.pending, g)
	}
}

// compactLocked merges the closest groups until at most half remain.
func (l *Latency) compactLocked() {
	for span := int64(groupMicros); len(l.pending) > maxGroups/2; span *= 2 {
		kept := l.pending[:1]
		for _, g := range l.pending[1:] {
			if !kept[len(kept)-1].merge(g, span) {
				kept = append(kept, g)
			}
		}
		l.pending = kept
	}
}

// RecordCommit observes the transactions up to a boundary.
func (l *Latency) RecordCommit(boundary uint64, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := 0
	for ; n < len(l.pending) && l.pending[n].boundary <= boundary; n++ {
		g := &l.pending[n]
		seconds := max(0, float64(now.UnixMicro()-g.first)-g.offsets/float64(g.count)) / 1e6
		bucket, _ := slices.BinarySearch(latencyBounds[:], seconds)
		l.counts[bucket] += g.count
		l.seconds += seconds * float64(g.count)
	}
	l.pending = slices.Delete(l.pending, 0, n)
}

// DiscardPending forgets the uncommitted transactions, which the next session reads again.
func (l *Latency) DiscardPending() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pending = nil
}

// Histogram returns the number and the sum of the observations, and the cumulative counts by upper
// bound.
func (l *Latency) Histogram() (count uint64, seconds float64, buckets map[float64]uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	buckets = make(map[float64]uint64, len(latencyBounds))
	for i, bound := range latencyBounds {
		count += l.counts[i]
		buckets[bound] = count
	}
	return count + l.counts[len(latencyBounds)], l.seconds, buckets
}
