package audit

import (
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/oracle/mutant"
	"cdcd/internal/test/suite/audit/oracle"
)

// TestMutants_Lookups requires that a kept scenario notices each incomplete list of a cascade's children.
func TestMutants_Lookups(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	kafka := kafkatest.Start(t, kafkatest.Config{})
	for bug, name := range map[mutant.Bug]string{
		mutant.LookupIgnoresUncaptured:      "lookup-uncaptured",
		mutant.LookupIgnoresPartialImage:    "lookup-partial-image",
		mutant.LookupIgnoresViewCollation:   "lookup-view-collation",
		mutant.LookupIgnoresStreamCollation: "lookup-stream-collation",
	} {
		t.Run(string(bug), func(t *testing.T) {
			scenarios := readScenarios(t, "testdata/"+name+".txt")
			s := scenarios[name]
			s.Fails = oracle.Unreported
			scenarios[name] = s
			// The mutant may clear the mark before or after the first check.
			replay(startRun(t, daemontest.BuildMutant(t, bug), kafka, s.Settings, newTally()), scenarios, oracle.FalselyClear)
		})
	}
}
