package simulation

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/oracle/known"
)

// reachKnown returns a scenario that avoids only the faults whose switch is on.
func reachKnown(s scenario, switches known.Switches) scenario {
	for _, fault := range knownFaults() {
		if !switches[fault] {
			s.settings = must(s.settings.with(fault + "=reach"))
		}
	}
	return s
}

// TestKnown requires that each scenario in testdata/known fails as its comment states, and passes with the switches.
func TestKnown(t *testing.T) {
	unshown := knownFaults()
	for name, s := range readScenarios(t, "testdata/known/*.txt") {
		unshown = slices.DeleteFunc(unshown, func(fault string) bool { return s.settings[fault] == "reach" })
		t.Run(name, func(t *testing.T) {
			text := must(os.ReadFile("testdata/known/" + strings.TrimSuffix(name, "/mariadb") + ".txt"))
			want := lastOf(regexp.MustCompile(`(?m)^# Fails with: ([ \w]+)`).FindStringSubmatch(string(text)))
			switch r := simulate(t, s); {
			case r.violations == nil:
				t.Error("the scenario passes; if the fault is fixed, remove its switch, and move the file to testdata")
			case r.violations[0].property != want:
				t.Errorf("want the violation %q. %s", want, describe(r))
			}
			for _, fault := range knownFaults() {
				s.settings = must(s.settings.with(fault + "=avoid"))
			}
			if r := simulate(t, s); r.violations != nil {
				t.Errorf("the switch does not avoid the fault. %s", describe(r))
			}
		})
	}
	if len(unshown) > 0 {
		t.Errorf("no scenario shows the faults %v", unshown)
	}
}
