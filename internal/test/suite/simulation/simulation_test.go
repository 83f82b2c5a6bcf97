package simulation

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqlsim"
	"cdcd/textfile"
)

const (
	defaultRuns   = 160 // about 15 seconds on one core
	hangTimeout   = 3 * time.Minute
	shrinkTimeout = 30 * time.Second
)

// TestSimulation runs the scenarios of consecutive seeds. See docs/internals/simulation.md.
func TestSimulation(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(800))
	first, runs, deadline := chooseSeeds(t)
	maxFailures := int64(daemontest.Setting(t, "CDCD_FAILURES", 1))
	var (
		next, failures atomic.Int64
		mu             sync.Mutex
		wg             sync.WaitGroup
	)
	total, finished, began := newTally(), 0, time.Now()
	for range runtime.GOMAXPROCS(0) {
		wg.Go(func() {
			for i := next.Add(1); failures.Load() < maxFailures && (i <= runs || time.Now().Before(deadline)); i = next.Add(1) {
				seed := first + uint64(i) - 1
				s := generate(seed)
				r := simulate(t, s)
				if len(r.violations) > 0 && failures.Add(1) <= maxFailures {
					t.Errorf("CDCD_SEED=%d fails after %d runs and %v. %s", seed, i, time.Since(began).Round(time.Second), explainFailure(t, s, r)) //nolint:forbidigo // only printed
				}
				mu.Lock()
				total.add(r)
				finished++
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	if !t.Failed() || maxFailures > 1 {
		t.Logf("%d runs in %v on %d cores. The runs with each event:\n%s", finished, time.Since(began).Round(time.Second), runtime.GOMAXPROCS(0), total)
	}
}

// chooseSeeds returns the first seed, and a number of runs or a deadline.
func chooseSeeds(t *testing.T) (first uint64, runs int64, deadline time.Time) {
	t.Helper()
	text := os.Getenv("CDCD_SIMULATE")
	if text == "" {
		return 1, defaultRuns, time.Time{}
	}
	d, err := time.ParseDuration(text)
	if err != nil {
		t.Fatalf("CDCD_SIMULATE: %v", err)
	}
	return daemontest.Seed(t), 1, time.Now().Add(d)
}

func simulate(t *testing.T, s scenario) result {
	t.Helper()
	return runWatched(t, s, newBackend(mysqlsim.Start))
}

// runWatched ends the process if virtual time stands still, as in a busy loop or behind a mutex.
func runWatched(t *testing.T, s scenario, b backend) result {
	t.Helper()
	defer time.AfterFunc(hangTimeout, func() {
		debug.SetTraceback("all")
		panic("this scenario hangs in real time:\n" + s.String())
	}).Stop()
	return run(t, s, b)
}

// explainFailure shrinks a failing scenario, and returns it with its log.
func explainFailure(t *testing.T, s scenario, r result) string {
	t.Helper()
	property, deadline := r.violations[0].property, time.Now().Add(shrinkTimeout)
	s = shrink(s, func(candidate scenario) bool {
		if time.Now().After(deadline) {
			return false
		}
		next := simulate(t, candidate)
		fails := len(next.violations) > 0 && next.violations[0].property == property
		if fails {
			r = next
		}
		return fails
	})
	return fmt.Sprintf("%s\n\nTo keep the shrunk scenario as a test, save it as testdata/NAME.txt:\n\n%s", describe(r), s)
}

// describe returns the log and the first violations of a run.
func describe(r result) string {
	lines := slices.Clone(r.log)
	for _, v := range r.violations[:min(len(r.violations), 3)] {
		lines = append(lines, "VIOLATION "+v.String())
	}
	return "The log:\n" + strings.Join(lines, "\n")
}

// TestKept runs the scenarios in testdata, or the files that match CDCD_SCENARIO.
func TestKept(t *testing.T) {
	pattern, chosen := os.LookupEnv("CDCD_SCENARIO")
	if !chosen {
		pattern = "testdata/*.txt"
	}
	for path, s := range readScenarios(t, pattern) {
		t.Run(path, func(t *testing.T) {
			if r := simulate(t, s); len(r.violations) > 0 {
				t.Error(describe(r))
			} else if chosen {
				t.Log(describe(r))
			}
		})
	}
}

// readScenarios returns scenarios by the names of their files. One that names no server also runs on MariaDB.
func readScenarios(t *testing.T, pattern string) map[string]scenario {
	t.Helper()
	scenarios := map[string]scenario{}
	for _, path := range must(filepath.Glob(pattern)) {
		name, text := strings.TrimSuffix(filepath.Base(path), ".txt"), string(textfile.Decode(must(os.ReadFile(path))))
		s, err := parseScenario(text)
		if err != nil {
			t.Fatalf("%s: %v", path, err)
		}
		scenarios[name] = s
		if !strings.Contains(text, "server=") {
			scenarios[name+"/mariadb"] = scenario{must(s.settings.with("server=mariadb")), s.steps}
		}
	}
	if len(scenarios) == 0 {
		t.Fatalf("no file matches %s", pattern)
	}
	return scenarios
}
