package verify

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
)

func TestExplainKept_ClearsOnlyRefutedMarks(t *testing.T) {
	const all = "[incomplete values removed replaced cascade skipped source target verify]"
	with := func(w weight) (r Result) {
		r.evidence.counts[w] = 1
		return r
	}
	for name, c := range map[string]struct {
		result  Result
		mark    mark.Mark
		cleared string
	}{
		"equal":              {cleared: all},
		"later cause":        {mark: mark.Mark{Serial: 1}, cleared: "[]"},
		"skipped":            {result: Result{Skipped: "no key"}, cleared: "[]"},
		"difference":         {result: with(difference), cleared: "[]"},
		"inconclusive":       {result: with(inconclusive), cleared: "[]"},
		"retention":          {result: with(expiredRow), cleared: "[values removed cascade verify]"},
		"no_data":            {result: with(omittedRow), cleared: "[values removed cascade verify]"},
		"filter":             {result: with(filteredKey), cleared: "[incomplete values verify]"},
		"no deletes":         {result: with(retainedKey), cleared: all},
		"null key":           {result: with(unreadableKey), cleared: all},
		"null key, new keys": {with(unreadableKey), mark.Mark{KeyChanged: true}, "[]"},
		"no_data, new keys":  {with(omittedRow), mark.Mark{KeyChanged: true}, "[]"},
	} {
		var cleared []mark.Reason
		for _, c.mark.Reason = range mark.Reasons() {
			if c.result.explainKept(c.mark) == "" {
				cleared = append(cleared, c.mark.Reason)
			}
		}
		if fmt.Sprint(cleared) != c.cleared {
			t.Errorf("%s: cleared %v, want %s", name, cleared, c.cleared)
		}
	}
}

func TestExplainKept_AdvisesOnlyMissingFlags(t *testing.T) {
	for given, want := range map[runFlags]string{
		{}: "with --marked --repair to", {marked: true}: "with --repair to", {repair: true}: "with --marked to", {marked: true, repair: true}: "again to",
	} {
		r := Result{flags: given, evidence: evidence{counts: [weights]int64{omittedRow: 1}}}
		if got := r.explainKept(mark.Mark{Key: mark.Key{Reason: mark.Target}}); !strings.Contains(got, "run the command "+want) {
			t.Errorf("%+v: got %q, want %q", given, got, want)
		}
	}
}

// refusingDaemon has no marks or fails to list them, and rejects differences.
type refusingDaemon struct {
	Daemon
	listErr error
}

func (d refusingDaemon) Marks(context.Context) (status.MarkList, error) {
	return status.MarkList{}, d.listErr
}

func (refusingDaemon) Barrier(_ context.Context, r repair.BarrierRequest) (repair.BarrierResponse, error) {
	if r.Differences != nil {
		return repair.BarrierResponse{}, repair.ErrRejected
	}
	return repair.BarrierResponse{Streaming: true, Reached: true}, nil
}

func TestUpdateMarks_RefusalKeepsTheExitCode(t *testing.T) {
	for _, listErr := range []error{nil, offsets.ErrLevel} {
		synctest.Test(t, func(t *testing.T) {
			result := &Result{Counts: Counts{Extra: 1}, evidence: evidence{counts: [weights]int64{difference: 1}}}
			v := &verifier{Options: Options{Daemon: refusingDaemon{listErr: listErr}, Timeout: time.Minute}, tasks: []task{{result: result}}, report: Report{Results: []*Result{result}}}
			check(t, v.takeCheckpoint(t.Context()))
			if v.updateMarks(t.Context()); ExitCode(&v.report) != ExitDifferent || (v.report.MarksError != "") != (listErr == nil) {
				t.Errorf("%v: got %+v", listErr, v.report)
			}
		})
	}
}

func TestExplainKept_HiddenValuesRemain(t *testing.T) {
	m := mark.Mark{Key: mark.Key{Reason: mark.Values}, Cause: mark.HidingEdit, Unverifiable: mark.Keyless}
	for want, r := range map[string]Result{
		"hidden values remain":       {Skipped: mark.Keyless},
		"old deletes":                {evidence: evidence{counts: [weights]int64{strandedDelete: 1}}},
		"cdcd verify c d.t --repair": {evidence: evidence{revealing: 1, deleteCommand: "cdcd verify c d.t --repair"}},
	} {
		if got := r.explainKept(m); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
