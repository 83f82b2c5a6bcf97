package sink

import (
	"io"

	"cdcd/event"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

// Finding has moved.
//
// Deprecated: use [event.Finding].
type Finding = event.Finding

// These have moved.
//
// Deprecated: use the same names in package target.
type (
	Claim          = target.Claim
	Destination    = target.Destination
	Grant          = target.Grant
	Needs          = target.Needs
	Owner          = target.Owner
	PartitionError = target.PartitionError
	Peeked         = target.Peeked
	Report         = target.Report
	StateRecord    = target.StateRecord
	TableRecord    = target.TableRecord
	TooLargeError  = target.TooLargeError
)

// These have moved.
//
// Deprecated: use the same names in package target.
var (
	ErrMax      = target.ErrMax
	ErrNotOwner = target.ErrNotOwner
)

// ResetCommand has moved.
//
// Deprecated: use [target.ResetCommand].
func ResetCommand(connector, to string) string { return target.ResetCommand(connector, to) }

// StateTopic has moved.
//
// Deprecated: use [target.StateTopic].
func StateTopic(connector string) string { return target.StateTopic(connector) }

// These have moved.
//
// Deprecated: use the same names in package stdout.
type (
	Options = stdout.Options
	Stdout  = stdout.Stdout
)

// NewStdout has moved.
//
// Deprecated: use [stdout.New].
func NewStdout(w io.Writer, o Options) *Stdout { return stdout.New(w, o) }
