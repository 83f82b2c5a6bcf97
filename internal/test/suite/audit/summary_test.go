package audit

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/suite/audit/oracle"
)

// tally counts what the runs have drawn, compared and found. It is safe for concurrent use.
type tally struct {
	mu       sync.Mutex
	counts   map[string]map[string]int
	findings map[string][]string // the paths of scenarios, by check and suspects
}

func newTally() *tally {
	return &tally{counts: map[string]map[string]int{}, findings: map[string][]string{}}
}

func (y *tally) count(group, name string) { y.add(group, name, 1) }

func (y *tally) add(group, name string, n int) {
	y.mu.Lock()
	defer y.mu.Unlock()
	if y.counts[group] == nil {
		y.counts[group] = map[string]int{}
	}
	y.counts[group][name] += n
}

func (y *tally) countComparisons(o observation, compared map[string]oracle.Comparison) {
	for _, t := range o.tables {
		y.add("keys compared", o.name, compared[t.Name].Len())
		differs := compared[t.Name].Differs()
		if differs {
			y.count("topics that differed", o.name)
		}
		if o.report(t.Name).IsUnverified() {
			y.count("unverified topics", o.name+map[bool]string{true: " and different"}[differs])
		}
	}
}

var fallbackReason = regexp.MustCompile(`cannot repair a topic by key.*"error": ?"(?:table \S+ )?([^":,]*)`)

// countKeyed reads the log of a streaming phase, which usually ends before a scan starts.
func (y *tally) countKeyed(log string) {
	for line := range strings.Lines(log) {
		switch reason := fallbackReason.FindStringSubmatch(line); {
		case reason != nil:
			y.count("fallbacks to a scan", reason[1])
		case strings.Contains(line, "repaired keys") && relativeTable.MatchString(line):
			y.count("repairs by key", "of looked-up children")
		case strings.Contains(line, "repaired keys"):
			y.count("repairs by key", "of other tables")
		}
	}
}

// relativeTable matches the tables that only cascades damage.
var relativeTable = regexp.MustCompile(`\.(posts|notes|items)\b`)

// saveFailure writes a file for a failure, and returns its path.
func saveFailure(t *testing.T, name, text string) string {
	t.Helper()
	path, err := fetch.SaveFailure("audit-"+name, text)
	must(t, err)
	return path
}

// saveScenario saves a family's steps and the node's log. It returns the path of the former.
func saveScenario(seed uint64, f *family, comment string) string {
	saveFailure(f.run.t, fmt.Sprintf("%d.log", seed), f.run.connector.node.Log.String())
	return saveFailure(f.run.t, fmt.Sprintf("%d-%s.txt", seed, f.name), fmt.Sprintf("# %s\n%s", strings.ReplaceAll(comment, "\n", " "), f.history))
}

// addFinding saves and logs the finding of a family.
func (y *tally) addFinding(seed uint64, f *family, suspects []string) {
	f.history.Fails = f.finding.Check
	group := fmt.Sprintf("%s %v", f.finding.Check, suspects)
	path := saveScenario(seed, f, group+": "+f.finding.Text)
	f.run.t.Logf("%s: %s\n%s", group, f.finding.Text, path)
	y.mu.Lock()
	defer y.mu.Unlock()
	y.findings[group] = append(y.findings[group], path)
}

// minimums contains the least traffic for every hundred rounds of a family.
var minimums = []struct {
	group, name string
	count       int
}{
	{"steps", "sql", 100},
	{"records", streaming.name, 100},
	{"keys compared", streaming.name, 400},
	{"topics that differed", streaming.name, 4},
	{"records", automatic.name, 10},
}

// listShortfalls describes the traffic that is too low for a pass to mean anything.
func (y *tally) listShortfalls() (texts []string) {
	rounds := max(y.counts["total"]["family rounds"], 50)
	for _, m := range minimums {
		if got, want := y.counts[m.group][m.name], m.count*rounds/100; got < want {
			texts = append(texts, fmt.Sprintf("%s (%s): got %d, want at least %d", m.group, m.name, got, want))
		}
	}
	return texts
}

// summarize must follow all runs.
func (y *tally) summarize(t *testing.T) {
	t.Helper()
	for _, group := range slices.Sorted(maps.Keys(y.counts)) {
		var items []string
		for _, name := range slices.Sorted(maps.Keys(y.counts[group])) {
			items = append(items, fmt.Sprintf("%s %d", name, y.counts[group][name]))
		}
		t.Logf("%s: %s", group, strings.Join(items, ", "))
	}
	for _, text := range y.listShortfalls() {
		t.Errorf("too little traffic: %s", text)
	}
	for _, group := range slices.Sorted(maps.Keys(y.findings)) {
		t.Errorf("%3d × %s, first in %s", len(y.findings[group]), group, y.findings[group][0])
	}
}

func TestTally_RequiresTraffic(t *testing.T) {
	y := newTally()
	y.add("total", "family rounds", 100)
	for i, m := range minimums {
		y.add(m.group, m.name, m.count-1)
		if got := y.listShortfalls(); len(got) != len(minimums)-i {
			t.Errorf("with %d minimums reached, got %q", i, got)
		}
		y.count(m.group, m.name)
	}
}
