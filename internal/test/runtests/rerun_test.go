package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/internal/test/env/tier"
)

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// checkError checks that err contains want, or is nil if want is empty.
func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("error %v, want %q", err, want)
	}
}

// TestSuite checks the decisions on the real output of testdata/suite.
func TestSuite(t *testing.T) {
	tier.Slow(t)
	binary := filepath.Join(t.TempDir(), "suite.test")
	if out, err := exec.Command("go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-o", binary, "./testdata/suite").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	test2json, err := exec.Command("go", "tool", "-n", "test2json").Output()
	if err != nil {
		t.Fatal(err)
	}
	command := strings.TrimSpace(string(test2json)) + " -p %s " + binary + " -test.v=test2json -test.run '^Test(%s)$' %s"
	t.Setenv("CDCD_SEED", "")

	// runSuite returns the results of a failed run.
	runSuite := func(t *testing.T, pkg, tests, flags string) *results {
		t.Helper()
		events, _ := exec.Command("sh", "-c", fmt.Sprintf(command, pkg, tests, flags)).Output() // the tests fail
		return mustParse(t, string(events))
	}

	for _, c := range []struct{ pkg, tests, flags, want string }{
		{tests: "Timeout[123]"},
		{tests: "Subtests|Injected"},
		{tests: "DaemonQuiet"},
		{tests: "DifferenceThenTimeout", pkg: "cdcd/api"},
		{tests: "Timeout[123]|Subtests", want: "4 tests failed"},
		{tests: "Timeout1|DifferenceThenTimeout", want: "not a timeout: key 8"},
		{tests: "TimeoutThenDifference", want: "not a timeout: key 8"},
		{tests: "LostRecord", want: "a record may be lost"},
		{tests: "Violation", want: "violation or difference"},
		{tests: "Violation", pkg: "cdcd/api", want: "violation or difference"},
		{tests: "Silent", want: "without a message"},
		{tests: "DaemonCrash", pkg: "cdcd/api", want: "contains a panic"},
		{tests: "DaemonRecovered", want: "contains a panic"},
		{tests: "Timeout1|RaceReport", want: "data race"},
		{tests: "Crash", want: "contains a panic"},
		{tests: "Timeout1|Exit", want: "suite: did not finish"},
		{tests: "Hang", flags: "-test.timeout=50ms", want: "suite: did not finish"},
	} {
		t.Run(c.tests, func(t *testing.T) {
			_, err := selectReruns(runSuite(t, cmp.Or(c.pkg, "suite"), c.tests, c.flags), maxReruns)
			checkError(t, err, c.want)
		})
	}

	t.Run("TestMain fails", func(t *testing.T) {
		t.Setenv("SUITE_FAIL_MAIN", "1")
		_, err := selectReruns(runSuite(t, "suite", "Injected", ""), maxReruns)
		checkError(t, err, "suite: failed outside of its tests")
	})

	for _, c := range []struct{ tests, want string }{
		{"Flaky", ""},
		{"Flaky|Timeout1", "TestTimeout1 failed again"},
		{"Flaky|SkippedOnRerun", "TestSkippedOnRerun/sub did not run"},
	} {
		t.Run("rerun "+c.tests, func(t *testing.T) {
			t.Setenv("SUITE_STATE", t.TempDir())
			r := suiteRunner(t)
			jobs := r.plan(mustList(t, r.patterns...), nil)
			checkError(t, r.rerunFailures(t.Context(), jobs, runSuite(t, suitePackage, c.tests, "")), c.want)
			const want = suitePackage + " TestFlaky: timed out after 4ms waiting until ready\n"
			if flaky, err := os.ReadFile(filepath.Join(r.results, "flaky")); string(flaky) != want {
				t.Errorf("flaky tests: %q (%v), want %q", flaky, err, want)
			}
		})
	}
}

// TestSelectReruns_OtherFailures checks that a rerunnable test excuses no other failure.
func TestSelectReruns_OtherFailures(t *testing.T) {
	const timedOut = `{"Action":"start","Package":"p"}
		{"Action":"run","Package":"p","Test":"TestA"}
		{"Action":"output","Package":"p","Test":"TestA","Output":"    a_test.go:1: timed out after 2m0s waiting until ready\n"}
		{"Action":"fail","Package":"p","Test":"TestA"}
		{"Action":"output","Package":"p","Output":"FAIL\n"}
		{"Action":"fail","Package":"p"}`
	for name, c := range map[string]struct{ events, want string }{
		"none":              {"", ""},
		"build failure":     {`{"Action":"build-fail","ImportPath":"q"}`, "does not build"},
		"killed package":    {`{"Action":"start","Package":"q"}`, "q: did not finish"},
		"early exit":        {strings.NewReplacer(`"p"`, `"q"`, "FAIL", "exit status 1").Replace(timedOut), "q: the test binary exited early"},
		"unfinished test":   {`{"Action":"run","Package":"p","Test":"TestB"}`, "TestB: did not finish"},
		"panic in TestMain": {`{"Action":"output","Package":"p","Output":"panic: bug\n"}`, "panic or data race"},
		"race in TestMain":  {`{"Action":"output","Package":"p","Output":"WARNING: DATA RACE\n"}`, "panic or data race"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := selectReruns(mustParse(t, timedOut+c.events), maxReruns)
			checkError(t, err, c.want)
		})
	}
	_, err := selectReruns(mustParse(t, ""), maxReruns)
	checkError(t, err, "failed outside of its tests")
	_, err = selectReruns(mustParse(t, timedOut), 0) // earlier tiers have used all reruns
	checkError(t, err, "the limit is 0")
}
