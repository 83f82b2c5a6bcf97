package daemon

import (
	"math"
	"time"

	"cdcd/connector"
)

// loadWindow is the period over which a connector's read rate is averaged.
const loadWindow = 30 * time.Second

// loadAverage is the moving average of the bytes per second that a connector reads.
type loadAverage struct {
	bytes uint64
	at    time.Time
	rate  float64
}

// measureLoad updates and returns a connector's average read rate.
func (r *runner) measureLoad(run connector.Run) float64 {
	l, ok := r.loads[run.Name]
	if !ok {
		l = &loadAverage{bytes: run.SourceBytes, at: time.Now()}
		r.loads[run.Name] = l
	}
	return l.update(run.SourceBytes, time.Now())
}

func (l *loadAverage) update(bytes uint64, now time.Time) float64 {
	elapsed := now.Sub(l.at)
	if elapsed <= 0 {
		return l.rate
	}
	if bytes < l.bytes { // the counter restarts when the metric tags change
		l.bytes = 0
	}
	weight := 1 - math.Exp(-elapsed.Seconds()/loadWindow.Seconds())
	l.rate += weight * (float64(bytes-l.bytes)/elapsed.Seconds() - l.rate)
	l.bytes, l.at = bytes, now
	return l.rate
}
