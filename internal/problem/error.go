package problem

import (
	"errors"
	"fmt"
)

// Typed is an error that declares a kind. An error type implements it if the kind depends on its fields.
type Typed interface {
	error
	Problem() Kind
}

// leafError, wrapError and wrapErrors unwrap as the results of [fmt.Errorf] do. A caller that looks for a root
// cause thus finds a sentinel, and not its text.
type (
	leafError struct {
		kind Kind
		err  error
	}
	wrapError struct {
		leafError
		cause error
	}
	wrapErrors struct { //nolint:errname // as in package fmt
		leafError
		causes []error
	}
)

func (e *leafError) Error() string    { return e.err.Error() }
func (e *leafError) Problem() Kind    { return e.kind }
func (e *wrapError) Unwrap() error    { return e.cause }
func (e *wrapErrors) Unwrap() []error { return e.causes }

// New returns an error of kind k with a constant message.
func (k Kind) New(text string) error { return &leafError{k, errors.New(text)} }

// Errorf is like [fmt.Errorf], for an error of kind k.
func (k Kind) Errorf(format string, args ...any) error {
	e := leafError{k, fmt.Errorf(format, args...)}
	switch causes := causesOf(e.err); len(causes) {
	case 0:
		return &e
	case 1:
		return &wrapError{e, causes[0]}
	default:
		return &wrapErrors{e, causes}
	}
}

// Wrap returns err with kind k and the same message, or nil if err is nil.
func (k Kind) Wrap(err error) error {
	if err == nil {
		return nil
	}
	return &wrapError{leafError{k, err}, err}
}

// New returns an error that declares only a code.
func New(code Code, text string) error { return Kind{Code: code}.New(text) }

// Errorf is like [fmt.Errorf], for an error that declares only a code.
func Errorf(code Code, format string, args ...any) error {
	return Kind{Code: code}.Errorf(format, args...)
}

// Locatef is like [fmt.Errorf], for a format that puts a position, table or server before a final %w. A
// short display moves that context behind the cause.
func Locatef(format string, args ...any) error { return Kind{Locates: true}.Errorf(format, args...) }

// WithoutLocation returns the message of err without the context of [Locatef], for a caller that shows it elsewhere.
func WithoutLocation(err error) error { return errors.New(err.Error()[measureContext(err):]) }

// Quote returns an error with the message, code and advice of err, but without its causes. Use it if err only
// explains another error, and must not influence a retry, a mark or errors.Is.
func Quote(err error) error { return quotedError{err} }

type quotedError struct{ err error }

func (e quotedError) Error() string { return e.err.Error() }

func (e quotedError) Problem() Kind {
	k := Of(e.err)
	return Kind{Code: k.Code, Generic: k.Generic, Procedure: k.Procedure}
}
