package progress

import (
	"math"
	"testing"
	"time"
)

func TestLatency_Buckets(t *testing.T) {
	var l Latency
	l.RecordRead(1, []int64{9e6, 9_998_000, 9_998_500, 11e6}) // the last one is ahead of this clock
	l.RecordRead(2, []int64{11e6})
	l.RecordCommit(1, time.Unix(10, 0))
	count, sum, buckets := l.Histogram()
	if count != 4 || math.Abs(sum-1.0035) > 1e-9 || buckets[.005] != 3 || buckets[.5] != 3 || buckets[1] != 4 {
		t.Errorf("got count %d, sum %v, buckets %v", count, sum, buckets)
	}
	if n := testing.AllocsPerRun(10, func() {
		l.RecordRead(3, []int64{1e6, 2e6})
		l.RecordCommit(3, time.Unix(12, 0))
	}); n != 0 {
		t.Errorf("a batch allocates %v times", n)
	}
}

func TestLatency_LongOutage(t *testing.T) {
	const n = 100_000
	var l Latency
	for i := range int64(n) {
		l.RecordRead(uint64(i+1), []int64{i * 1e6})
	}
	if len(l.pending) > maxGroups {
		t.Errorf("%d groups are pending", len(l.pending))
	}
	l.RecordCommit(n, time.Unix(n, 0))
	if count, sum, buckets := l.Histogram(); count != n || math.Abs(sum-n*(n+1)/2) > 1e-3 || buckets[60] != 60 {
		t.Errorf("got count %d, sum %v, buckets %v", count, sum, buckets)
	}
}
