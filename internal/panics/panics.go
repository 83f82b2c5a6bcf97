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
)

// Error is a recovered panic. It contains no row values: it omits the arguments of calls,
// and it shows the panic's value only if the runtime created it.
type Error struct {
	// Stack lists the calls that led to the panic, innermost first.
	Stack string

	reason   string
	location string
	aborted  error // the argument of Abort
}

type abort struct{ error }

// Abort fails the connector or request with err. It is for a function that cannot return an
// error because its signature is part of a released API. err must not contain row values.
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

// newError must be called from the deferred function, while the stack is that of the panic.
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
			text.Reset() // the earlier frames belong to the recovery
			continue
		}
		fmt.Fprintf(&text, "%s\n\t%s:%d\n", f.Function, f.File, f.Line)
	}
	return text.String()
}

type handlerKey struct{}

// Recover stops a panic, reports it to the supervisor of ctx and stores it in *err. It must be
// deferred directly. A goroutine that returns no error passes nil; without a supervisor its
// panic then continues, because nothing else would show it.
func Recover(ctx context.Context, err *error) {
	if value := recover(); value != nil {
		reportPanic(ctx, err, value, "")
	}
}

// RecoverAt is like [Recover], and adds a description of the data that was in use.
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

// Catch calls f and returns its panic, or nil. It is for code that starts no goroutines.
func Catch(f func()) (e *Error) {
	defer func() {
		if value := recover(); value != nil {
			e = newError(value, "")
		}
	}()
	f()
	return nil
}

// Supervise calls run and returns its error, or the first panic that is reported to run's
// context. A panic is passed to onPanic at once, and cancels that context with itself as the
// cause. It may leave a mutex locked, so Supervise then waits for run only until the timeout.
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
