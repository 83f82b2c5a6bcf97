package simulation

import (
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"runtime/pprof"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/internal/test/env/fetch"
)

const (
	hangTimeout   = 3 * time.Minute
	shrinkTimeout = 30 * time.Second
)

// runWatched ends the process if virtual time stands still, as in a busy loop or behind a mutex.
func runWatched(t *testing.T, s scenario, b backend) result {
	t.Helper()
	var current atomic.Pointer[trace]
	current.Store(newTrace())
	defer time.AfterFunc(hangTimeout, func() { panic(saveHang(s, current.Load())) }).Stop()
	return run(t, s, b, current.Store)
}

// saveHang saves a running scenario with its log and goroutines, and returns a message.
func saveHang(s scenario, t *trace) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	var stacks strings.Builder
	check(pprof.Lookup("goroutine").WriteTo(&stacks, 2))
	name := fmt.Sprintf("hang-%08x", crc32.ChecksumIEEE([]byte(s.String())))
	return "a scenario hangs in real time: " + saveScenario(name, s, describe(t.result)+"\n\n"+stacks.String())
}

// saveFailure saves a failing scenario before and after shrinking, and returns a message.
func saveFailure(t *testing.T, name string, s scenario, r result) string {
	t.Helper()
	original := saveScenario(name, s, describe(r))
	property, deadline := r.violations[0].property, time.Now().Add(shrinkTimeout)
	s = shrink(s, func(candidate scenario) bool {
		if time.Now().After(deadline) {
			return false
		}
		next := simulate(t, candidate)
		fails := len(next.violations) > 0 && next.violations[0].property == property
		if fails {
			r = next
		}
		return fails
	})
	return fmt.Sprintf("VIOLATION %.300s\nscenario: %s\nshrunk: %s", r.violations[0], original, saveScenario(name+".shrunk", s, describe(r)))
}

// saveScenario writes NAME.txt and NAME.log, and returns their location. If that fails, it returns the scenario.
func saveScenario(name string, s scenario, log string) string {
	path, err := fetch.SaveFailure(name+".txt", s.String())
	if err == nil {
		_, err = fetch.SaveFailure(name+".log", log+"\n")
	}
	if err != nil {
		return fmt.Sprintf("not saved: %v\n%s", err, s)
	}
	return path + " (and .log)"
}

// describe returns the log and the first violations of a run.
func describe(r result) string {
	lines := slices.Clone(r.log)
	for _, v := range r.violations[:min(len(r.violations), 3)] {
		lines = append(lines, "VIOLATION "+v.String())
	}
	return "The log:\n" + strings.Join(lines, "\n")
}

func TestSaveFailure(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	t.Setenv("CDCD_FAILED", dir)
	s := must(parseScenario("0s wait\n1s expect-log unheard"))
	if message := saveFailure(t, "7", s, simulate(t, s)); !strings.Contains(message, dir) || strings.Count(message, "\n") != 2 {
		t.Errorf("got the message %q, want three lines with the directory", message)
	}
	running := newTrace()
	running.result.log = []string{"the last line"}
	saveHang(s, running)
	for pattern, want := range map[string]string{
		"7.txt": s.String(), "7.log": "STEP 0s", "7.shrunk.txt": "options\n1s      expect-log", "7.shrunk.log": "VIOLATION expectation",
		"hang-*.txt": s.String(), "hang-*.log": "the last line\n\ngoroutine",
	} {
		if got, err := os.ReadFile(lastOf(must(filepath.Glob(filepath.Join(dir, pattern))))); !strings.Contains(string(got), want) {
			t.Errorf("%s lacks %q: %v", pattern, want, err)
		}
	}
	t.Setenv("CDCD_FAILED", filepath.Join(dir, "7.txt"))
	if got := saveScenario("8", s, ""); !strings.Contains(got, s.String()) {
		t.Errorf("without a directory, got %q, want the scenario", got)
	}
}
