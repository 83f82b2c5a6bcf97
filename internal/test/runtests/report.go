package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// eventLog saves the events of go test commands and prints their progress.
type eventLog struct {
	mu        sync.Mutex // serializes the commands
	file, out io.Writer
}

// copyFrom reads the events of one command until it exits.
func (l *eventLog) copyFrom(r io.Reader) error {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, 16<<20)
	for lines.Scan() {
		if err := l.add(lines.Bytes()); err != nil {
			return err
		}
	}
	return lines.Err()
}

func (l *eventLog) add(line []byte) error {
	var e event
	if err := json.Unmarshal(line, &e); err != nil {
		return fmt.Errorf("unexpected output %q: %w", line, err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case e.Action == "build-output":
		_, _ = io.WriteString(l.out, e.Output)
	case e.Test == "" && e.Action == passed:
		_, _ = fmt.Fprintf(l.out, "ok   %6.1fs  %s\n", e.Elapsed, e.Package)
	case e.Test == "" && e.Action == failed:
		_, _ = fmt.Fprintf(l.out, "FAIL %6.1fs  %s\n", e.Elapsed, e.Package)
	}
	_, err := fmt.Fprintf(l.file, "%s\n", line)
	return err
}

// printOmitted names the packages that have no job, and the reason.
func printOmitted(out io.Writer, packages []testPackage, jobs []job) {
	for _, p := range packages {
		if slices.ContainsFunc(jobs, func(j job) bool { return j.ImportPath == p.ImportPath }) {
			continue
		}
		reason := "its tests passed in an earlier tier"
		if p.isSuite() {
			reason = "run it with make test-integrations PKGS=" + p.ImportPath
		}
		_, _ = fmt.Fprintf(out, "skip          %s: %s\n", p.ImportPath, reason)
	}
}

// printFailures prints the output of the tests and packages that failed or did not finish.
func printFailures(out io.Writer, r *results) {
	for _, id := range r.started {
		if outcome := r.outcomes[id]; outcome == failed || outcome == unfinished {
			_, _ = fmt.Fprintf(out, "\n=== FAIL: %s\n%s", id, r.output[id])
		}
	}
}

// printSummary prints the number of tests and subtests with each outcome.
func printSummary(out io.Writer, r *results, elapsed time.Duration) {
	_, _ = fmt.Fprintf(out, "\n%d passed, %d failed, %d unavailable, %d left to a later tier, %d skipped (long forms and cases that do not apply), in %s\n",
		r.count(passed), r.count(failed)+r.count(unfinished), r.count(unavailable), r.count(deferred), r.count(skipped), elapsed.Round(time.Second))
}

// checkComplete returns an error that names the tests that should have run but did not.
func (o options) checkComplete(jobs []job, r *results) error {
	missing := map[string][]string{} // test names by reason
	add := func(id testID, reason string) { missing[reason] = append(missing[reason], id.String()) }
	for _, id := range r.started {
		if r.outcomes[id] == unavailable || (r.outcomes[id] == deferred && o.usesIntegrations()) {
			add(id, skipMessage(r.output[id]))
		}
	}
	for _, j := range jobs {
		if id := (testID{pkg: j.ImportPath}); r.outcomes[id] == "" {
			add(id, "go test ended early")
		}
		for _, name := range j.required {
			if id := (testID{j.ImportPath, name}); !slices.Contains([]string{passed, failed, unavailable}, r.outcomes[id]) {
				add(id, "required by the main job")
			}
		}
	}
	switch {
	case len(missing) > 0:
		var text strings.Builder
		for _, reason := range slices.Sorted(maps.Keys(missing)) {
			fmt.Fprintf(&text, "\n  %s:\n    %s", reason, strings.Join(missing[reason], "\n    "))
		}
		return fmt.Errorf("these tests did not run:%s", text.String())
	case r.count(passed)+r.count(failed) > 0, len(o.affected) > 0 && o.only == "":
		return nil
	case o.only != "" && r.count(skipped) == 0:
		return fmt.Errorf("no test named %q ran; ONLY takes one exact name", o.only)
	}
	for _, id := range r.started {
		if id.name != "" && r.outcomes[id] == skipped {
			return fmt.Errorf("no test ran; %s was skipped: %s", id, skipMessage(r.output[id]))
		}
	}
	return errors.New("no test ran")
}

// writeSlowest lists the ten slowest packages of all tiers in the file dir/slowest.
func writeSlowest(dir string) error {
	r, err := readResults(dir, coreTier, raceTier, integrationsTier, allTiers)
	if err != nil {
		return err
	}
	names := slices.SortedFunc(maps.Keys(r.seconds), func(a, b string) int { return cmp.Compare(r.seconds[b], r.seconds[a]) })
	var text strings.Builder
	for _, name := range names[:min(10, len(names))] {
		fmt.Fprintf(&text, "%4.0f s  %s\n", r.seconds[name], name)
	}
	return os.WriteFile(filepath.Join(dir, "slowest"), []byte(text.String()), 0o644)
}
