// Command rerun runs the tests that failed in make test once more, for .ci/run:
//
//	make test RESULTS=dir || go run ./internal/tools/rerun dir
//
// It exits with 0 only if every failure may be rerun (see policy.go), at most three tests
// failed, and each passes the second time. It lists those that passed in dir/flaky.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
)

// maxReruns is the maximum number of top-level tests to rerun. If more fail, the cause is
// probably a bug rather than flakiness.
const maxReruns = 3

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: rerun <the RESULTS directory of make test>")
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := rerunFailures(ctx, os.Args[1], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "rerun:", err)
		os.Exit(1)
	}
}

// rerunFailures reruns the failed tests in a results directory. It returns nil if all pass.
func rerunFailures(ctx context.Context, dir string, out io.Writer) error {
	failures, err := selectReruns(dir)
	if err != nil {
		return fmt.Errorf("no test is rerun:\n%w", err)
	}
	var flaky strings.Builder
	for _, f := range failures {
		_, _ = fmt.Fprintf(out, "== rerun %s\n", f)
		if failed := rerunTest(ctx, f, dir, out); failed != nil {
			err = errors.Join(err, fmt.Errorf("%s failed again: %w", f, failed))
			continue
		}
		fmt.Fprintf(&flaky, "%s: %s\n", f, f.summary())
	}
	return errors.Join(err, os.WriteFile(filepath.Join(dir, "flaky"), []byte(flaky.String()), 0o644))
}

// selectReruns returns the failed tests, or every reason why they must not be rerun.
func selectReruns(dir string) ([]*failure, error) {
	steps, err := os.ReadFile(filepath.Join(dir, "failed"))
	if err != nil {
		return nil, fmt.Errorf("make test did not finish: %w", err)
	}
	var failures []*failure
	for step := range strings.FieldsSeq(string(steps)) {
		r, unreadable := readResults(filepath.Join(dir, step+".json"))
		if unreadable != nil {
			err = errors.Join(err, fmt.Errorf("step %s failed without usable test results: %w", step, unreadable))
			continue
		}
		if len(r.failures) == 0 {
			err = errors.Join(err, fmt.Errorf("step %s failed outside of its tests", step))
		}
		err = errors.Join(err, r.fatal)
		failures = append(failures, r.failures...)
	}
	for _, f := range failures {
		err = errors.Join(err, checkRerunnable(f))
	}
	switch n := len(failures); {
	case n > maxReruns:
		err = errors.Join(err, fmt.Errorf("%d tests failed; the limit is %d", n, maxReruns))
	case n == 0 && err == nil:
		err = errors.New("make test failed outside of its steps")
	}
	return failures, err
}

// rerunTest reruns one failed test with its original random seed. It uses "make test", so that
// the flags are the same too. A skipped test or subtest does not count as passed.
func rerunTest(ctx context.Context, f *failure, parent string, out io.Writer) error {
	dir, err := os.MkdirTemp(parent, "rerun")
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "make", "test", "PKGS="+f.pkg, "ONLY="+f.name, "RESULTS="+dir)
	cmd.Stdout, cmd.Stderr = out, out
	if seed := f.seed(); seed != "" {
		cmd.Env = append(os.Environ(), seed)
	}
	if err := cmd.Run(); err != nil {
		return err
	}
	paths, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil || len(paths) != 1 {
		return errors.Join(err, fmt.Errorf("found %d result files, want 1", len(paths)))
	}
	r, err := readResults(paths[0])
	if err != nil {
		return err
	}
	for _, name := range f.failed {
		if r.outcomes[testID{f.pkg, name}] != "pass" {
			return fmt.Errorf("%s did not run", name)
		}
	}
	return r.fatal
}
