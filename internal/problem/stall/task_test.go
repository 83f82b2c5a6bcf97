package stall

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/problem"
	"cdcd/internal/test/env/virtual"
)

func TestSet_ListsOnlyStalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var set Set
		ctx, cancel := context.WithCancel(With(t.Context(), &set))
		want := func(after time.Duration, cause error) {
			t.Helper()
			virtual.Sleep(after)
			var got error
			if stalls := set.List(time.Now()); len(stalls) > 0 {
				got = stalls[0].Cause
			}
			if !errors.Is(got, cause) {
				t.Errorf("got %v, want %v", got, cause)
			}
		}
		waiting, refused, silent := errors.New("waiting"), errors.New("refused"), errors.New("silent")
		task := New(ctx, Snapshot, "d.t")
		want(time.Hour, nil)
		task.Wait(waiting)
		want(Limit-time.Second, nil)
		task.Advance(waiting)
		want(Limit-time.Second, nil)
		want(time.Second, waiting)

		task.Report(refused)
		task.Wait(waiting) // a retry is no progress
		want(time.Second, refused)
		want(Limit, waiting)

		step := NewStep(task.Inside(ctx))
		step.Wait(silent)
		want(time.Second, waiting)
		want(Limit/2, silent)
		step.Done()
		task.Report(nil)
		want(time.Hour, nil)

		task.Report(refused)
		cancel()
		want(time.Hour, nil)
	})
}

func TestNew_DoesNothingWithoutSet(t *testing.T) {
	task := New(t.Context(), Pruning, "")
	task.Wait(errors.New("waiting"))
	task.Done()
	if task != nil || NewStep(task.Inside(t.Context())) != nil || NewStep(With(t.Context(), &Set{})) != nil {
		t.Error("got a task")
	}
}

func TestStall_Code(t *testing.T) {
	for want, cause := range map[problem.Code]error{
		"source.login":    problem.New("source.login", "refused"),
		"stall.denied":    fmt.Errorf("query: %w", mysql.NewError(mysql.ER_TABLEACCESS_DENIED_ERROR, "denied")),
		"stall.disk-full": problem.Errorf("archive.unavailable", "%w", &fs.PathError{Err: syscall.ENOSPC}),
		"archive.failed":  problem.Kind{Code: "position.purged", Loss: problem.Purged}.New("purged"),
	} {
		if got := (Stall{Activity: Archiver, Cause: cause}).Code(); got != want {
			t.Errorf("%v: got %s, want %s", cause, got, want)
		}
	}
}
