package panics

import (
	"context"
	"errors"
	"io"
	"strings"
	"sync"
	"testing"
	"time"
)

func readPastEnd(values []int64) int64 { return values[3] }

func TestSupervise_PanicInAnotherGoroutine(t *testing.T) {
	var seen *Error
	var cause error
	err := Supervise(t.Context(), time.Hour, func(ctx context.Context) error {
		go func() {
			defer Recover(context.WithoutCancel(ctx), nil)
			readPastEnd(nil)
		}()
		<-ctx.Done()
		cause = context.Cause(ctx)
		return nil
	}, func(e *Error) { seen = e })
	if seen == nil || !errors.Is(err, seen) || !errors.Is(cause, seen) {
		t.Fatalf("returned %v, reported %v, canceled with %v", err, seen, cause)
	}
	if !strings.Contains(err.Error(), "index out of range") || !strings.Contains(seen.Stack, "readPastEnd") || strings.Contains(seen.Stack, "panics.Recover") {
		t.Errorf("%v\n%s", err, seen.Stack)
	}
}

func TestAbort_IsNotReportedAsABug(t *testing.T) {
	abort := func(context.Context) error {
		Abort(io.EOF)
		return nil
	}
	err := Supervise(t.Context(), time.Hour, abort, func(*Error) {})
	if !errors.Is(err, io.EOF) || err.Error() != "EOF" {
		t.Errorf("got %v", err)
	}
	other := Catch(func() {
		defer RecoverAbort(&err)
		readPastEnd(nil)
	})
	if other == nil {
		t.Error("RecoverAbort stopped another panic")
	}
}

func TestSupervise_DoesNotWaitForADeadlock(t *testing.T) {
	var mu sync.Mutex
	defer mu.Unlock()
	err := Supervise(t.Context(), time.Millisecond, func(ctx context.Context) error {
		func() {
			defer Recover(ctx, nil)
			mu.Lock()
			readPastEnd(nil)
		}()
		mu.Lock()
		defer mu.Unlock()
		return nil
	}, func(*Error) {})
	if _, ok := errors.AsType[*Error](err); !ok {
		t.Errorf("got %v, want the panic", err)
	}
}

func TestSupervise_ReturnsOrdinaryErrors(t *testing.T) {
	err := Supervise(t.Context(), 0, func(context.Context) error { return io.EOF }, func(e *Error) { t.Error(e) })
	if !errors.Is(err, io.EOF) {
		t.Errorf("got %v, want EOF", err)
	}
}

func TestRecover_HidesTheValue(t *testing.T) {
	run := func() (err error) {
		defer Recover(t.Context(), &err)
		panic("card 4111")
	}
	e, ok := errors.AsType[*Error](run())
	if !ok || strings.Contains(e.Error()+e.Stack, "card 4111") || !strings.Contains(e.Error(), "type string") {
		t.Errorf("got %v", e)
	}
}

func TestRecover_NeverHidesAPanic(t *testing.T) {
	defer func() {
		if got := recover(); got != "bug" {
			t.Errorf("recovered %v, want the original panic", got)
		}
	}()
	defer Recover(t.Context(), nil)
	panic("bug")
}
