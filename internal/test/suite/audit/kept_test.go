package audit

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/suite/audit/oracle"
	"cdcd/internal/test/suite/audit/scenario"
	"cdcd/internal/test/suite/audit/workload"
)

const keptFiles = "testdata/*.txt"

// readScenarios returns the scenarios by the names of their files, without the extension.
func readScenarios(t *testing.T, pattern string) map[string]scenario.Scenario {
	t.Helper()
	paths, err := filepath.Glob(pattern)
	if len(paths) == 0 {
		t.Fatalf("no file matches %s: %v", pattern, err)
	}
	all := map[string]scenario.Scenario{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		must(t, err)
		text, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), text)
		must(t, err)
		if all[strings.TrimSuffix(filepath.Base(path), ".txt")], err = scenario.Parse(string(text)); err != nil {
			t.Fatalf("%s: %v", path, err)
		}
	}
	return all
}

// TestKept replays the scenarios in testdata, or those that CDCD_SCENARIO matches. Those with equal
// settings share a connector.
func TestKept(t *testing.T) {
	t.Parallel()
	groups := map[scenario.Settings]map[string]scenario.Scenario{}
	for name, s := range readScenarios(t, cmp.Or(os.Getenv("CDCD_SCENARIO"), keptFiles)) {
		if groups[s.Settings] == nil {
			groups[s.Settings] = map[string]scenario.Scenario{}
		}
		groups[s.Settings][name] = s
	}
	kafka := kafkatest.Start(t, kafkatest.Config{})
	var runs sync.WaitGroup
	for settings, group := range groups {
		runs.Go(func() {
			t.Run(string(settings.Server)+" "+string(settings.Format), func(t *testing.T) { replay(startRun(t, findBinary(t), kafka, settings, newTally()), group) })
		})
	}
	runs.Wait()
}

// replay requires that each scenario ends with its expected finding, or with one of the alternatives.
func replay(r *run, scenarios map[string]scenario.Scenario, alternatives ...oracle.Check) {
	families, rounds := map[string]*family{}, 0
	for name, s := range scenarios {
		f := r.addFamily()
		f.play = func(round workload.Round) {
			if round.Number < len(s.Rounds) {
				f.Run(s.Rounds[round.Number]...)
			}
		}
		families[name], rounds = f, max(rounds, len(s.Rounds))
	}
	for n := range rounds {
		r.playRound(workload.Round{Number: n})
	}
	for name, f := range families {
		switch want, got := scenarios[name], f.finding; {
		case f.unreadable:
			r.t.Errorf("%s: the server cannot read a table", name)
		case got == nil && want.Fails != "":
			r.t.Errorf("%s passes; if the fault is fixed, remove its switch and the line \"fails %s\"", name, want.Fails)
		case got == nil:
		case (got.Check != want.Fails && !slices.Contains(alternatives, got.Check)) || len(f.history.Rounds) != len(want.Rounds):
			r.t.Errorf("%s: %s in round %d: %s", name, got.Check, len(f.history.Rounds), got.Text)
		default:
			r.t.Logf("%s fails as expected: %s: %s", name, got.Check, got.Text)
		}
	}
}

func TestKept_MatchSwitches(t *testing.T) {
	var failing []string
	for name, s := range readScenarios(t, keptFiles) {
		if s.Fails != "" {
			failing = append(failing, name)
		}
	}
	slices.Sort(failing)
	if want := slices.Sorted(slices.Values(workload.Faults())); !slices.Equal(failing, want) {
		t.Errorf("the failing scenarios are %v, but the switches are %v", failing, want)
	}
}
