package simulation

import (
	"slices"
	"time"
)

// shrink returns a scenario that still fails, with as few steps and options as it can find.
func shrink(s scenario, fails func(scenario) bool) scenario {
	for {
		before := s.String()
		s = shrinkWaits(shrinkOptions(shrinkSteps(s, fails), fails), fails)
		if s.String() == before {
			return s
		}
	}
}

func shrinkSteps(s scenario, fails func(scenario) bool) scenario {
	for size := (len(s.steps) + 1) / 2; size > 0; size /= 2 {
		for end := len(s.steps); end > 0; end -= size {
			if smaller := s.withoutSteps(max(end-size, 0), end); fails(smaller) {
				s = smaller
			}
		}
	}
	return s
}

func shrinkOptions(s scenario, fails func(scenario) bool) scenario {
	for _, o := range options() {
		simpler := scenario{must(s.settings.with(o.name + "=" + o.values[0].name)), s.steps}
		if o.name != "profile" && s.settings[o.name] != o.values[0].name && simpler.settings.validate() == nil && fails(simpler) {
			s = simpler
		}
	}
	return s
}

// shrinkWaits sets each wait whose exact length does not matter to one second.
func shrinkWaits(s scenario, fails func(scenario) bool) scenario {
	for i := range s.steps {
		rounder := scenario{s.settings, slices.Clone(s.steps)}
		rounder.steps[i].wait = time.Second
		if s.steps[i].wait != time.Second && fails(rounder) {
			s = rounder
		}
	}
	return s
}
