package simulation

// The known faults of cdcd. No check excuses them. Each is an option whose default makes a run avoid the fault,
// and has a scenario in testdata/known that must fail.
const (
	// hangingState is a lost commit marker in the state topic, which blocks the next start or repeats changes.
	hangingState = "hanging-state"
)

func knownFaults() []string {
	return []string{hangingState}
}

func knownOptions() (list []option) {
	for _, name := range knownFaults() {
		list = append(list, option{name, false, []value{{name: "avoid", weight: 1}, {name: "reach"}}})
	}
	return list
}

// avoids is called at the risk of a known fault, and reports whether the run must avoid it.
func avoids(w *world, fault string) bool {
	if w.scenario.settings[fault] != "avoid" {
		return false
	}
	w.trace.printf("AVOID %s", fault)
	w.trace.count("avoided", fault)
	return true
}
