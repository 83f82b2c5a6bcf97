package watch

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Tally counts faults by kind and records the outage that each caused. Its methods may be
// called concurrently.
type Tally struct {
	// Title describes the measured durations. Set it before recording any.
	Title string

	mu      sync.Mutex // guards the fields below
	outages map[string][]time.Duration
	faults  map[string]int
}

// NewTally returns an empty Tally.
func NewTally() *Tally {
	return &Tally{Title: "outages: from the fault until a transaction committed after it has arrived", outages: map[string][]time.Duration{}, faults: map[string]int{}}
}

// Fault counts one fault of a kind.
func (y *Tally) Fault(kind string) {
	y.mu.Lock()
	defer y.mu.Unlock()
	y.faults[kind]++
}

// Outage records the duration of an outage.
func (y *Tally) Outage(kind string, d time.Duration) {
	y.mu.Lock()
	defer y.mu.Unlock()
	y.outages[kind] = append(y.outages[kind], d)
}

// Total returns the number of faults.
func (y *Tally) Total() int {
	y.mu.Lock()
	defer y.mu.Unlock()
	n := 0
	for _, k := range y.faults {
		n += k
	}
	return n
}

// Print logs the statistics as a table.
func (y *Tally) Print(t testing.TB) {
	t.Helper()
	t.Log(y.formatTable())
}

// formatTable returns one line for each kind of fault, and a total.
func (y *Tally) formatTable() string {
	y.mu.Lock()
	defer y.mu.Unlock()
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n%-44s %6s %9s %9s %9s\n", y.Title, "fault", "times", "p50", "p99", "max")
	var all []time.Duration
	faults := 0
	for _, kind := range slices.Sorted(maps.Keys(y.faults)) {
		writeRow(&b, kind, y.faults[kind], y.outages[kind])
		all = append(all, y.outages[kind]...)
		faults += y.faults[kind]
	}
	writeRow(&b, "all", faults, all)
	return b.String()
}

func writeRow(b *strings.Builder, kind string, n int, outages []time.Duration) {
	slices.Sort(outages)
	at := func(percent int) time.Duration {
		if len(outages) == 0 {
			return 0
		}
		return outages[min(len(outages)-1, len(outages)*percent/100)].Round(time.Millisecond)
	}
	fmt.Fprintf(b, "%-44s %6d %9s %9s %9s\n", kind, n, at(50), at(99), at(100))
}
