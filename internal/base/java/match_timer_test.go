package java

import (
	"strings"
	"testing"
	"time"

	"cdcd/internal/base/panics"
)

func TestMatchTimer(t *testing.T) {
	// firstError repeats a cycle of durations, and returns the number of the match that fails, or 0.
	firstError := func(items int, cycle ...time.Duration) int {
		var timer MatchTimer
		for i := range 100_000 {
			if timer.charge(cycle[i%len(cycle)], items) != nil {
				return i + 1
			}
		}
		return 0
	}
	if n := firstError(2000, 10*time.Millisecond); n < 500 || n > 510 {
		t.Errorf("slow matches failed after %d", n)
	}
	if n := firstError(1, 9*time.Millisecond); n != 0 {
		t.Errorf("one large pattern failed after %d matches", n)
	}
	if n := firstError(2000, append(make([]time.Duration, 25_000), time.Hour)...); n != 0 {
		t.Errorf("suspensions of the process failed match %d", n)
	}
}

func TestMatcher_ListsShareTimer(t *testing.T) {
	var budget PatternBudget
	name := strings.Repeat("t", 18)
	for _, match := range []func(*Matcher) error{
		func(m *Matcher) error { _, err := m.TryMatch(name); return err },
		func(m *Matcher) (err error) { defer panics.RecoverAbort(&err); m.Idle([]string{name}); return nil },
	} {
		m, err := budget.ParseMatcher(`(?=t)(.+)+X,(?=t)(.+)+Y`)
		if err != nil {
			t.Fatal(err)
		}
		budget.Timer.overtime = maxOvertime // as after the matches of another list
		if err := match(m); err == nil || !strings.Contains(err.Error(), "time limit of 5s") {
			t.Errorf("got %v", err)
		}
		if matches, err := m.TryMatch("tX"); !matches || err != nil {
			t.Errorf("the next match returned %v, %v", matches, err)
		}
	}
}
