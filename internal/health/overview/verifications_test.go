package overview

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/health/runbook"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/test/env/virtual"
	"cdcd/internal/verify/repair"
	"cdcd/offsets"
)

func TestBuild_VerificationPrecedesMarks(t *testing.T) {
	const marked, cause = "topics may differ", "db.a: binlog connection lost"
	type summary = status.VerificationSummary
	book := runbook.Load()
	for _, test := range []struct {
		summary
		problem, remedy string
	}{
		{summary{AutoRepair: true, Queued: 1, Waiting: 2, Failing: 1, Problem: "it needs approval, because " + cause}, "2 repairs are waiting: it needs", "marks approve"},
		{summary{Failing: 2, Problem: cause}, "verifications are failing (2 topics): " + cause, "--verifications"},
		{summary{IntervalSeconds: 60, OverdueSeconds: 600}, "a scheduled verification is overdue by 10m", "rate limits"},
		{summary{IntervalSeconds: 60, OverdueSeconds: 599}, marked, "--repair"},
		{summary{IntervalSeconds: 900, OverdueSeconds: 900}, marked, "--repair"},
		{summary{Queued: 1}, marked, "--repair"},
		{summary{AutoRepair: true}, marked, "--repair"},
		{summary{Repairing: true}, marked + " from their tables: all tables (values); cdcd is repairing them", "No action"},
	} {
		c := healthyEntry()
		c.Run.Verification = &test.summary
		c.Marks = &status.MarkSummary{Groups: []status.MarkGroup{{Reason: mark.Values, Count: 1, Newest: make([]status.Mark, 1)}}}
		s := Build(viewOf(c), time.Now()).Connectors[0]
		remedy, _ := book.Find(s.Cause.Code, "")
		if s.Health != status.Warning || !strings.HasPrefix(s.Problem, test.problem) || !strings.Contains(remedy.HTML, test.remedy) {
			t.Errorf("%+v: %s, %q, remedy %q", test.summary, s.Health, s.Problem, remedy.HTML)
		}
	}
}

func TestBoard_VerificationsAreBoundedAndCached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := viewOf(healthyEntry())
		v.Level = offsets.Level4
		f, b := newFake(v)
		var nodes []string
		var failure error
		f.verifications = func(node string) (list status.VerificationList, _ error) {
			nodes, list.Outputs = append(nodes, node), make([]status.Verification, 10_000)
			for i := range list.Outputs {
				list.Outputs[i].Output.Contract, list.Outputs[i].Verdict = strconv.Itoa(i), repair.Equal
			}
			list.Outputs[9997].Verdict, list.Outputs[9998].Error, list.Outputs[9999].Wait = repair.Different, "x", &status.RepairWait{}
			return list, failure
		}
		check := func(want string) {
			t.Helper()
			d, _ := b.Detail(t.Context(), "shop")
			got := d.Verifications
			var first []string
			for _, o := range got.Outputs[:4] {
				first = append(first, o.Output.Contract)
			}
			expect(t, "50 9950 [9999 9998 9997 0] "+want, len(got.Outputs), got.Omitted, first, nodes, got.Error+d.Stale)
		}
		check("[n2]")
		virtual.Sleep(5 * time.Second)
		check("[n2]")
		b.Invalidate()
		check("[n2 n2]")
		failure = errors.New("no response")
		virtual.Sleep(maxActivityLifetime)
		check("[n2 n2 n2] no response")
	})
}
