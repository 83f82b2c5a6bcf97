package daemontest

import (
	"bytes"
	"regexp"
	"sync"
	"testing"
)

// Log collects a process's output. It is safe for concurrent use.
type Log struct {
	mu   sync.Mutex // guards text
	text bytes.Buffer
}

// Write appends p to the log.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

// String returns the output so far.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Tail returns the last n bytes.
func (l *Log) Tail(n int) string {
	s := l.String()
	return s[max(0, len(s)-n):]
}

// crashMarker matches a panic, recovered or not, a fatal runtime error or a data race.
var crashMarker = regexp.MustCompile(`(?i)panic|fatal error: |DATA RACE`)

// ReportCrash logs the first panic or data race in the output if the test has failed. Otherwise
// only the end of the output is printed, and internal/test/runtests could miss the crash and
// treat the test as flaky.
func (l *Log) ReportCrash(t testing.TB) {
	t.Helper()
	if !t.Failed() {
		return
	}
	text := l.String()
	if at := crashMarker.FindStringIndex(text); at != nil {
		t.Logf("the process logged a panic or a data race:\n%s", text[max(0, at[0]-200):min(len(text), at[0]+4<<10)])
	}
}
