// Package suite contains tests that fail in known ways, for the tests of runtests.
package suite

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/oracle/checker"
)

func TestMain(m *testing.M) {
	code := m.Run()
	if os.Getenv("SUITE_FAIL_MAIN") != "" {
		code = 1
	}
	os.Exit(code)
}

func expire(t *testing.T, what string) {
	t.Helper()
	daemontest.Until(t, time.Millisecond, what, nil, func() bool { return false })
}

// firstRun reports whether the test runs for the first time with this $SUITE_STATE.
func firstRun(t *testing.T) bool {
	return os.Mkdir(filepath.Join(os.Getenv("SUITE_STATE"), t.Name()), 0o755) == nil
}

func TestFlaky(t *testing.T) {
	daemontest.Seed(t)
	if firstRun(t) {
		expire(t, "ready")
	}
	if os.Getenv("CDCD_SEED") == "" {
		t.Error("the rerun has a different seed")
	}
}

func TestSkippedOnRerun(t *testing.T) {
	first := firstRun(t)
	t.Run("sub", func(t *testing.T) {
		if first {
			expire(t, "ready")
		}
		t.Skip("the server is unavailable")
	})
}

func TestTimeout1(t *testing.T) { expire(t, "ready") }
func TestTimeout2(t *testing.T) { expire(t, "ready") }
func TestTimeout3(t *testing.T) { expire(t, "ready") }

func TestSubtests(t *testing.T) {
	for range 4 {
		t.Run("timeout", func(t *testing.T) { t.Parallel(); expire(t, "ready") })
	}
	t.Run("injected", TestInjected)
}

func TestInjected(t *testing.T) { t.Log("recovered:\npanic: injected\n\ngoroutine 7 [running]:") }

func TestDifferenceThenTimeout(t *testing.T) {
	t.Error("key 8 in place of 7")
	expire(t, "ready")
}

func TestTimeoutThenDifference(t *testing.T) {
	t.Cleanup(func() { t.Error("key 8 in place of 7") })
	expire(t, "ready")
}

func TestLostRecord(t *testing.T) { expire(t, "every transaction has arrived") }

func TestViolation(t *testing.T) {
	t.Error(checker.Violation{Invariant: checker.Loss, Topic: "context deadline exceeded"})
}

func TestSilent(t *testing.T) { t.Fail() }

// timeoutAfter times out long after a subprocess has logged a line.
func timeoutAfter(t *testing.T, line string) {
	var log daemontest.Log
	_, _ = log.Write([]byte(line + strings.Repeat("\nlater", 10_000)))
	defer log.ReportCrash(t)
	expire(t, "ready")
}

func TestDaemonCrash(t *testing.T)     { timeoutAfter(t, "fatal error: concurrent map writes") }
func TestDaemonRecovered(t *testing.T) { timeoutAfter(t, `{"msg":"the connector panicked"}`) }
func TestDaemonQuiet(t *testing.T)     { timeoutAfter(t, `{"msg":"streaming"}`) }

func TestRaceReport(*testing.T) { println("WARNING: DATA RACE") }
func TestCrash(*testing.T)      { panic("bug") }
func TestExit(*testing.T)       { os.Exit(1) }
func TestHang(*testing.T)       { time.Sleep(time.Hour) }
