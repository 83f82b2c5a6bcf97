package combination

import (
	"math/rand/v2"
	"os"
	"regexp"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"testing"
)

const (
	defaultCases = 275
	maxReports   = 10
)

// suite runs test cases and counts their outcomes.
type suite struct {
	t     *testing.T
	cache schemaCache

	refused, stopped, completed int
	productive                  int // completed cases that wrote records
	// These count the cases in which checkIndependence and checkRestart, respectively, compared
	// at least one record.
	toggled, restarted             int
	records, published, identified int
	inSnapshot, inTransaction      int
	reported                       map[string]bool
}

// Run runs the test cases that the environment selects. See the package documentation.
func Run(t *testing.T) {
	t.Helper()
	s := &suite{t: t, cache: schemaCache{}, reported: map[string]bool{}}
	mockAWS(t)
	first, count := selectSeeds(t)
	// Collect garbage less often: the heap is small, and by default GC takes a third of the run
	// time.
	defer debug.SetGCPercent(debug.SetGCPercent(800))
	// The connector and the server take turns, so a second thread would only add wakeups.
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	for i := uint64(0); i < count && len(s.reported) < maxReports; i++ {
		s.runCase(first+i, count == 1)
	}
	t.Logf("%d cases from seed %d: %d refused, %d stopped, %d completed (%d with records); %d records; compared %d toggles, %d restarts (%d in snapshots, %d in transactions), %d message ids and %d published records",
		count, first, s.refused, s.stopped, s.completed, s.productive, s.records, s.toggled, s.restarted, s.inSnapshot, s.inTransaction, s.identified, s.published)
	if count >= defaultCases && !t.Failed() && min(s.productive, s.toggled, s.restarted) < int(count)/2 {
		t.Error("fewer than half of the cases complete and compare records; the templates draw too many invalid configurations")
	}
	if count >= defaultCases && !t.Failed() && min(s.published, s.identified) < int(count) {
		t.Error("too few cases with contracts or message ids complete")
	}
	if count >= defaultCases && !t.Failed() && min(s.inSnapshot, s.inTransaction) < int(count)/100 {
		t.Error("too few restarts are inside a snapshot or a source transaction")
	}
}

// selectSeeds returns the first seed and the number of cases. The default seeds are fixed, so
// CI does not fail at random.
func selectSeeds(t *testing.T) (first, count uint64) {
	t.Helper()
	read := func(name string, target *uint64) bool {
		text := os.Getenv(name)
		if text == "" {
			return false
		}
		var err error
		if *target, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		return true
	}
	first, count = 1, defaultCases
	counted := read("CDCD_COMBINATIONS", &count)
	if counted {
		first = uint64(rand.Uint32())
	}
	if read("CDCD_SEED", &first) && !counted {
		count = 1
	}
	return first, count
}

func (s *suite) newChecker(c testCase) *checker {
	return &checker{
		runner:   runner{t: s.t, registry: &schemaRegistry{texts: map[int64]string{}}},
		testCase: c, cache: s.cache, decoded: map[string]bool{},
	}
}

func (s *suite) runCase(seed uint64, verbose bool) {
	c := s.newChecker(drawCase(seed))
	res, v := c.check()
	if verbose {
		s.t.Logf("configuration:\n%s\nworkload:\n%s\nerror: %v", c.configuration, c.workload, res.err)
		for i := range res.records {
			s.t.Logf("record %d: %s", i, &res.records[i])
		}
	}
	s.countOutcome(c, res)
	if v == nil {
		return
	}
	// One fault usually fails many cases. Report each message once.
	if kind := v.property + regexp.MustCompile(`\d+`).ReplaceAllString(v.summary, ""); !s.reported[kind] {
		s.reported[kind] = true
		v = s.reduceConfiguration(c.testCase, v)
		s.t.Errorf("property %q does not hold: %s\n%s\n\nreduced configuration:\n%s\nworkload:\n%s\nrun this case: CDCD_SEED=%d go test ./internal/test/suite/combination -run TestCombination -v",
			v.property, v.summary, v.detail, v.configuration, c.workload, seed)
	}
}

func (s *suite) countOutcome(c *checker, res result) {
	switch {
	case res.refused:
		s.refused++
	case res.err != nil:
		s.stopped++
	default:
		s.completed++
		s.productive += min(1, len(res.records))
	}
	s.records += len(res.records)
	s.identified += c.identified
	s.inSnapshot += c.inSnapshot
	s.inTransaction += c.inTransaction
	s.published += c.published
	s.toggled += min(1, c.toggled)
	s.restarted += min(1, c.restarted)
}

// reduceConfiguration minimizes a failing configuration. It removes every group of connector
// properties that is not needed to break the same invariant.
func (s *suite) reduceConfiguration(c testCase, v *violation) *violation {
	for i := range slices.Backward(c.configuration) {
		smaller := c
		smaller.configuration = slices.Delete(slices.Clone(c.configuration), i, i+1)
		if _, again := s.newChecker(smaller).check(); again != nil && again.property == v.property {
			c, v = smaller, again
		}
	}
	return v
}
