package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
)

// testID names a test or a subtest. An empty name stands for the package.
type testID struct{ pkg, name string }

func (id testID) String() string { return strings.TrimSpace(id.pkg + " " + id.name) }

// failure is a top-level test that failed.
type failure struct {
	testID

	failed []string // names of the test and of its failed subtests
	// output is the output of the test and its failed subtests. Passing subtests are omitted,
	// because they may log panics that they caused on purpose.
	output string
}

// results is the outcome of one run of go test -json.
type results struct {
	outcomes map[testID]string // "pass", "fail", "skip", or "run" if it never finished
	failures []*failure
	fatal    error // failures that rule out any rerun
}

// readResults reads the output of go test -json.
func readResults(path string) (*results, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	r := &results{outcomes: map[testID]string{}}
	output := map[testID][]byte{}
	var started []testID
	for events := json.NewDecoder(file); ; {
		var e struct{ Action, Package, Test, Output string }
		if err := events.Decode(&e); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		switch id := (testID{e.Package, e.Test}); e.Action {
		case "start", "run":
			started = append(started, id)
			r.outcomes[id] = "run"
		case "pass", "fail", "skip":
			r.outcomes[id] = e.Action
		case "output":
			output[id] = append(output[id], e.Output...)
		case "build-fail":
			r.fatal = errors.Join(r.fatal, errors.New("a package does not build"))
		}
	}
	for _, id := range started {
		if id.name != "" {
			r.addTest(id, string(output[id]))
		}
	}
	for _, id := range started {
		if id.name == "" {
			r.checkPackage(id, string(output[id]))
		}
	}
	return r, nil
}

func (r *results) addFatal(id testID, reason string) {
	r.fatal = errors.Join(r.fatal, fmt.Errorf("%s: %s", id, reason))
}

func (r *results) addTest(id testID, output string) {
	switch {
	case r.outcomes[id] == "run":
		r.addFatal(id, "did not finish")
	case dataRace.MatchString(output): // check passing tests too: a race may be reported in any test
		r.addFatal(id, "data race")
	}
	if r.outcomes[id] != "fail" {
		return
	}
	name, _, _ := strings.Cut(id.name, "/")
	top := testID{id.pkg, name}
	i := slices.IndexFunc(r.failures, func(f *failure) bool { return f.testID == top })
	if i < 0 {
		i, r.failures = len(r.failures), append(r.failures, &failure{testID: top})
	}
	r.failures[i].failed = append(r.failures[i].failed, id.name)
	r.failures[i].output += output
}

// checkPackage records a fatal failure if a package failed for a reason other than its tests,
// or did not run all of them.
func (r *results) checkPackage(id testID, output string) {
	switch outcome := r.outcomes[id]; {
	case outcome == "run":
		r.addFatal(id, "did not finish")
	case outcome != "fail":
	case !slices.ContainsFunc(r.failures, func(f *failure) bool { return f.pkg == id.pkg }):
		r.addFatal(id, "failed outside of its tests")
	case !slices.Contains(strings.Split(output, "\n"), "FAIL"): // a failing test binary prints FAIL only after its last test
		r.addFatal(id, "the test binary exited early")
	case dataRace.MatchString(output) || processCrash.MatchString(output):
		r.addFatal(id, "panic or data race outside of its tests")
	}
}

var (
	// messagePattern matches the output of one t.Log, t.Error or t.Fatal call, which may span
	// several lines.
	messagePattern = regexp.MustCompile(`(?m) {4}[\w.-]+\.\w+:\d+: (.*(?:\n {8}.*)*)`)
	seedPattern    = regexp.MustCompile(`CDCD_SEED=\d+`)
)

// messages returns the test's failure messages. go test -json does not distinguish t.Log from
// t.Error, so these are all messages that do not match harnessLog.
func (f *failure) messages() (all []string) {
	for _, m := range messagePattern.FindAllStringSubmatch(f.output, -1) {
		if !harnessLog.MatchString(m[1]) {
			all = append(all, m[1])
		}
	}
	return all
}

// summary returns the first line of each message.
func (f *failure) summary() string {
	lines := f.messages()
	for i := range lines {
		lines[i] = firstLine(lines[i])
	}
	return strings.Join(lines, "; ")
}

// seed returns the environment variable that repeats the test's random choices, or "".
func (f *failure) seed() string { return seedPattern.FindString(f.output) }

func firstLine(s string) string {
	line, _, _ := strings.Cut(s, "\n")
	return line
}
