package daemon

import (
	"testing"
	"time"
)

// TestLoad_CounterRestarts covers a change of the metric tags, which replaces the counter.
func TestLoad_CounterRestarts(t *testing.T) {
	now := time.Now()
	l := loadAverage{bytes: 1 << 40, at: now, rate: 1e6}
	var rate float64
	for second := range uint64(600) {
		now = now.Add(time.Second)
		rate = l.update(1000*second, now)
	}
	if rate < 999 || rate > 1001 {
		t.Errorf("rate = %.0f, want 1000", rate)
	}
}
