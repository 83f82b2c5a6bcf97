package main

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// failure is a top-level test that failed.
type failure struct {
	testID

	failed []string // names of the test and of its failed subtests
	// output is the output of the test and its failed subtests. Passing subtests are omitted,
	// because they may log panics that they caused on purpose.
	output string
}

// failures returns the failed top-level tests. The error lists the failures that rule out any
// rerun.
func (r *results) failures() (failures []*failure, fatal error) {
	if r.buildFailed {
		fatal = errors.New("a package does not build")
	}
	for _, id := range r.started {
		if reason := r.fatalReason(id); reason != "" {
			fatal = errors.Join(fatal, fmt.Errorf("%s: %s", id, reason))
		}
		if id.name == "" || r.outcomes[id] != failed {
			continue
		}
		name, _, _ := strings.Cut(id.name, "/")
		top := testID{id.pkg, name}
		i := slices.IndexFunc(failures, func(f *failure) bool { return f.testID == top })
		if i < 0 {
			i, failures = len(failures), append(failures, &failure{testID: top})
		}
		failures[i].failed = append(failures[i].failed, id.name)
		failures[i].output += string(r.output[id])
	}
	return failures, fatal
}

// fatalReason returns why a test or package rules out any rerun, or "". A package does so if it
// failed for a reason other than its tests, or did not run all of them.
func (r *results) fatalReason(id testID) string {
	output := string(r.output[id])
	switch outcome := r.outcomes[id]; {
	case outcome == unfinished:
		return "did not finish"
	case id.name != "" && dataRace.MatchString(output): // a race may be reported in a test that passes
		return "data race"
	case id.name != "" || outcome != failed:
		return ""
	case !slices.ContainsFunc(r.started, func(t testID) bool { return t.pkg == id.pkg && t.name != "" && r.outcomes[t] == failed }):
		return "failed outside of its tests"
	case !slices.Contains(strings.Split(output, "\n"), "FAIL"): // a failing test binary prints FAIL only after its last test
		return "the test binary exited early"
	case dataRace.MatchString(output) || processCrash.MatchString(output):
		return "panic or data race outside of its tests"
	}
	return ""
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
