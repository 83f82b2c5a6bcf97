package verify

import (
	"testing"
	"time"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/rows"
	"cdcd/internal/verify/topic"
)

func TestClassify_Circumstances(t *testing.T) {
	observed := func(r *row, result compare.Outcome, records ...record) *observation {
		o := &observation{before: candidate{settled: true, hasRow: r != nil}, row: r, result: compare.Result{Outcome: result}}
		for _, last := range records {
			o.before.last = append(o.before.last, last.recordDigest)
			if last.live() {
				o.live = append(o.live, &last)
			}
		}
		return o
	}
	live, tombstone := modelRecord(1, 1), modelRecord(1, 0)
	present := &row{}
	vanished := observed(present, 0, live)
	vanished.live = nil
	live.raw = &topic.Record{Timestamp: 1000}
	extra := func(change func(*observation)) *observation {
		o := observed(nil, 0, live)
		o.lookup = rows.Key{0}
		change(o)
		return o
	}
	deleted := extra(func(*observation) {})
	differing := func(columns ...string) *observation {
		o := observed(present, compare.Different, live)
		for _, name := range columns {
			o.result.Columns = append(o.result.Columns, compare.Difference{Column: name})
		}
		return o
	}
	for name, c := range map[string]struct {
		facts   circumstances
		o       *observation
		outcome Outcome
		class   decide.Class
	}{
		"expired":                 {circumstances{expired: true}, observed(present, 0), Unknown, decide.Expired},
		"deleted, not expired":    {circumstances{expired: true}, observed(present, 0, tombstone), Missing, decide.Missing},
		"never snapshotted":       {circumstances{expired: true, missingUnknown: "x"}, observed(present, 0), Unknown, decide.Omitted},
		"missing during snapshot": {circumstances{snapshotting: true}, observed(present, 0), Unknown, decide.Unsettled},
		"extra during snapshot":   {circumstances{snapshotting: true}, deleted, Extra, decide.Extra},
		"deletes are dropped":     {circumstances{extraUnknown: "x", retainsKeys: true}, deleted, Unknown, decide.Retained},
		"anonymous tombstones":    {circumstances{extraUnknown: "x"}, deleted, Unknown, decide.Unattributed},
		"no longer retained":      {circumstances{retainsKeys: true}, deleted, Extra, decide.Released},
		"filter, no row":          {circumstances{filtered: true}, deleted, Extra, decide.Extra},
		"filtered row":            {circumstances{filtered: true}, extra(func(o *observation) { o.filtered = true }), Unknown, decide.Retained},
		"filter, unmapped key":    {circumstances{filtered: true}, extra(func(o *observation) { o.lookup = nil }), Unknown, decide.Unattributed},
		"former key":              {circumstances{extraUnknown: "x", retainsKeys: true}, extra(func(o *observation) { o.formerKey = true }), Extra, decide.FormerKey},
		"before a TRUNCATE":       {circumstances{truncatedTime: time.UnixMilli(1001)}, deleted, Extra, decide.Truncated},
		"after a TRUNCATE":        {circumstances{truncatedTime: time.UnixMilli(1000)}, deleted, Extra, decide.Extra},
		"foreign key":             {circumstances{cascaded: []string{"parent"}}, differing("parent"), Different, decide.Cascaded},
		"foreign key and more":    {circumstances{cascaded: []string{"parent"}}, differing("parent", "note"), Different, decide.Different},
		"duplicate":               {circumstances{}, observed(present, 0, live, live), Duplicate, decide.Duplicate},
		"record has vanished":     {circumstances{}, vanished, Unknown, decide.Unsettled},
		"placeholder":             {circumstances{}, observed(present, compare.Unknown, live), Unknown, decide.Incomparable},
	} {
		if got := c.facts.classify(c.o); got.outcome != c.outcome || got.class != c.class {
			t.Errorf("%s: got %+v, want %s and class %d", name, got, c.outcome, c.class)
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
