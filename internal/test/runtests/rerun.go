package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// maxReruns is the maximum number of top-level tests to rerun in all tiers together. If more
// fail, the cause is probably a bug rather than flakiness.
const maxReruns = 3

// rerunFailures reruns the failed tests once, and returns nil if all pass. It adds those that
// pass to the file flaky in the results directory.
func (r runner) rerunFailures(ctx context.Context, jobs []job, res *results) error {
	path := filepath.Join(r.results, "flaky")
	flaky, _ := os.ReadFile(path) // only an earlier rerun creates the file
	failures, err := selectReruns(res, maxReruns-strings.Count(string(flaky), "\n"))
	if err != nil {
		return fmt.Errorf("no test is rerun:\n%w", err)
	}
	for _, f := range failures {
		_, _ = fmt.Fprintf(r.out, "== rerun %s\n", f)
		j := jobs[slices.IndexFunc(jobs, func(j job) bool { return j.ImportPath == f.pkg })]
		if failed := r.rerunTest(ctx, j, f); failed != nil {
			err = errors.Join(err, fmt.Errorf("%s failed again: %w", f, failed))
			continue
		}
		flaky = fmt.Appendf(flaky, "%s: %s\n", f, f.summary())
	}
	return errors.Join(err, os.WriteFile(path, flaky, 0o644))
}

// selectReruns returns the failed tests, or every reason why they must not be rerun.
func selectReruns(r *results, limit int) ([]*failure, error) {
	failures, err := r.failures()
	for _, f := range failures {
		err = errors.Join(err, checkRerunnable(f))
	}
	switch n := len(failures); {
	case n > limit:
		err = errors.Join(err, fmt.Errorf("%d tests failed; the limit is %d", n, limit))
	case n == 0 && err == nil:
		err = errors.New("go test failed outside of its tests")
	}
	return failures, err
}

// rerunTest reruns one failed test with its original flags and random seed. A skipped test or
// subtest does not count as passed.
func (r runner) rerunTest(ctx context.Context, j job, f *failure) error {
	j.flags = append(slices.Clone(j.flags), "-test.run="+namePattern(f.name))
	if seed := f.seed(); seed != "" {
		r.env = append(slices.Clone(r.env), seed)
	}
	res, err := r.runJobs(ctx, []job{j}, filepath.Join(r.dir, "rerun"))
	if res == nil {
		return err
	}
	printFailures(r.out, res)
	if err != nil {
		return err
	}
	for _, name := range f.failed {
		if res.outcomes[testID{f.pkg, name}] != passed {
			return fmt.Errorf("%s did not run", name)
		}
	}
	_, err = res.failures()
	return errors.Join(err, r.checkComplete(nil, res))
}
