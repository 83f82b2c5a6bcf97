package bench

import (
	"regexp"
	"strings"
	"testing"
)

// TestReport checks the benchstat lines, the medians, and that ratios compare runs of the same
// round.
func TestReport(t *testing.T) {
	var out strings.Builder
	r := newReport(&out)
	for _, round := range []struct{ own, rival measures }{
		{measures{"records/s": 100, "MB": 10}, measures{"records/s": 10, "MB": 40}},
		{measures{"records/s": 200, "MB": 10}, measures{"records/s": 100, "MB": 50}},
		{measures{"records/s": 300, "MB": 10}, measures{"records/s": 100, "MB": 5}},
	} {
		r.add("Backlog/shape=txn1", plain, round.rival)
		r.add("Backlog/shape=txn1", ours, round.own)
	}
	r.printTables()
	for _, line := range []string{
		`BenchmarkBacklog/shape=txn1/by=plain-\d+ +1\t +40\.00 MB\t +10\.00 records/s`,
		`\| Backlog/shape=txn1 +\| records/s +\| 200 +\| 3\.00 \(2\.00 to 10\.0\) +\|`,
		`\| Backlog/shape=txn1 +\| MB +\| 10\.0 +\| 40\.0 +\|`,
		`\| Backlog/shape=txn1 +\| MB +\| 10\.0 +\| 4\.00 \(0\.50 to 5\.00\) +\|`,
	} {
		if !regexp.MustCompile("(?m)^" + line + "$").MatchString(out.String()) {
			t.Errorf("no line %q in\n%s", line, out.String())
		}
	}
}
