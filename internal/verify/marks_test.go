package verify

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
)

func TestClears_KeepsMarksThatItDidNotCover(t *testing.T) {
	for name, c := range map[string]struct {
		result Result
		mark   mark.Mark
		kept   bool
	}{
		"equal":       {},
		"later cause": {mark: mark.Mark{Serial: 1}, kept: true},
		"skipped":     {result: Result{Skipped: "no key"}, kept: true},
		"no registry": {result: Result{unlocated: context.DeadlineExceeded}, mark: mark.Mark{KeyChanged: true}, kept: true},
	} {
		var set mark.Set
		c.result.through, c.mark.Serial = 1, c.mark.Serial+1
		set.Apply(mark.Update{Put: []mark.Mark{c.mark}})
		_, clean := checkpoint{marks: map[outputID][]mark.Mark{{}: {c.mark}}}.conclude([]task{{result: &c.result}})
		if cleared := len(clean) == 1 && len(set.Select(clean[0])) == 1; cleared == c.kept {
			t.Errorf("%s: kept is not %v", name, c.kept)
		}
	}
}

func TestExplainKept_AdvisesOnlyMissingFlags(t *testing.T) {
	for given, want := range map[*runFlags]string{
		{}: "with --marked --repair to", {marked: true}: "with --repair to", {repair: true}: "with --marked to", {marked: true, repair: true}: "again to",
	} {
		r := Result{flags: *given, situation: decide.Situation{Found: decide.Counts{decide.Omitted: 1}}}
		if got := r.explainKept(mark.Mark{Key: mark.Key{Reason: mark.Target}}, r.flags); !strings.Contains(got, "run the command "+want) {
			t.Errorf("%+v: got %q, want %q", given, got, want)
		}
	}
}

func TestExplainKept_MarkDuringRunWithUnverified(t *testing.T) {
	const want = "; run cdcd verify c db.t --marked --repair"
	m := mark.Mark{Key: mark.Key{Reason: mark.Values}, Serial: 1}
	for verdict, found := range map[repair.Verdict]decide.Counts{repair.Equal: {}, repair.Unknown: {decide.Incomparable: 1}} {
		r := Result{flags: runFlags{unverified: true, named: []string{"c", "db.t"}}, situation: decide.Situation{Found: found}}
		if got := r.explainKept(m, r.flags); !strings.HasSuffix(got, want) {
			t.Errorf("%s: got %q, want the suffix %q", verdict, got, want)
		}
		if got := r.summarize([]mark.Mark{m}).Verdict; got != verdict {
			t.Errorf("got the verdict %s, want %s", got, verdict)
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
			result := &Result{Counts: Counts{Extra: 1}, situation: decide.Situation{Found: decide.Counts{decide.Extra: 1}}}
			v := &verifier{Options: Options{Daemon: refusingDaemon{listErr: listErr}, Timeout: time.Minute}, tasks: []task{{result: result}}, report: Report{Results: []*Result{result}}}
			check(t, v.takeCheckpoint(t.Context()))
			v.updateMarks(t.Context())
			if ExitCode(&v.report) != ExitDifferent || (v.report.MarksError != "") != (listErr == nil) {
				t.Errorf("%v: got %+v", listErr, v.report)
			}
		})
	}
}
