package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/tier"
)

// event is a line of go test -json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
}

// testID names a test or a subtest. An empty name stands for the package.
type testID struct{ pkg, name string }

func (id testID) String() string { return strings.TrimSpace(id.pkg + " " + id.name) }

// parent returns the enclosing test, or the package of a top-level test.
func (id testID) parent() testID {
	return testID{id.pkg, id.name[:max(0, strings.LastIndex(id.name, "/"))]}
}

// Outcomes of a test. The first three are also actions of events.
const (
	passed      = "pass"
	failed      = "fail"
	skipped     = "skip"
	deferred    = "deferred"    // skipped because it belongs to a later tier
	unavailable = "unavailable" // skipped because a server or program is missing
	unfinished  = "unfinished"
)

// results holds the outcomes of one or more tiers.
type results struct {
	started     []testID
	outcomes    map[testID]string
	output      map[testID][]byte
	seconds     map[string]float64 // the duration of each package
	buildFailed bool
}

// readResults reads the events that the tiers saved in dir. It ignores a tier that has not run.
// If several tiers ran a test, the last one determines the outcome.
func readResults(dir string, tiers ...string) (*results, error) {
	r := &results{outcomes: map[testID]string{}, output: map[testID][]byte{}, seconds: map[string]float64{}}
	for _, name := range tiers {
		path := filepath.Join(dir, name+".json")
		if err := r.readFile(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
	}
	return r, nil
}

func (r *results) readFile(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	for events := json.NewDecoder(file); events.More(); {
		var e event
		if err := events.Decode(&e); err != nil {
			return err
		}
		r.add(e)
	}
	return nil
}

func (r *results) add(e event) {
	id := (testID{e.Package, e.Test})
	switch e.Action {
	case "start", "run":
		if _, ok := r.outcomes[id]; !ok {
			r.started = append(r.started, id)
		}
		r.outcomes[id], r.output[id] = unfinished, nil
	case "output":
		r.output[id] = append(r.output[id], e.Output...)
	case passed, failed:
		r.outcomes[id] = e.Action
		if id.name == "" {
			r.seconds[id.pkg] += e.Elapsed
		}
	case skipped:
		r.outcomes[id] = classifySkip(skipMessage(r.output[id]))
	case "build-fail":
		r.buildFailed = true
	}
}

// skipMessage returns the messages of a skipped test on one line.
func skipMessage(output []byte) string {
	var lines []string
	for _, m := range messagePattern.FindAllSubmatch(output, -1) {
		for line := range strings.Lines(string(m[1])) {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return strings.Join(lines, "; ")
}

func classifySkip(message string) string {
	switch {
	case strings.Contains(message, tier.Deferred):
		return deferred
	case strings.Contains(message, fetch.ErrUnavailable.Error()):
		return unavailable
	}
	return skipped
}

// count returns the number of tests and subtests with an outcome.
func (r *results) count(outcome string) (n int) {
	for id, o := range r.outcomes {
		if id.name != "" && o == outcome {
			n++
		}
	}
	return n
}

// completed returns the tests and subtests of a package that need not run again, without the
// subtests of a listed test. all is true if nothing in the package needs to run again.
func (r *results) completed(pkg string) (names []string, all bool) {
	root := testID{pkg: pkg}
	if r.outcomes[root] != passed && r.outcomes[root] != failed {
		return nil, false
	}
	incomplete := map[testID]bool{}
	for _, id := range r.started {
		if outcome := r.outcomes[id]; id.pkg != pkg || outcome == passed || outcome == skipped {
			continue
		}
		for ; !incomplete[id]; id = id.parent() {
			incomplete[id] = true
		}
	}
	for _, id := range r.started {
		if id.pkg == pkg && id != root && !incomplete[id] && (id.parent() == root || incomplete[id.parent()]) {
			names = append(names, id.name)
		}
	}
	return names, !incomplete[root]
}
