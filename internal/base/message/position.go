package message

import "fmt"

// PositionError is a problem at a position in a file. Lines and columns start at 1.
type PositionError struct {
	File         string
	Line, Column int
	Message      string
}

func (e *PositionError) Error() string {
	return fmt.Sprintf("%s:%d:%d: %s", e.File, e.Line, e.Column, e.Message)
}
