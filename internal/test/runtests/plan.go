package main

import (
	"regexp"
	"slices"
	"strings"
)

// Tiers.
const (
	coreTier         = "core"         // make test
	raceTier         = "race"         // make test-race
	integrationsTier = "integrations" // make test-integrations
	allTiers         = "all"          // make test-all
)

// mainJob returns the tests of the suites that make test runs. They run cdcd against MySQL, MariaDB
// and Kafka. The other tests of the suites belong to make test-integrations.
func mainJob() map[string][]string {
	return map[string][]string{
		"cdcd/internal/test/suite/e2e":         {"TestResume_KilledUnderLoad", "TestSnapshot_KilledAmongSmallTables", "TestScripted_MainJob"},
		"cdcd/internal/test/suite/ddlfuzz":     {"TestRound"},
		"cdcd/internal/test/suite/clustertest": {"TestHeaders_Failovers", "TestPauses"},
	}
}

// job is a package to test.
type job struct {
	testPackage
	race     bool
	flags    []string // additional flags for the test binary
	required []string // tests that must pass
}

// plan returns the jobs of a tier. earlier holds the results of the preceding tiers, if any.
func (o options) plan(packages []testPackage, earlier *results) (jobs []job) {
	for _, p := range packages {
		j := job{testPackage: p, race: p.concurrent && o.tier != coreTier}
		if o.tier == raceTier && o.namesPackages() {
			j.race = !p.isSuite()
		}
		switch {
		case len(o.affected) > 0 && !slices.Contains(o.affected, "."+strings.TrimPrefix(p.ImportPath, "cdcd")):
			continue
		case o.only != "":
			j.flags = []string{"-test.run=" + namePattern(o.only)}
		case o.tier == coreTier && p.isSupplementary() && slices.Contains(o.patterns, "./..."):
			continue
		case o.tier == coreTier && p.isSuite():
			if j.required = mainJob()[p.ImportPath]; j.required == nil {
				continue
			}
			j.flags = []string{"-test.short", "-test.run=" + namePattern(j.required...)}
		case o.tier == coreTier:
			j.flags = []string{"-test.short"}
		case o.tier == raceTier && !j.race:
			continue
		case o.tier == integrationsTier && p.ImportPath == combinationPackage:
			j.race = false // a build with the race detector omits TestCombination
		case o.tier == integrationsTier:
			done, all := earlier.completed(p.ImportPath)
			if all && !p.isSuite() {
				continue
			}
			if len(done) > 0 {
				j.flags = []string{"-test.skip=" + namePattern(done...)}
			}
		}
		jobs = append(jobs, j)
	}
	return jobs
}

// namesPackages reports whether the user listed the packages without a wildcard.
func (o options) namesPackages() bool {
	return !slices.ContainsFunc(o.patterns, func(pattern string) bool { return strings.Contains(pattern, "...") })
}

// namePattern returns a pattern for -run or -skip that matches exactly these tests or subtests.
func namePattern(names ...string) string {
	patterns := slices.Clone(names)
	for i, name := range names {
		patterns[i] = "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$"
	}
	return strings.Join(patterns, "|")
}
