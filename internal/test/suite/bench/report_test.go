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

// measures contains the results of one run, by unit.
type measures map[string]float64

// report prints and stores the results.
type report struct {
	out      io.Writer
	names    []string // benchmark names, in the order of their runs
	rivals   []string
	measured map[string]map[string]series // by benchmark and contestant, round by round
}

func newReport(out io.Writer) *report {
	return &report{out: out, measured: map[string]map[string]series{}}
}

// printMachine prints the header by which benchstat distinguishes machines.
func (r *report) printMachine() {
	info, _ := os.ReadFile("/proc/cpuinfo")
	model := regexp.MustCompile(`model name\s*: (.*)`).FindSubmatch(info)
	r.printf("goos: %s\ngoarch: %s\npkg: cdcd/internal/test/suite/bench\ncpu: %s\n", runtime.GOOS, runtime.GOARCH, bytes.Join(model[min(1, len(model)):], nil))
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

// quantity is a table row for each benchmark that reports its unit.
type quantity struct {
	unit, label string
	divisor     float64 // converts the unit to that of the label
}

var quantities = []quantity{
	{"records/s", "records/s", 1},
	{"ns/op", "ms", 1e6},
	{"p99-ns", "ms, p99", 1e6},
	{"cpu-s", "CPU s", 1},
	{"broker-cpu-s", "broker CPU s", 1},
	{"cpu-%", "CPU %", 1},
	{"broker-cpu-%", "broker CPU %", 1},
	{"total-cpu-%", "total CPU %", 1},
	{"requests/s", "requests/s", 1},
	{"log-B/record", "log bytes/record", 1},
	{"MB", "MB", 1},
	{"extra-MB", "extra MB", 1},
	{"work-B/key", "work bytes/key", 1},
	{"binlog-%", "% of the binlog", 1},
}

// printTables prints the medians and the ratios in Markdown.
func (r *report) printTables() {
	r.printTable("Medians of the rounds", func(q quantity, _, rival series) string { return q.formatMedian(rival) })
	r.printTable("cdcd's medians, and how many times better cdcd is than each rival: median (worst to best round)",
		func(q quantity, own, rival series) string { return ratio(q.unit, own, rival) })
}

func (q quantity) formatMedian(s series) string {
	if len(s) == 0 || s[0][q.unit] == 0 {
		return ""
	}
	values := s.column(q.unit)
	text := digits(median(values) / q.divisor)
	if s[0]["p99-ns"] > 0 && q.divisor > 1 { // a latency, whose spread is a result too
		text += fmt.Sprintf(" (%s to %s)", digits(slices.Min(values)/q.divisor), digits(slices.Max(values)/q.divisor))
	}
	return text
}

func (r *report) printTable(title string, rivalCell func(q quantity, own, rival series) string) {
	slices.Sort(r.rivals)
	var text strings.Builder
	row := func(cells ...string) { text.WriteString("| " + strings.Join(cells, "\t| ") + "\t|\n") }
	row(append([]string{"benchmark", "", ours}, r.rivals...)...)
	text.WriteString(strings.Repeat("|---", 3+len(r.rivals)) + "|\n")
	for _, name := range r.names {
		own := r.measured[name][ours]
		for _, q := range quantities {
			if len(own) == 0 || own[0][q.unit] == 0 || (q.unit == "ns/op" && own[0]["records/s"] > 0) {
				continue
			}
			cells := []string{name, q.label, q.formatMedian(own)}
			for _, by := range r.rivals {
				cells = append(cells, rivalCell(q, own, r.measured[name][by]))
			}
			row(cells...)
		}
	}
	r.printf("\n%s\n\n", title)
	w := tabwriter.NewWriter(r.out, 0, 0, 1, ' ', 0)
	_, _ = io.WriteString(w, text.String())
	_ = w.Flush()
}

// printf ignores write errors, because there is no other output to report them to.
func (r *report) printf(format string, args ...any) { _, _ = fmt.Fprintf(r.out, format, args...) }

// series contains a contestant's results, by round.
type series []measures

func (s series) column(unit string) (values []float64) {
	for _, m := range s {
		values = append(values, m[unit])
	}
	return values
}

// ratio compares a unit round by round. Lower values are better, except for records/s.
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

// digits formats a number with about three significant digits.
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
