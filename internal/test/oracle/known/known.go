// Package known selects the known faults of the product that a generated test avoids.
//
// No checker excuses such a fault. It has a kept scenario that must fail, and a named switch that keeps the
// generator away from it. The fix removes the switch, and turns the scenario into one that must pass.
package known

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// Variable lists the faults that a generator may reach, separated by commas, or is "all".
const Variable = "CDCD_KNOWN"

// Switches contains the names of the faults that a generator avoids.
type Switches map[string]bool

// Load returns the switches of a suite's faults, without those that [Variable] lists.
func Load(t testing.TB, faults ...string) Switches {
	t.Helper()
	s, err := parse(os.Getenv(Variable), faults)
	if err != nil {
		t.Fatalf("%s: %v", Variable, err)
	}
	return s
}

func parse(list string, faults []string) (Switches, error) {
	reachable, s := strings.Fields(strings.ReplaceAll(list, ",", " ")), Switches{}
	for _, name := range reachable {
		if name != "all" && !slices.Contains(faults, name) {
			return nil, fmt.Errorf("unknown fault %q; use all, or some of %s", name, strings.Join(faults, ", "))
		}
	}
	for _, name := range faults {
		if !slices.Contains(reachable, name) && !slices.Contains(reachable, "all") {
			s[name] = true
		}
	}
	return s, nil
}
