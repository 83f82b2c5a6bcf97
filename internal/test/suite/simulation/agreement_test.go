package simulation

import (
	"fmt"
	"maps"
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

// compareBackends requires that the simulated server can produce an outcome of the real one. A scenario
// may have several outcomes, because retry delays and the order of goroutines vary.
func compareBackends(t *testing.T, s scenario, servers backend) {
	t.Helper()
	const realAttempts, simulatedAttempts = 3, 10
	s.settings = must(s.settings.with("visibility=0s")) // a real server has no such setting
	var got, want result
	for range realAttempts {
		if want = runWatched(t, s, servers); len(want.violations) > 0 {
			t.Fatalf("the scenario fails on the real server:\n%s\n%s", s, describe(want))
		}
		for range simulatedAttempts {
			if got = simulate(t, s); slices.Equal(listOutcome(got), listOutcome(want)) {
				return
			}
		}
	}
	t.Errorf("the outcomes differ (-real +simulated):\n%s\n%s\nREAL: %s\nSIMULATED: %s", cmp.Diff(listOutcome(want), listOutcome(got)), s, describe(want), describe(got))
}

// listOutcome returns the final tables, the verdict on each topic, and the stops and reports of a run.
func listOutcome(r result) []string {
	lines := slices.DeleteFunc(slices.Collect(maps.Keys(r.counts)), func(name string) bool {
		return !strings.HasPrefix(name, "stop ") && !strings.HasPrefix(name, "report ")
	})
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
	return lines
}
