package rowerror

import (
	"errors"

	"cdcd/internal/problem"
)

type marked struct{ error }

func (e marked) Unwrap() error { return e.error }

// Mark marks err as caused by the values of one row. The same row must always cause the error,
// and other rows of the table must be able to succeed. The message is published, so it must not
// contain column values.
func Mark(err error) error { return marked{err} }

// Is reports whether err wraps a marked error.
func Is(err error) bool {
	_, ok := errors.AsType[marked](err)
	return ok
}

// Unmark returns err without its mark. It is for an error on a constant, which every row would
// get.
func Unmark(err error) error {
	if Is(err) {
		return problem.Quote(err)
	}
	return err
}

// SchemaError means that a converter cannot express a schema. It is a row error only if the
// schema was inferred from a row. Its message then contains row data.
type SchemaError struct{ Err error }

func (e SchemaError) Error() string { return e.Err.Error() }
func (e SchemaError) Unwrap() error { return e.Err }
