// Package panics confines a panic to the connector or request that caused it.
//
// [Supervise] runs a connector and puts a handler into its context. Every goroutine of the
// connector defers [Recover] with that context, so a panic in any of them ends the connector.
package panics

import (
	"context"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"time"

	"cdcd/internal/problem"
)

// Error is a recovered panic. To keep row values out of logs, it omits function arguments from
// the stack, and includes the panic's value only for a runtime.Error.
type Error struct {
	// Stack lists the calls that led to the panic, innermost first.
	Stack string

	reason   string
	location string
	aborted  error // the error passed to Abort; nil for other panics
}

type abort struct{ error }

// Abort panics with err, which [RecoverAbort] returns. It is for a recursive parser, or for a
// function whose released signature has no error. err must not contain row values.
func Abort(err error) { panic(abort{err}) }

// RecoverAbort stores the error of an [Abort] in *err, and lets any other panic continue. It
// must be deferred directly.
func RecoverAbort(err *error) {
	switch value := recover().(type) {
	case nil:
	case abort:
		*err = value.error
	default:
		panic(value)
	}
}

// Unwrap returns the error that was passed to [Abort], or nil.
func (e *Error) Unwrap() error { return e.aborted }

// newError converts a recovered value to an Error. Call it from the deferred function, so that
// it captures the stack of the panic.
func newError(value any, location string) *Error {
	e := &Error{Stack: captureStack(), reason: fmt.Sprintf("value of type %T", value), location: location}
	switch v := value.(type) {
	case runtime.Error:
		e.reason = v.Error()
	case abort:
		e.aborted = v.error
	}
	return e
}

// Error returns the reason and the location, without the stack.
func (e *Error) Error() string {
	location := ""
	if e.location != "" {
		location = " (" + e.location + ")"
	}
	if e.aborted != nil {
		return e.aborted.Error() + location
	}
	return "internal error: panic: " + e.reason + location + "; this is a bug in cdcd, report it with the stack from the log"
}

// Problem implements [problem.Typed].
func (e *Error) Problem() problem.Kind {
	if e.aborted != nil {
		return problem.Kind{}
	}
	return problem.Kind{Code: "node.panic", Retry: problem.Never, Class: problem.Panic}
}

// maxFrames limits the length of a stack in the log.
const maxFrames = 64

func captureStack() string {
	var callers [maxFrames]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers[:])])
	var text strings.Builder
	for more := true; more; {
		var f runtime.Frame
		f, more = frames.Next()
		if f.Function == "runtime.gopanic" {
			text.Reset() // drop the frames of the recovery code itself
			continue
		}
		fmt.Fprintf(&text, "%s\n\t%s:%d\n", f.Function, f.File, f.Line)
	}
	return text.String()
}

type handlerKey struct{}

// Recover recovers a panic, reports it to the [Supervise] call that created ctx, and stores it
// in *err. It must be deferred directly. A goroutine that returns no error passes nil for err.
// If err is nil and ctx does not come from Supervise, Recover panics again, so that the panic
// is not lost.
func Recover(ctx context.Context, err *error) {
	if value := recover(); value != nil {
		reportPanic(ctx, err, value, "")
	}
}

// RecoverAt is like [Recover], but also calls location to describe, in the error message, the
// data that was being processed.
func RecoverAt(ctx context.Context, err *error, location func() string) {
	if value := recover(); value != nil {
		reportPanic(ctx, err, value, location())
	}
}

func reportPanic(ctx context.Context, err *error, value any, location string) {
	e := newError(value, location)
	handle, supervised := ctx.Value(handlerKey{}).(func(*Error))
	switch {
	case supervised:
		handle(e)
	case err == nil:
		panic(value)
	}
	if err != nil {
		*err = e
	}
}

// Catch calls f and returns any panic as an Error, or nil. It does not catch panics in
// goroutines that f starts.
func Catch(f func()) (e *Error) {
	defer func() {
		if value := recover(); value != nil {
			e = newError(value, "")
		}
	}()
	f()
	return nil
}

// Supervise calls the run function and returns its error, or the first panic that [Recover]
// reports from any of its goroutines. On a panic, it cancels the function's context and calls
// onPanic immediately. It then waits at most the given timeout for the function to return,
// because the panic may have left a mutex locked.
func Supervise(ctx context.Context, timeout time.Duration, run func(context.Context) error, onPanic func(*Error)) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	panicked := make(chan *Error, 1)
	var first sync.Once
	ctx = context.WithValue(ctx, handlerKey{}, func(e *Error) {
		first.Do(func() {
			panicked <- e
			cancel(e)
		})
	})
	done := make(chan struct{})
	var err error
	go func() {
		defer close(done)
		defer Recover(ctx, nil)
		err = run(ctx)
	}()
	var e *Error
	select {
	case e = <-panicked:
	case <-done:
		if len(panicked) == 0 {
			return err
		}
		e = <-panicked
	}
	onPanic(e)
	select {
	case <-done:
	case <-time.After(timeout):
	}
	return e
}

// Go runs each function in a goroutine that defers [Recover]. stop cancels their context, and waits
// until they have returned.
func Go(ctx context.Context, functions ...func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	for _, f := range functions {
		running.Go(func() {
			defer Recover(ctx, nil)
			f(ctx)
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}
