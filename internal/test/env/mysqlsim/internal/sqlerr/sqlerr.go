package sqlerr

import (
	"errors"
	"fmt"
	"runtime/debug"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// Raise aborts with the standard message of an error code.
func Raise(code uint16, args ...any) { panic(mysql.NewDefaultError(code, args...)) }

// Raisef aborts with a custom message.
func Raisef(code uint16, format string, args ...any) {
	panic(mysql.NewError(code, fmt.Sprintf(format, args...)))
}

// Unsupported returns the panic value for input that the simulation does not implement.
func Unsupported(format string, args ...any) error {
	return fmt.Errorf("%w: %s", errors.ErrUnsupported, fmt.Sprintf(format, args...))
}

// Catch calls f. It returns a *mysql.MyError if f raises one. Any other error is a fault of the
// simulation.
func Catch(f func()) (err error) {
	defer func() {
		r := recover()
		err, _ = r.(error)
		if r != nil && Code(err) == 0 && !errors.Is(err, errors.ErrUnsupported) {
			err = fmt.Errorf("panic: %v\n%s", r, debug.Stack())
		}
	}()
	f()
	return nil
}

// Code returns the code of a server error, or 0.
func Code(err error) uint16 {
	if e, ok := errors.AsType[*mysql.MyError](err); ok {
		return e.Code
	}
	return 0
}
