package jobs

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

func TestReceipt_OnlyCompletionSucceeds(t *testing.T) {
	var s *event.Signals
	q := Queue{Log: zap.NewNop()}.In(&s)
	a, b := schema.ID{Database: "d", Name: "a"}, schema.ID{Database: "d", Name: "b"}
	end := func(status string) { q.EndChunks(s.Tables[0], status, 1) }
	for name, c := range map[string]struct {
		method Method
		change func()
		want   repair.SnapshotState
	}{
		"one of two":     {Chunks, func() { end("SUCCEEDED") }, repair.SnapshotRunning},
		"both":           {Chunks, func() { end("SUCCEEDED"); end("EMPTY") }, repair.SnapshotComplete},
		"first failed":   {Chunks, func() { end("SQL_EXCEPTION"); end("SUCCEEDED") }, repair.SnapshotIncomplete},
		"condition lost": {Chunks, func() { s = s.WithoutKeys() }, repair.SnapshotIncomplete},
		"released":       {Chunks, func() { q.ReleaseReceipt("id") }, repair.SnapshotUnknown},
		"view":           {View, func() { q.AdvanceView(*s.Blocking[0], nil) }, repair.SnapshotComplete},
		"view aborted":   {View, func() { q.AbortView(errors.New("denied")) }, repair.SnapshotIncomplete},
		"table skipped":  {View, func() { q.AdvanceView(event.Blocking{Signal: "id", Tables: s.Blocking[0].Tables[:1]}, nil) }, repair.SnapshotIncomplete},
		"table excluded": {View, func() { q.Suspend(List(s)[0], false); q.AdvanceView(*s.Blocking[0], nil) }, repair.SnapshotIncomplete},
		"many others": {Chunks, func() {
			for i := range 3 * maxEndedReceipts {
				q.AddReceipt(fmt.Sprint(i), nil)
			}
		}, repair.SnapshotRunning},
	} {
		s = nil
		all := []Job{{Table: a, Signal: "id", Method: c.method, Condition: "x"}, {Table: b, Signal: "id", Method: c.method, Condition: "x"}}
		q.AddReceipt("id", all)
		q.Add(all...)
		c.change()
		if got := DescribeRequest(s, "id"); got.State != c.want || len(s.Receipts) > maxEndedReceipts+2 {
			t.Errorf("%s: got %+v and %d receipts, want %s", name, got, len(s.Receipts), c.want)
		}
	}
}

func TestReceipt_ResumedSnapshotCompletes(t *testing.T) {
	for _, method := range []Method{Chunks, View} {
		var s *event.Signals
		q := Queue{Log: zap.NewNop(), CanSuspend: true}.In(&s)
		j := Job{Table: schema.ID{Database: "d", Name: "a"}, Signal: "id", Method: method}
		end := func(status string, want repair.SnapshotState, failure string) {
			t.Helper()
			if method == View {
				q.AdvanceView(*s.Blocking[0], nil)
			} else {
				q.EndChunks(s.Tables[0], status, 1)
			}
			if got := DescribeRequest(s, "id"); got.State != want || !strings.Contains(got.Failure, failure) {
				t.Errorf("method %v: got %+v, want %s", method, got, want)
			}
		}
		q.AddReceipt("id", []Job{j})
		q.Add(j)
		q.Suspend(j, true)
		end("UNKNOWN_SCHEMA", repair.SnapshotIncomplete, "d.a was dropped")
		q.Resume(j.Table)
		end("SUCCEEDED", repair.SnapshotComplete, "")

		q.RecordFailure("id", strings.Repeat("x", maxLogBytes))
		if len(s.Receipts[0].Failure) > 500 {
			t.Errorf("the failure has %d bytes", len(s.Receipts[0].Failure))
		}
	}
}
