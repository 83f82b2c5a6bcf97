package shape

import (
	"errors"
	"fmt"

	"cdcd/event"
	"cdcd/internal/problem"
)

// substitute selects what to publish for a column that is NULL or missing from the row image.
type substitute uint8

const (
	useNull substitute = iota
	useServerDefault
	usePlaceholder
)

// chooseSubstitute returns the replacement for NULL or for a value that the row image omits. It
// is the only function that makes this decision for omitted values.
func chooseSubstitute(kind event.Kind, hasServerDefault, hasPlaceholder bool) (substitute, error) {
	switch {
	case kind == event.Null:
		return useNull, nil
	case kind == event.Default && hasServerDefault:
		return useServerDefault, nil
	case !isUnknown(kind, hasServerDefault):
		return 0, errKind
	case hasPlaceholder:
		return usePlaceholder, nil
	}
	return 0, errMissing
}

// isUnknown reports whether the row image omits a value and no server default determines it.
func isUnknown(kind event.Kind, hasServerDefault bool) bool {
	return kind == event.Absent || (kind == event.Default && !hasServerDefault)
}

var (
	errKind    = problem.New("table.definition", "the value does not match the column type")
	errMissing = problem.New("format.partial-row", "is not in the row image")
)

// annotateColumn adds the column to an error from chooseSubstitute.
func annotateColumn(err error, column int, name string) error {
	if errors.Is(err, errMissing) {
		return &MissingError{Column: column, Name: name}
	}
	return fmt.Errorf("column %s: %w", name, err)
}

// MissingError reports that a record needs a column that no row image contains.
type MissingError struct {
	Column int // index into the table's columns
	Name   string
}

func (e *MissingError) Error() string { return "column " + e.Name + " is not in the row image" }

// Problem implements [problem.Typed].
func (*MissingError) Problem() problem.Kind {
	return problem.Kind{Code: "format.partial-row"}
}
