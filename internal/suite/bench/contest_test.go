package bench

import (
	"cmp"
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/suite/released"
	"cdcd/internal/testenv/daemontest"
)

// The flags, behind -args.
var (
	scale  = flag.Float64("scale", 0, "share of the data; 0 only tries the first round")
	rounds = flag.Int("rounds", 6, "how often everything is measured; benchstat wants six")
	only   = flag.String("only", "", "a regular expression: the benchmarks to run")
	names  = flag.String("by", strings.Join([]string{ours, debezium, tuned, plain}, ","), "the contestants")
	other  = flag.String("binary", "", "the program of the contestant before, by default the last release")
)

// TestContest runs the benchmarks one after the other, so that each backlog is the end of the
// binlog.
func TestContest(t *testing.T) {
	if *scale == 0 {
		*scale, *rounds, *names = 0.001, 0, ours+","+plain
	}
	chosen, err := regexp.Compile(*only)
	if err != nil {
		t.Fatalf("-only: %v", err)
	}
	c := newContest(t)
	all := slices.DeleteFunc(c.benchmarks(t), func(b benchmark) bool { return !chosen.MatchString(b.name) })
	for _, b := range all {
		if b.prepare != nil {
			b.prepare()
		}
		for round := range *rounds + 1 {
			c.turns(b, round)
		}
	}
	if chosen.MatchString("Idle") {
		c.idle(t)
	}
	c.table()
}

// benchmark is one thing to be measured.
type benchmark struct {
	name string
	by   []string // the contestants that can do it, nil for all
	// prepare, which may be nil, is called before the first round, when all tables of all
	// benchmarks are there.
	prepare func()
	// run is one turn of a contestant, which need not measure anything.
	run func(e entrant, round int) measures
	// bounds, which may be nil, is called after the turn of cdcd.
	bounds func(round int) map[string]measures
}

func (c *contest) benchmarks(t *testing.T) []benchmark {
	t.Helper()
	var all []benchmark
	for _, s := range c.shapes() {
		all = append(all, c.backlog(t, s))
	}
	return append(all, c.snapshot(t), c.latency(t), c.start(t))
}

// contest is contestants that are measured in turns.
type contest struct {
	*rig
	*report

	entrants []entrant
}

// entrant is a contestant under its name.
type entrant struct {
	by string
	contestant
}

func newContest(t *testing.T) *contest {
	t.Helper()
	c := &contest{rig: newRig(t), report: newReport(os.Stdout)}
	for by := range strings.SplitSeq(*names, ",") {
		e := entrant{by: by}
		switch by {
		case ours:
			e.contestant = cdcd{delivery: "required"}
		case atLeastOnce:
			e.contestant = cdcd{delivery: "disabled"}
		case oneCore:
			e.contestant = cdcd{delivery: "required", environment: []string{"GOMAXPROCS=1"}}
		case before:
			e.contestant = cdcd{delivery: "required", binary: cmp.Or(*other, daemontest.Released(t, released.Last))}
		case debezium:
			e.contestant = newConnect(t, c.rig, nil)
		case tuned:
			e.contestant = newConnect(t, c.rig, tuning())
		case plain:
			e.contestant = buildProgram(t)
		default:
			t.Fatalf("-by: there is no %q", by)
		}
		c.entrants = append(c.entrants, e)
	}
	c.machine()
	return c
}

// can tells whether a contestant can do a benchmark.
func (b benchmark) can(e entrant) bool { return b.by == nil || slices.Contains(b.by, e.by) }

// turns has each contestant run a benchmark. Another one is first in each round.
func (c *contest) turns(b benchmark, round int) {
	for i := range c.entrants {
		e := c.entrants[(i+round)%len(c.entrants)]
		if !b.can(e) {
			continue
		}
		if m := b.run(e, round); m != nil && round > 0 {
			c.add(b.name, e.by, m)
		}
		if e.by != ours || b.bounds == nil {
			continue
		}
		for by, m := range b.bounds(round) {
			if round > 0 {
				c.add(b.name, by, m)
			}
		}
	}
}

// scaled is a number at the scale that was asked for.
func scaled(n int) int { return max(1, int(float64(n)**scale)) }
