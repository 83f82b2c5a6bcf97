package simulation

// expectations are the steps with which a kept scenario asserts more than the checks of every run.
func expectations() []action {
	return []action{
		{name: "settle", run: func(w *world, _ arguments) { settle(w) }},
		{name: "expect-equal", args: []argument{anyTable}, run: expectEqual},
		{name: "expect-log", takesText: true, run: func(w *world, args arguments) { expectLogged(w, args[0], true) }},
		{name: "expect-no-log", takesText: true, run: func(w *world, args arguments) { expectLogged(w, args[0], false) }},
	}
}

// expectEqual requires that the topics of a table equal it, whatever cdcd has reported.
func expectEqual(w *world, args arguments) {
	compared := 0
	for topic, table := range w.cluster.settings.outputs() {
		if table != args[0] {
			continue
		}
		for id, c := range rowChecks(w, topic, table) {
			if compared++; c.compareLast() != nil {
				w.trace.violate("expectation", "topic %s differs at key %d: %s", topic, id-firstID, c)
			}
		}
	}
	if compared == 0 {
		w.trace.violate("expectation", "%s is not captured, or never had a row", args[0])
	}
}

func expectLogged(w *world, text string, want bool) {
	if got := w.cluster.observer.hasLogged(text); got != want {
		w.trace.violate("expectation", "logged %q: %t, want %t", text, got, want)
	}
}
