package auto

import (
	"math"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"cdcd/internal/mark"
	"cdcd/internal/test/env/virtual"
	"cdcd/internal/verify/repair"
)

func TestSummary_ReportsAgeOfRecurringMark(t *testing.T) {
	for level5, afterRestart := range map[bool]time.Duration{true: 4 * time.Hour, false: time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			marks := mark.NewRecorder(mark.Config{Scope: oneTopic{}, Logger: zap.NewNop(), HasLevel5: func() bool { return level5 }})
			var s *Scheduler
			restart := func() { s = New(Config{Marks: marks, Policy: repair.Policy{Auto: true}}) }
			recur := func(hours int, want time.Duration) {
				t.Helper()
				for range hours {
					marks.Add(mark.Cause{Reason: mark.Cascade, Outputs: []mark.Output{outputNamed("a")}, Position: "0-1-1"}, "test")
					playStep(t, s, "tables=a")
					virtual.Sleep(time.Hour)
				}
				if got := s.Summary().MarkedSeconds; got != want.Seconds() {
					t.Errorf("level 5 is %t: got an age of %.0f s, want %s", level5, got, want)
				}
			}
			restart()
			playStep(t, s, "tables=a")
			recur(3, 3*time.Hour)
			restart()
			recur(1, afterRestart)
			if _, err := marks.Clear(t.Context(), mark.Selector{Through: math.MaxUint64}, mark.Dismissal); err != nil {
				t.Fatal(err)
			}
			playStep(t, s, "tables=a")
			recur(0, 0)
			recur(1, time.Hour)
		})
	}
}
