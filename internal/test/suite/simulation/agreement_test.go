package simulation

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqlbridge"
)

// TestAgreement runs the same scenarios on the simulated and the real servers.
func TestAgreement(t *testing.T) {
	count := 4
	if daemontest.Everything() {
		count = 200
	}
	for _, flavor := range []string{"mysql", "mariadb"} {
		t.Run(flavor, func(t *testing.T) {
			t.Parallel()
			servers := newBackend(mysqlbridge.NewPool(t).Start)
			isFlavor := func(s scenario) bool { return strings.HasPrefix(s.settings["server"], flavor) }
			for seed, n := uint64(1), 0; n < count; seed++ {
				if s := generate(seed); isFlavor(s) {
					n++
					t.Run(fmt.Sprint(seed), func(t *testing.T) { compareBackends(t, s, servers) })
				}
			}
			for name, s := range readScenarios(t, "testdata/*.txt") {
				if isFlavor(s) && daemontest.Everything() {
					t.Run(name, func(t *testing.T) { compareBackends(t, s, servers) })
				}
			}
		})
	}
}

// compareBackends requires that the simulated server can produce the outcome of one real run. A scenario
// may have several outcomes, because the order of goroutines at one instant varies.
func compareBackends(t *testing.T, s scenario, servers backend) {
	t.Helper()
	const attempts = 10
	s.settings = must(s.settings.with("visibility=0s", "native-keys=off")) // the bridge cannot set them
	want := runWatched(t, s, servers)
	if len(want.violations) > 0 {
		t.Fatalf("the scenario fails on the real server:\n%s\n%s", s, describe(want))
	}
	var got result
	for range attempts {
		if got = simulate(t, s); slices.Equal(listOutcome(got), listOutcome(want)) {
			return
		}
	}
	t.Errorf("the outcomes differ (-real +simulated):\n%s\n%s\nREAL: %s\nSIMULATED: %s", cmp.Diff(listOutcome(want), listOutcome(got)), s, describe(want), describe(got))
}

// listOutcome returns the final tables, the verdict on each topic, and the stops, reports and marks of a run.
func listOutcome(r result) []string {
	lines := slices.DeleteFunc(slices.Collect(maps.Keys(r.counts)), func(name string) bool {
		return !strings.HasPrefix(name, "stop ") && !strings.HasPrefix(name, "report ")
	})
	for _, line := range r.log {
		lines = append(lines, listLoggedMarks(line)...)
	}
	for table, digest := range r.tables {
		lines = append(lines, "table "+table+" "+digest)
	}
	for topic, verdict := range r.topics {
		lines = append(lines, "topic "+topic+" "+verdict)
	}
	for _, v := range r.violations {
		lines = append(lines, v.String())
	}
	slices.Sort(lines)
	return slices.Compact(lines)
}

// listLoggedMarks returns the reason and the output of each mark that a line of the log sets.
func listLoggedMarks(line string) (marks []string) {
	if !strings.Contains(line, markedMessage) {
		return nil
	}
	fields := regexp.MustCompile(`reason=(\S+) .*?outputs=\[(.*?)]`).FindStringSubmatch(line)
	for output := range strings.FieldsSeq(strings.ReplaceAll(fields[2], " (", "(")) {
		marks = append(marks, "mark "+fields[1]+" "+output)
	}
	return marks
}
