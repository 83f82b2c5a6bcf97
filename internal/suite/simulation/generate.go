package simulation

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// action is something that the application, the operator or a fault can do.
type action struct {
	name string
	// weight is its relative frequency. An action without one occurs only after another, or in a kept scenario.
	weight int
	args   []argument
	// then lists the actions of which one follows within a few steps, with the same arguments.
	then      []string
	needs     func(settings) bool // if set, the action does nothing in other scenarios
	takesText bool                // the rest of the line is the only argument
	run       func(*world, arguments)
}

func actions() []action {
	return slices.Concat(writeActions(), ddlActions(), operatorActions(), resetActions(), nodeFaults(), databaseFaults(), kafkaFaults(), expectations())
}

func findAction(name string) (action, bool) {
	for _, a := range actions() {
		if a.name == name {
			return a, true
		}
	}
	return action{}, false
}

func (a action) appliesTo(s settings) bool { return a.needs == nil || a.needs(s) }

// generate draws a scenario. Each uses only a few kinds of action, so that any two or three kinds
// often meet closely, and no kind always hides the effects of another.
func generate(seed uint64) scenario {
	r := rand.New(rand.NewPCG(seed, 0))
	s := scenario{settings: drawSettings(r)}
	enabled := drawActions(r, s.settings)
	longestWait := pick(r, 200*time.Millisecond, 2*time.Second, 2*time.Second, 6*time.Second, 6*time.Second, 40*time.Second)
	drawWait := func() time.Duration { return drawDuration(r, longestWait/50, longestWait) }
	for range 4 + r.IntN(14) {
		a := pickWeighted(r, enabled, func(a action) int { return a.weight })
		first := step{wait: drawWait(), action: a.name}
		for _, arg := range a.args {
			first.args = append(first.args, arg.draw(r))
		}
		// The steps are drawn from the last to the first, so that a sequel can go between later ones.
		if a.then != nil {
			sequel, _ := findAction(pick(r, a.then...))
			s.steps = slices.Insert(s.steps, r.IntN(min(len(s.steps), 6)+1), step{drawWait(), sequel.name, first.args[:len(sequel.args)]})
		}
		s.steps = slices.Insert(s.steps, 0, first)
	}
	// The first step meets the first start, the initial snapshot or the stream.
	s.steps[0].wait = pick(r, drawDuration(r, time.Millisecond, 100*time.Millisecond), drawDuration(r, 100*time.Millisecond, 4*time.Second), 15*time.Second)
	return s
}

func drawSettings(r *rand.Rand) settings {
	for {
		s := settings{}
		for _, o := range options() {
			s[o.name] = pickWeighted(r, o.values, func(v value) int { return v.weight }).name
		}
		if s.validate() == nil {
			return s
		}
	}
}

func drawActions(r *rand.Rand, s settings) (enabled []action) {
	var favored []string
	for _, v := range s.values() {
		favored = append(favored, v.favors...)
	}
	for _, a := range actions() {
		percent := 5 * a.weight
		if slices.Contains(favored, a.name) {
			percent, a.weight = 70, max(a.weight, 5)
		}
		if a.appliesTo(s) && (r.IntN(100) < percent || a.name == "write") {
			enabled = append(enabled, a)
		}
	}
	return enabled
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func pickWeighted[T any](r *rand.Rand, choices []T, weight func(T) int) (chosen T) {
	total := 0
	for _, c := range choices {
		if total += weight(c); r.IntN(total) < weight(c) {
			chosen = c
		}
	}
	return chosen
}

// drawDuration gives each order of magnitude between two durations the same probability.
func drawDuration(r *rand.Rand, shortest, longest time.Duration) time.Duration {
	return time.Duration(float64(shortest) * math.Pow(float64(longest/shortest), r.Float64())).Round(time.Millisecond)
}
