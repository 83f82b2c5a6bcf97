package bench

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
)

// measures are what one run gave, by unit.
type measures map[string]float64

// report prints what was measured, and remembers it.
type report struct {
	out      io.Writer
	names    []string // of benchmarks, in their order
	rivals   []string
	measured map[string]map[string]series // by benchmark and contestant, round by round
}

func newReport(out io.Writer) *report {
	return &report{out: out, measured: map[string]map[string]series{}}
}

// machine prints the lines by which benchstat keeps machines apart.
func (r *report) machine() {
	info, _ := os.ReadFile("/proc/cpuinfo")
	model := regexp.MustCompile(`model name\s*: (.*)`).FindSubmatch(info)
	r.printf("goos: %s\ngoarch: %s\npkg: cdcd/internal/suite/bench\ncpu: %s\n", runtime.GOOS, runtime.GOARCH, bytes.Join(model[min(1, len(model)):], nil))
}

// add prints a run as go test prints benchmarks.
func (r *report) add(benchmark, by string, m measures) {
	runs := r.measured[benchmark]
	if runs == nil {
		runs = map[string]series{}
		r.names, r.measured[benchmark] = append(r.names, benchmark), runs
	}
	if by != ours && !slices.Contains(r.rivals, by) {
		r.rivals = append(r.rivals, by)
	}
	runs[by] = append(runs[by], m)
	name := fmt.Sprintf("Benchmark%s/by=%s-%d", benchmark, by, runtime.GOMAXPROCS(0))
	r.printf("%-62s%s\n", name, testing.BenchmarkResult{N: 1, Extra: m})
}

// quantities are the rows of the table, for the units that a benchmark has.
var quantities = []struct {
	unit, label string
	of          float64 // how many of the unit the table's has
}{
	{"records/s", "records/s", 1},
	{"ns/op", "ms", 1e6},
	{"p99-ns", "ms, p99", 1e6},
	{"cpu-s", "CPU s", 1},
	{"cpu-%", "CPU %", 1},
	{"MB", "MB", 1},
}

// table prints cdcd's medians, and how many times better it is than each rival, in
// Markdown.
func (r *report) table() {
	slices.Sort(r.rivals)
	var text strings.Builder
	row := func(cells ...string) { text.WriteString("| " + strings.Join(cells, "\t| ") + "\t|\n") }
	row(append([]string{"benchmark", "", ours}, r.rivals...)...)
	text.WriteString(strings.Repeat("|---", 3+len(r.rivals)) + "|\n")
	for _, name := range r.names {
		own := r.measured[name][ours]
		for _, q := range quantities {
			if len(own) == 0 || own[0][q.unit] == 0 || q.unit == "ns/op" && own[0]["records/s"] > 0 {
				continue
			}
			cells := []string{name, q.label, digits(median(own.column(q.unit)) / q.of)}
			for _, by := range r.rivals {
				cells = append(cells, ratio(q.unit, own, r.measured[name][by]))
			}
			row(cells...)
		}
	}
	r.printf("\nWhat cdcd does, and how many times better that is than each rival: the median of the rounds (the worst to the best)\n\n")
	w := tabwriter.NewWriter(r.out, 0, 0, 1, ' ', 0)
	_, _ = io.WriteString(w, text.String())
	_ = w.Flush()
}

// printf prints to where nobody could be told that it failed.
func (r *report) printf(format string, args ...any) { _, _ = fmt.Fprintf(r.out, format, args...) }

// series are the runs of a contestant, round by round.
type series []measures

func (s series) column(unit string) (values []float64) {
	for _, m := range s {
		values = append(values, m[unit])
	}
	return values
}

// ratio compares a unit round by round; of a speed, more is better.
func ratio(unit string, own, rival series) string {
	var times []float64
	for i := range min(len(own), len(rival)) {
		x := rival[i][unit] / own[i][unit]
		if unit == "records/s" {
			x = 1 / x
		}
		times = append(times, x)
	}
	if len(times) == 0 || rival[0][unit] == 0 {
		return ""
	}
	return fmt.Sprintf("%s (%s to %s)", digits(median(times)), digits(slices.Min(times)), digits(slices.Max(times)))
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}

// digits prints a number with as many digits as can be trusted.
func digits(v float64) string {
	switch {
	case v >= 100:
		return fmt.Sprintf("%.0f", v)
	case v >= 10:
		return fmt.Sprintf("%.1f", v)
	default:
		return fmt.Sprintf("%.2f", v)
	}
}
