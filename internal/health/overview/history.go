package overview

import (
	"math"
	"slices"
	"strings"
	"time"

	"cdcd/cluster"
	"cdcd/internal/health/status"
)

const (
	maxSamples = int(status.HistoryLength / status.SampleInterval)
	maxErrors  = 20
	// maxTextBytes limits an error that is kept, or that is added to a heartbeat.
	maxTextBytes = 1024
	// missing marks an unknown figure, because JSON has no NaN.
	missing = -1
)

// point holds the rate and the lag of one interval.
type point [2]float32

// History holds a node's observations of a connector. Nodes exchange it as JSON.
type History struct {
	End    int64                `json:"end"`    // the slot of the last point
	Points []point              `json:"points"` // consecutive, oldest first
	Errors []status.RecentError `json:"errors"` // newest first; never modified in place

	counter     status.RowCounter // the last one sampled
	counterSlot int64
	failure     string // the error in the last view, or ""
}

// slotOf numbers the sample intervals, equally on all nodes.
func slotOf(t time.Time) int64 { return t.UnixNano() / int64(status.SampleInterval) }

// pointAt returns nil if the slot is outside the history.
func (h *History) pointAt(slot int64) *point {
	if age := h.End - slot; age >= 0 && age < int64(len(h.Points)) {
		return &h.Points[len(h.Points)-1-int(age)]
	}
	return nil
}

// advanceTo makes the history end at a slot, which is earlier if the clock was set back.
func (h *History) advanceTo(slot int64) {
	var shifted [maxSamples]point
	for i := range shifted {
		shifted[i] = point{missing, missing}
		if p := h.pointAt(slot - int64(maxSamples-1-i)); p != nil {
			shifted[i] = *p
		}
	}
	h.Points = append(h.Points[:0], shifted[:]...)
	h.End = slot
}

func (h *History) addSample(v cluster.View, o observation, slot int64) {
	h.advanceTo(slot)
	if lag := o.lag(); lag != nil {
		h.pointAt(slot)[1] = float32(*lag)
	}
	first := slot
	if o.Run != nil && o.Run.Counter.ID == h.counter.ID {
		// The counter also covers the samples that were missed.
		first = max(min(h.counterSlot+1, slot), slot-int64(maxSamples-1))
	}
	if rate, known := h.measureRate(v, o, slot); known {
		for s := first; s <= slot; s++ {
			h.pointAt(s)[0] = float32(rate)
		}
		h.counterSlot = slot
	}
}

// measureRate returns the average rate since the previous sample. It subtracts counters, so that it
// misses no burst, and never subtracts those of different assignments.
func (h *History) measureRate(v cluster.View, o observation, slot int64) (rate float64, known bool) {
	before, now := h.counter, o.run.Counter
	if o.Run != nil && now.ID == before.ID {
		if now.Millis <= before.Millis {
			return 0, false
		}
		h.counter = now
		return rateBetween(before, now), true
	}
	for _, r := range v.NodeReports {
		if last := valueOrZero(r).Ended[o.name]; last.ID == before.ID && last.Rows > before.Rows {
			h.counter = last
			rate = float64(last.Rows-before.Rows) / (status.SampleInterval.Seconds() * float64(max(1, slot-h.counterSlot)))
		}
	}
	if o.Run == nil {
		return rate, rate > 0 || o.Target != stateRunning
	}
	h.counter = now
	if now.Millis > 2*status.SampleInterval.Milliseconds() { // counting started before the previous sample
		return rate + o.run.RowsPerSecond, true
	}
	return rate + 1000*float64(now.Rows)/float64(max(now.Millis, status.SampleInterval.Milliseconds())), true
}

func rateBetween(from, to status.RowCounter) float64 {
	return 1000 * float64(to.Rows-from.Rows) / float64(to.Millis-from.Millis)
}

// listSamples starts with the first sample of the last hour that has a known figure.
func (h *History) listSamples(now time.Time) []status.Sample {
	figure := func(f float32) float64 {
		if f < 0 {
			return math.NaN()
		}
		return float64(f)
	}
	samples := make([]status.Sample, 0, len(h.Points))
	for i, p := range h.Points {
		at := time.Unix(0, (h.End-int64(len(h.Points)-1-i))*int64(status.SampleInterval))
		if len(samples) > 0 || (p != (point{missing, missing}) && now.Sub(at) <= status.HistoryLength) {
			samples = append(samples, status.Sample{Time: at, RowsPerSecond: figure(p[0]), LagSeconds: figure(p[1])})
		}
	}
	return samples
}

// fillFrom adds the samples and errors of another node that this history lacks.
func (h *History) fillFrom(other History, slot int64) {
	h.advanceTo(slot)
	for age := range int64(maxSamples) {
		if own, p := h.pointAt(slot-age), other.pointAt(slot-age); p != nil && *own == (point{missing, missing}) {
			*own = *p
		}
	}
	h.Errors = mergeErrors(other.Errors, h.Errors) // only the other node saw a current error begin
}

// clone returns a copy with the newest errors that fit into the given size, and at least one.
func (h *History) clone(errorBytes int) History {
	n := 0
	for ; n < len(h.Errors); n++ {
		if errorBytes -= len(h.Errors[n].Message); errorBytes < 0 && n > 0 {
			break
		}
	}
	return History{End: h.End, Points: slices.Clone(h.Points), Errors: h.Errors[:n]}
}

// noteFailure records the problem of a failing connector or archive. One that persists counts once.
func (h *History) noteFailure(s status.Summary, now time.Time) {
	previous := h.failure
	// Every connector is briefly unassigned when it is created or resumed.
	isFailing := s.Health == status.Failing && s.State != stateUnassigned
	archiveFails := s.Cause.Code.Area() == "archive" && s.Cause.Code != "archive.lag"
	h.failure = textIf(isFailing || archiveFails, clip(s.Problem))
	if h.failure == "" || h.failure == previous {
		return
	}
	e := status.RecentError{Time: now, Count: 1, Node: s.Node, Message: h.failure, Code: s.Cause.Code}
	if i := indexError(h.Errors, e); i >= 0 {
		e.Count += h.Errors[i].Count
	}
	h.Errors = mergeErrors([]status.RecentError{e}, h.Errors)
}

// mergeErrors returns a new list, newest first. If both lists contain an error, it keeps the entry
// of the preferred one.
func mergeErrors(preferred, others []status.RecentError) []status.RecentError {
	all := slices.Clone(preferred)
	for _, e := range others {
		if indexError(preferred, e) < 0 {
			all = append(all, e)
		}
	}
	slices.SortStableFunc(all, func(a, b status.RecentError) int { return b.Time.Compare(a.Time) })
	return all[:min(len(all), maxErrors)]
}

// indexError ignores the prefix that a heartbeat adds to a message, and the part that may be shortened.
func indexError(all []status.RecentError, e status.RecentError) int {
	key := func(message string) string {
		message = strings.TrimPrefix(strings.TrimPrefix(status.ErrorKey(message), "source: "), "sink: ")
		return message[:min(len(message), maxTextBytes/3)]
	}
	return slices.IndexFunc(all, func(other status.RecentError) bool {
		return other.Node == e.Node && key(other.Message) == key(e.Message)
	})
}

func clip(text string) string { return status.Shorten(text, maxTextBytes) }
