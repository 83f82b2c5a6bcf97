package auto

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/problem/frozen"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

var epoch = time.Date(2026, 3, 9, 14, 30, 0, 0, time.UTC)

func outputNamed(name string) mark.Output {
	return mark.Output{Table: schema.ID{Database: "d", Name: name}}
}

// listRuns returns the seconds at which runs of the given duration start, if causes occur at the given seconds.
func listRuns(reason func(second int) mark.Reason, duration time.Duration) (starts []int) {
	var s situation
	var busy time.Time
	for second := range 3600 {
		now := epoch.Add(time.Duration(second) * time.Second)
		if r := reason(second); r != "" {
			s.marks = append(slices.DeleteFunc(s.marks, func(m mark.Mark) bool { return m.Reason == r }), mark.Mark{Key: mark.Key{Reason: r}, Time: now})
			if r.IsDamage() {
				s.marked = cmp.Or(s.marked, latest(now, busy))
			} else {
				s.unverified = cmp.Or(s.unverified, latest(now, busy))
			}
		}
		if !now.Before(busy) && s.makePlan(repair.Policy{Auto: true}, "id").trigger(now) != none {
			starts, busy = append(starts, second), now.Add(duration)
			s.pause(s.marks, now, busy)
			s.marks, s.noticed = nil, noticed{}
		}
	}
	return starts
}

func TestPlan_Repairs(t *testing.T) {
	every := func(r mark.Reason, step, count int) func(int) mark.Reason {
		return func(second int) mark.Reason {
			return map[bool]mark.Reason{true: r}[second%step == 0 && second/step < count]
		}
	}
	for name, c := range map[string]struct {
		causes   func(int) mark.Reason
		duration time.Duration
		want     []int
	}{
		"one cause":              {every(mark.Values, 1, 1), time.Second, []int{20}},
		"fast migration":         {every(mark.Values, 1, 10), time.Second, []int{29}},
		"slow migration":         {every(mark.Values, 15, 10), time.Second, []int{45, 180}},
		"slower migration":       {every(mark.Values, 40, 10), time.Second, []int{20, 405}},
		"separate causes":        {every(mark.Values, 600, 2), time.Second, []int{20, 620}},
		"unverified":             {every(mark.Unverified, 1, 1), time.Second, []int{45}},
		"unverified, migration":  {every(mark.Unverified, 30, 5), time.Second, []int{165}},
		"unverified, constantly": {every(mark.Unverified, 30, 120), 5 * time.Minute, []int{600, 2100}},
		"mixed migration": {func(s int) mark.Reason {
			return map[int]mark.Reason{0: mark.Unverified, 40: mark.Values, 55: mark.Unverified}[s]
		}, time.Second, []int{75}},
		"cascades":       {every(mark.Cascade, 1, 130), time.Second, []int{45, 91, 137}},
		"cascades, slow": {every(mark.Cascade, 1, 3600), 5 * time.Minute, []int{45, 1545, 3045}},
		"another reason": {func(s int) mark.Reason { return map[int]mark.Reason{0: mark.Cascade, 400: mark.Values}[s] }, 5 * time.Minute, []int{20, 420}},
		"reasons alternate": {func(s int) mark.Reason {
			return map[int]mark.Reason{0: mark.Cascade, 400: mark.Values, 800: mark.Cascade}[s]
		}, 5 * time.Minute, []int{20, 420, 1920}},
	} {
		if got := listRuns(c.causes, c.duration); !slices.Equal(got, c.want) {
			t.Errorf("%s: runs start at %v, want %v", name, got, c.want)
		}
	}
}

func TestPlan_MarksThatStartNoRun(t *testing.T) {
	seen := record{Handled: handled{Identity: "id", Through: 5, Own: 7}}
	for name, c := range map[string]struct {
		mark     mark.Mark
		identity string
		auto     bool
		want     trigger
	}{
		"kept":              {mark.Mark{Serial: 5}, "id", true, none},
		"set by the run":    {mark.Mark{Serial: 7}, "id", true, none},
		"during the run":    {mark.Mark{Serial: 6}, "id", true, byMark},
		"new configuration": {mark.Mark{Serial: 5}, "other", true, byMark},
		"unverifiable":      {mark.Mark{Serial: 9, Unverifiable: frozen.Keyless}, "id", true, none},
		"manual":            {mark.Mark{Serial: 9}, "id", false, none},
	} {
		c.mark.Time = epoch
		s := situation{record: seen, marks: []mark.Mark{c.mark}, noticed: noticed{marked: epoch}}
		if got := s.makePlan(repair.Policy{Auto: c.auto}, c.identity).trigger(epoch.Add(time.Minute)); got != c.want {
			t.Errorf("%s: got trigger %d, want %d", name, got, c.want)
		}
		if got := s.needsOperator(c.identity); c.auto && got != (c.want == none) {
			t.Errorf("%s: needsOperator returned %t", name, got)
		}
	}
}

func TestPlan_UnverifiedIsBackgroundWork(t *testing.T) {
	doubt := mark.Mark{Key: mark.Key{Reason: mark.Unverified}, Time: epoch, Serial: 5}
	s, later := situation{marks: []mark.Mark{doubt}, noticed: noticed{epoch, epoch}}, epoch.Add(time.Hour)
	if p := s.makePlan(repair.Policy{Auto: true}, "id"); p.trigger(later) != byDoubt || !byDoubt.isBackground() || !p.due[bySchedule].IsZero() {
		t.Errorf("got the plan %+v", p)
	}
	if next := s.makePlan(repair.Policy{}, "id").next(); !next.IsZero() {
		t.Errorf("the manual mode starts a run at %s", next)
	}
	s.Handled = handled{Identity: "id", Through: 5}
	if next := s.makePlan(repair.Policy{Auto: true}, "id").next(); !next.IsZero() {
		t.Errorf("a state that a run has kept starts another at %s", next)
	}
	s.marks = append(s.marks, mark.Mark{Key: mark.Key{Reason: mark.Values}, Time: epoch, Serial: 6})
	if s.needsOperator("id") {
		t.Error("the state ends the suppression of the alert for a new mark")
	}
}

func TestNextSlot_SpreadsAndRepeats(t *testing.T) {
	const interval = 24 * time.Hour
	var perHour [24]int
	for i := range 2400 {
		o := outputNamed(fmt.Sprint("t", i))
		first := nextSlot(o, interval, epoch)
		if wait := first.Sub(epoch); wait <= 0 || wait > interval || !nextSlot(o, interval, first.Add(time.Hour)).Equal(first.Add(interval)) {
			t.Fatalf("%s: the first slot is %s, and the next one %s", o, first, nextSlot(o, interval, first))
		}
		perHour[first.Hour()]++
	}
	if slices.Min(perHour[:]) < 60 || slices.Max(perHour[:]) > 140 {
		t.Errorf("runs per hour: %v", perHour)
	}
}
