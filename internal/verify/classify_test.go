package verify

import (
	"testing"
	"time"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/topic"
)

func TestClassify_Circumstances(t *testing.T) {
	observed := func(r *row, result compare.Outcome, records ...record) *observation {
		o := &observation{before: candidate{settled: true, hasRow: r != nil}, row: r, result: compare.Result{Outcome: result}}
		for _, last := range records {
			if o.before.last = append(o.before.last, last.recordDigest); last.live() {
				o.live = append(o.live, &last)
			}
		}
		return o
	}
	live, tombstone := modelRecord(1, 1), modelRecord(1, 0)
	present := &row{}
	vanished := observed(present, 0, live)
	vanished.live = nil
	for name, c := range map[string]struct {
		facts      circumstances
		o          *observation
		outcome    Outcome
		repairable bool
	}{
		"expired":                 {circumstances{expired: true}, observed(present, 0), Unknown, true},
		"deleted, not expired":    {circumstances{expired: true}, observed(present, 0, tombstone), Missing, true},
		"never snapshotted":       {circumstances{expired: true, missingUnknown: "x"}, observed(present, 0), Unknown, false},
		"missing during snapshot": {circumstances{snapshotting: true}, observed(present, 0), Unknown, false},
		"extra during snapshot":   {circumstances{snapshotting: true}, observed(nil, 0, live), Extra, true},
		"deletes are dropped":     {circumstances{extraUnknown: "x"}, observed(nil, 0, live), Unknown, false},
		"duplicate":               {circumstances{}, observed(present, 0, live, live), Duplicate, false},
		"record has vanished":     {circumstances{}, vanished, Unknown, false},
		"placeholder":             {circumstances{}, observed(present, compare.Unknown, live), Unknown, true},
	} {
		if got := c.facts.classify(c.o); got.outcome != c.outcome || got.repairable != c.repairable {
			t.Errorf("%s: got %+v, want %s and repairable %v", name, got, c.outcome, c.repairable)
		}
	}
}

func TestMayHaveExpired_IgnoresCompaction(t *testing.T) {
	for _, c := range []struct {
		policy    string
		start     int64
		retention time.Duration
		want      bool
	}{
		{"delete", 0, time.Hour, false},
		{"delete", 5, -1, true},
		{"compact", 5, time.Hour, false},
		{"compact,delete", 5, time.Hour, true},
		{"compact,delete", 5, -1, false},
		{"", 5, 0, true},
	} {
		if mayHaveExpired(topic.Info{Policy: c.policy, Start: topic.Offsets{0, c.start}, Retention: c.retention, RetentionBytes: -1}) != c.want {
			t.Errorf("wrong result for %+v", c)
		}
	}
}

func TestExitCode_Precedence(t *testing.T) {
	var report Report
	for _, c := range []struct {
		added Result
		want  int
	}{
		{Result{Skipped: "outbox", Ignored: true}, ExitFailed},
		{Result{}, ExitEqual},
		{Result{Counts: Counts{Unknown: 2}, Retained: 2}, ExitEqual},
		{Result{Counts: Counts{Outdated: 1}}, ExitOutdated},
		{Result{Skipped: "no key"}, ExitUnknown},
		{Result{Counts: Counts{Duplicate: 1}}, ExitDifferent},
		{Result{Skipped: "outbox", Ignored: true, Named: true}, ExitFailed},
	} {
		report.Results = append(report.Results, &c.added)
		if got := ExitCode(&report); got != c.want {
			t.Errorf("after %+v: got %d, want %d", c.added, got, c.want)
		}
	}
}

func TestExitCode_RetainedKeysHideNoOthers(t *testing.T) {
	if got := ExitCode(&Report{Results: []*Result{{Counts: Counts{Unknown: 3}, Retained: 2}}}); got != ExitUnknown {
		t.Errorf("got %d, want %d", got, ExitUnknown)
	}
}
