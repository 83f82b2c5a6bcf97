package differential

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/javatest"
)

const (
	shortRound        = 800    // cases
	coverageRound     = 10_000 // cases from which every option must be covered
	maxReportsPerKind = 2      // of one class and error
)

// tally counts the outcomes of one generator.
type tally struct {
	cases, refused                       int // configurations
	equal, bothFail, listed, unexplained int // changes
}

// round runs cases against one JVM.
type round struct {
	t           *testing.T
	jvm         *javatest.JVM
	differences []difference
	verbose     bool // log every outcome

	tallies map[string]*tally // by class
	listed  map[string]int    // by difference
	covered map[string]bool   // classes, and "class option", that have produced equal records

	reports  map[string]int // by kind
	reported *testCase      // the last one; a case is reported once
}

func newRound(t *testing.T, jvm *javatest.JVM) *round {
	t.Helper()
	return &round{t: t, jvm: jvm, differences: differences(), tallies: map[string]*tally{}, listed: map[string]int{}, covered: map[string]bool{}, reports: map[string]int{}}
}

// envNumber returns a number from the environment, or def if it is not set.
func envNumber(t *testing.T, name string, def uint64) uint64 {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return def
	}
	n, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

func TestTransforms(t *testing.T) {
	cases := uint64(shortRound)
	if os.Getenv("CDCD_SEED") != "" {
		cases = 1
	}
	cases, seed, class := envNumber(t, "CDCD_CASES", cases), envNumber(t, "CDCD_SEED", 1), os.Getenv("CDCD_CLASS")
	all := generators()
	if !slices.ContainsFunc(all, func(g generator) bool { return strings.Contains(g.class, class) }) {
		t.Fatalf("no generator for %s", class)
	}
	r := newRound(t, javatest.Start(t))
	r.verbose = cases == 1
	for left := cases; left > 0; seed++ {
		if g := all[seed%uint64(len(all))]; strings.Contains(g.class, class) {
			r.run(drawCase(seed, g), g.class)
			left--
		}
	}
	r.logTallies()
	if class == "" {
		r.checkClasses(all)
	}
	if class == "" && cases >= coverageRound {
		r.checkOptions(all)
	}
}

// run compares one case, and counts it for the class.
func (r *round) run(c *testCase, class string) {
	defer func() {
		if p := recover(); p != nil {
			panic(fmt.Sprintf("%s%v", c, p))
		}
	}()
	if r.tallies[class] == nil {
		r.tallies[class] = &tally{}
	}
	count := r.tallies[class]
	count.cases++
	table, err := parseTable(c.createTable())
	if err != nil {
		r.t.Fatalf("%s%v", c, err)
	}
	ours, err := newEncoder(c.config(), table)
	if err != nil {
		count.refused++
		if r.verbose {
			r.t.Logf("%srefused: %v", c, err)
		}
		return
	}
	plain, err := newEncoder(c.inputConfig(), table)
	if err != nil {
		r.t.Fatalf("%s%v", c, err)
	}
	var changes []change
	var events []javatest.Event
	for _, ch := range c.changes {
		if e, err := plain.input(ch); err == nil { // else the row stops any connector, such as a date beyond nanoseconds
			changes, events = append(changes, ch), append(events, e)
		}
	}
	javaConfig := c.config()
	maps.Copy(javaConfig, c.javaOnly)
	results, err := r.jvm.Transform(javaConfig, events)
	if err != nil {
		r.explain(&mismatch{testCase: c, javaRefused: err.Error()}, count)
	}
	for i, result := range results {
		if result.InputError != "" {
			r.checkInputError(c, result.InputError)
			continue
		}
		m := &mismatch{testCase: c, change: changes[i], input: events[i].Records, java: result.Records, javaError: result.Error}
		if m.cdcd, err = ours.encode(m.change); err != nil {
			m.cdcdError = err.Error()
		}
		r.compare(m, count)
	}
}

// checkInputError accepts only a TIME outside a day, for which Debezium has no record.
func (r *round) checkInputError(c *testCase, text string) {
	if !strings.Contains(text, "Time values must use number of milliseconds") {
		r.t.Errorf("%sJava cannot read the input: %s", c, text)
	}
}

func (r *round) compare(m *mismatch, count *tally) {
	if r.verbose {
		r.t.Log(m)
	}
	switch {
	case strings.Contains(m.cdcdError, secret):
		r.t.Errorf("the error contains a row value: %s", m)
	case m.javaError != "" && m.cdcdError != "":
		count.bothFail++
	case m.javaError+m.cdcdError == "" && describe(m.java) == describe(m.cdcd):
		count.equal++
		r.cover(m)
	default:
		r.explain(m, count)
	}
}

// cover notes the options of a case. Many transforms ignore all records but those of rows.
func (r *round) cover(m *mismatch) {
	if m.change.op != event.Create && m.change.op != event.Update {
		return
	}
	for _, s := range slices.Concat(m.steps, m.predicates) {
		r.covered[s.class] = true
		for name := range s.options {
			r.covered[s.class+" "+name] = true
		}
	}
}

func (r *round) explain(m *mismatch, count *tally) {
	for _, d := range r.differences {
		if d.matches(m) {
			count.listed++
			r.listed[d.doc]++
			return
		}
	}
	count.unexplained++
	kind := fmt.Sprintf("%s %.90s", m.steps[len(m.steps)-1].class, variableParts.ReplaceAllString(m.javaRefused+m.javaError+m.cdcdError, ""))
	if r.reports[kind] < maxReportsPerKind && r.reported != m.testCase {
		r.reports[kind]++
		r.reported = m.testCase
		r.t.Errorf("unexplained difference: %s", m)
	}
}

var variableParts = regexp.MustCompile(`\d|".*?"|org\.apache\.kafka\.[a-z.]*`)

func (r *round) logTallies() {
	var b strings.Builder
	line := func(name string, c tally) {
		fmt.Fprintf(&b, "%-28s %6d %8d %7d %10d %7d %12d\n", name, c.cases, c.refused, c.equal, c.bothFail, c.listed, c.unexplained)
	}
	var sum tally
	for _, class := range slices.Sorted(maps.Keys(r.tallies)) {
		c := r.tallies[class]
		line(class[strings.LastIndexByte(class, '.')+1:], *c)
		sum = tally{sum.cases + c.cases, sum.refused + c.refused, sum.equal + c.equal, sum.bothFail + c.bothFail, sum.listed + c.listed, sum.unexplained + c.unexplained}
	}
	line("all", sum)
	for _, doc := range slices.Sorted(maps.Keys(r.listed)) {
		fmt.Fprintf(&b, "%6d listed: %s\n", r.listed[doc], doc)
	}
	r.t.Logf("\n%-28s  cases  refused   equal  both fail  listed  unexplained\n%s", "class", &b)
}

// checkClasses requires a generator for every class of the jars that cdcd does not refuse.
func (r *round) checkClasses(all []generator) {
	for _, class := range r.jvm.Classes() {
		if slices.ContainsFunc(all, func(g generator) bool { return g.class == class }) {
			continue
		}
		c := drawCase(1, generator{class: class, draw: func(c *testCase, class string) { c.addStep(class, nil) }})
		if _, _, err := config.Parse("c", c.config()); err == nil || !strings.Contains(err.Error(), "transforms.t0.type") {
			r.t.Errorf("%s has no generator", class)
		}
	}
}

// checkOptions requires that refusals and failures do not hide a class or an option.
func (r *round) checkOptions(all []generator) {
	for _, g := range all {
		if count := r.tallies[g.class]; count.equal < count.cases && g.uncovered[""] == "" {
			r.t.Errorf("%s has only %d equal changes in %d cases", g.class, count.equal, count.cases)
		}
		if count := r.tallies[g.class]; count.listed > count.equal && g.uncovered[""] == "" {
			r.t.Errorf("%s has more listed differences than equal changes", g.class)
		}
		for _, name := range r.jvm.Options(g.class) {
			if !r.covered[g.class+" "+name] && g.uncovered[name] == "" && g.uncovered[""] == "" {
				r.t.Errorf("%s: the option %s never produced equal records", g.class, name)
			}
		}
	}
}
