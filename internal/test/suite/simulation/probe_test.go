package simulation

import (
	"os"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqlsim"
	"cdcd/internal/test/env/tier"
)

// TestProbe_Damage plants one defect at a time in the topics of finished runs, and measures how many the
// checker detects. The scenarios are frozen, so that only the checker and cdcd change the result.
func TestProbe_Damage(t *testing.T) {
	tier.Slow(t)
	// Raise a percentage if the checker has improved. Never lower one. Each is a point below its
	// measurement, because the order of goroutines varies.
	recorded := map[string]int{
		"lost last change": 87, "lost last snapshot row": 90, "lost earlier change": 54, "lost earlier snapshot row": 26,
		"repeated change": 75, "repeated snapshot row": 20, "lost tombstone": 77,
	}
	p := probe{map[string]int{}, map[string]int{}}
	for text := range strings.SplitSeq(string(must(os.ReadFile("testdata/probe/scenarios.txt"))), "\n\n") {
		s := must(parseScenario(text))
		if r := run(t, s, newBackend(mysqlsim.Start), func(t *trace) { t.onCleanRow = p.plant }); len(r.violations) > 0 {
			t.Fatalf("%s\n%s", s, describe(r))
		}
	}
	for kind, want := range recorded {
		got := 100 * p.detected[kind] / max(p.planted[kind], 1)
		t.Logf("%s: %d %% of %d", kind, got, p.planted[kind])
		if got < want {
			t.Errorf("%s: the checker detects %d %%, want at least %d %%", kind, got, want)
		}
	}
}

// probe counts defects by their kind.
type probe struct{ planted, detected map[string]int }

func (p probe) plant(a topicAudit, id int64, clean rowCheck) {
	for i, r := range clean.records {
		replace := func(with ...record) rowCheck {
			c := clean
			c.records = slices.Concat(clean.records[:i], with, clean.records[i+1:])
			return c
		}
		noun := "change"
		if r.op == "r" {
			noun = "snapshot row"
		}
		damaged := map[string]rowCheck{}
		switch {
		case i < len(clean.records)-1:
			damaged["lost earlier "+noun] = replace()
		case replace().compareLast() != nil:
			damaged["lost last "+noun] = replace()
		}
		if !a.ledger.trace.occurred("option", "delivery=at-least-once") {
			damaged["repeated "+noun] = replace(r, r)
		}
		if r.tombstones > 0 {
			r.tombstones = 0
			damaged["lost tombstone"] = replace(r)
		}
		for kind, c := range damaged {
			p.planted[kind]++
			if _, violations := a.judge(id, c); violations != nil {
				p.detected[kind]++
			}
		}
	}
}
