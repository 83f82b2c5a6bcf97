package main

import (
	"fmt"
	"regexp"
	"slices"
)

// Tests report a wrong record in too many ways to list. The policy therefore lists what may be
// rerun, and refuses everything else.

// recordFreePackages returns the packages whose tests compare no records and run no checker.
// Any failed assertion in them may be rerun. In other packages only a timeout may.
func recordFreePackages() []string {
	return []string{
		"cdcd/api", "cdcd/api/access", "cdcd/api/connect", "cdcd/keystore", "cdcd/retry", "cdcd/sink/login",
		"cdcd/internal/testenv/fetch", "cdcd/internal/testenv/machine", "cdcd/internal/testenv/mysqltest", "cdcd/internal/testenv/proxy",
	}
}

var (
	dataRace = regexp.MustCompile(`WARNING: DATA RACE|race detected`)
	// processCrash matches the runtime's report when a process dies.
	processCrash = regexp.MustCompile(`(?m)^\s*(panic: |fatal error: |SIG[A-Z]+: )`)
	// anyPanic also matches a recovered panic in a log; see daemontest.Log.ReportCrash.
	anyPanic = regexp.MustCompile(`(?i)panic|goroutine \d+ \[running\]`)

	// harnessLog matches the messages that zaptest and the test harnesses pass to t.Log.
	harnessLog = regexp.MustCompile(`^(\d{4}-\S+\t[A-Z]+\t|CDCD_SEED=\d+$|log of cdcd \S+:|not ready in cdcd \S+: |\S+, running (true|false): )`)
	// timeout matches the first line of a message about an expired wait or a port collision.
	timeout = regexp.MustCompile(`^not .*after \d|(^|: )not (within \d|in time)|^waited in vain` +
		`|context deadline exceeded|i/o timeout|address already in use`)
	// violation matches a violation of internal/oracle/checker or internal/oracle/watch, or a diff.
	violation = regexp.MustCompile(`^(I\d+( \w+)?|views|bank): |violation|-want|\+want`)
	// daemonWait matches an expired daemontest.Until, and startupWait those of them that wait for
	// a server or a connector to start. Any other may be waiting for a record that was lost.
	daemonWait  = regexp.MustCompile(`^not .*after \d`)
	startupWait = regexp.MustCompile(`^not ((.* )?(ready|leads|runs|streams?|answers|placed|reads? the binlog)|a node runs \S+) after \d`)
	// recordCheck matches a comparison, or a wait for records. That wait also expires if a
	// record is lost.
	recordCheck = regexp.MustCompile(`\b(want|differs?|arrived?s?|records?|rows?|changes?|transactions?|written|complete)\b`)
)

// checkRerunnable returns nil if a failed test may be rerun, and otherwise the reason.
func checkRerunnable(f *failure) error {
	if anyPanic.MatchString(f.output) || processCrash.MatchString(f.output) {
		return fmt.Errorf("%s: its output contains a panic", f)
	}
	messages := f.messages()
	if len(messages) == 0 {
		return fmt.Errorf("%s: it failed without a message", f)
	}
	for _, m := range messages {
		switch line := firstLine(m); {
		case violation.MatchString(line):
			return fmt.Errorf("%s: violation or difference: %s", f, line)
		case slices.Contains(recordFreePackages(), f.pkg):
		case !timeout.MatchString(line):
			return fmt.Errorf("%s: not a timeout: %s", f, line)
		case recordCheck.MatchString(line), daemonWait.MatchString(line) && !startupWait.MatchString(line):
			return fmt.Errorf("%s: a record may be lost or wrong: %s", f, line)
		}
	}
	return nil
}
