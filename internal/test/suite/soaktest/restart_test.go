package soaktest

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/machine"
)

func TestRestart_CostIsIndependentOfPurgedDDL(t *testing.T) {
	w := newWorkload(t)
	d := daemontest.New(t, daemontest.Config{Kafka: w.kafka.Brokers()[0], Connectors: map[string]map[string]string{name: w.props}})
	d.Start()
	d.Ready()
	counts, restarts := []int{1000, 3000}, 1
	if daemontest.Everything() {
		counts, restarts = []int{1000, 100_000}, 9
	}
	var costs, peaks []float64
	for _, statements := range counts {
		w.churn("scratch", statements/2-w.tables)
		w.sync()
		d.Stop()
		w.purge(1)
		d.Start()
		d.Until(timeout, "the state topic is pruned", func() bool { return w.measureState() < 10_000 })
		cost, peak := measureRestarts(w, d, restarts)
		costs, peaks = append(costs, cost), append(peaks, peak)
	}
	if costs[1] > 1.2*costs[0] {
		t.Errorf("a restart allocates %.1f MB after %d statements", costs, counts)
	}
	if peaks[1] > 1.3*peaks[0] {
		t.Errorf("a restart has a peak RSS of %.1f MB after %d statements", peaks, counts)
	}

	// The pruned state topic replaces a lost data directory.
	d.Stop()
	if err := os.RemoveAll(filepath.Join(d.Dir, "data")); err != nil {
		t.Fatal(err)
	}
	d.Start()
	w.sync()
}

// measureRestarts prints the median costs of a restart, and returns its allocations and peak RSS.
func measureRestarts(w *workload, d *daemontest.Daemon, restarts int) (allocatedMB, peakMB float64) {
	var seconds, cpu, peak, total []float64
	for range restarts {
		d.Stop()
		began := time.Now()
		d.Start()
		d.Ready()
		seconds = append(seconds, time.Since(began).Seconds()) //nolint:forbidigo // only printed
		used, _ := machine.CPU(d.PID())
		rss, _ := machine.PeakRSS(d.PID())
		cpu, peak, total = append(cpu, used.Seconds()), append(peak, float64(rss)/megabyte), append(total, w.metric(d, allocated)/megabyte)
	}
	w.t.Logf("after %d statements: ready in %.3f s, %.2f s of CPU, peak %.1f MB, %.1f MB allocated, data directory %.1f MB, state topic %d bytes",
		2*w.tables, median(seconds), median(cpu), median(peak), median(total), float64(d.Size("data"))/megabyte, w.measureState())
	return median(total), median(peak)
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }
