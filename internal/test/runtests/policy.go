package main

import (
	"fmt"
	"regexp"
	"slices"
)

// A test that found a lost or wrong Kafka record must never be rerun as flaky. Such failures
// have too many different messages to list, so this file lists the failures that may be rerun
// instead.

// recordFreePackages returns the packages whose tests do not check Kafka records, so a rerun
// cannot hide data loss. Their tests may be rerun after any failed assertion; other tests only
// after a timeout.
func recordFreePackages() []string {
	return []string{
		"cdcd/api", "cdcd/api/access", "cdcd/api/connect", "cdcd/keystore", "cdcd/retry", "cdcd/sink/login",
		"cdcd/internal/test/env/fetch", "cdcd/internal/test/env/machine", "cdcd/internal/test/env/mysqltest", "cdcd/internal/test/env/proxy",
	}
}

var (
	dataRace = regexp.MustCompile(`WARNING: DATA RACE|race detected`)
	// processCrash matches what the Go runtime prints when a process crashes.
	processCrash = regexp.MustCompile(`(?m)^\s*(panic: |fatal error: |SIG[A-Z]+: )`)
	// anyPanic matches any mention of a panic in test output, including one that cdcd recovered
	// from and logged.
	anyPanic = regexp.MustCompile(`(?i)panic|goroutine \d+ \[running\]`)

	// harnessLog matches the messages that zaptest and the test harnesses pass to t.Log.
	harnessLog = regexp.MustCompile(`^(\d{4}-\S+\t[A-Z]+\t|CDCD_SEED=\d+$|log of cdcd \S+:|not ready in cdcd \S+: |\S+, running (true|false): )`)
	// timeout matches the first line of a message about an expired wait or a port collision.
	timeout = regexp.MustCompile(`^timed out after \d|(^|: )not within \d|context deadline exceeded|i/o timeout|address already in use`)
	// violation matches a test message that reports a want/got diff, or a broken invariant from
	// internal/test/oracle/checker or internal/test/oracle/watch.
	violation = regexp.MustCompile(`^(I\d+( \w+)?|views|bank): |violation|-want|\+want`)
	// daemonWait matches any timeout message of daemontest.Until. startupWait matches only
	// timeouts while a server or connector starts. A test may be rerun only after a startup
	// timeout, because any other timeout could mean that a record was lost.
	daemonWait  = regexp.MustCompile(`^timed out after \d`)
	startupWait = regexp.MustCompile(`^timed out after \S+ waiting until ((.* )?(ready|leads|runs|streams?|answers|placed|reads? the binlog)|a node runs \S+)$`)
	// recordCheck matches a failure message about comparing records or waiting for them. Such a
	// test is never rerun, because even a timeout could mean that a record was lost.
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
