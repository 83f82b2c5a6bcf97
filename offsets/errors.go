package offsets

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Errors for rejected commands. A rejected command leaves the state unchanged.
var (
	// ErrStaleSession means that a newer session was opened. The sender no longer owns the
	// connector and must stop.
	ErrStaleSession = errors.New("a newer session owns the connector")
	// ErrStaleGeneration means that the connector has a newer placement.
	ErrStaleGeneration = errors.New("the connector has been reassigned")
	// ErrNotPlaced means that the connector is not placed on the sender.
	ErrNotPlaced = errors.New("the connector is not placed on this node")
	// ErrPlacedBefore means that the generation of a [Move] is not the connector's next one.
	ErrPlacedBefore = errors.New("the connector's placement was changed concurrently")
	// ErrUnknownConnector means that the connector has no configuration. For a [Move] without a
	// node, it means that the connector has no state at all.
	ErrUnknownConnector = errors.New("there is no such connector")
	// ErrChanged means that the connector's configuration changed after the caller read it.
	ErrChanged = errors.New("the connector was modified concurrently")
	// ErrNoSession means that the command's session was never opened.
	ErrNoSession = errors.New("the session was not opened")
	// ErrStaleOffset means that a later commit is already stored.
	ErrStaleOffset = errors.New("a later commit is already stored")
	// ErrTableOrder means that a table version to be added is older than the newest stored one.
	// The history must be truncated first.
	ErrTableOrder = errors.New("the table version is older than the newest stored version")
	// ErrUnknownDefinition means that a command omitted a table definition that is not stored.
	// The caller must resend the command with the definition.
	ErrUnknownDefinition = errors.New("the table's definition is not stored")
)

// Errors for commands and snapshots that cannot be encoded or decoded.
var (
	// ErrInvalid means that a command is invalid, for example because of an empty name, an
	// exceeded size limit or a duplicate connector.
	ErrInvalid = errors.New("invalid command")
	// ErrLevel means that the command requires a higher [Level] than the cluster has.
	ErrLevel = errors.New("the cluster must be finalized first")
	// ErrCorrupt means that stored data has a wrong checksum or is malformed.
	ErrCorrupt = errors.New("corrupt")
	// ErrUnknownVersion means that a frame has the format version of a newer release.
	ErrUnknownVersion = errors.New("written by a newer version of cdcd, which is needed to read it")
	// ErrUnknownCommand means that a frame contains a command from a newer release.
	ErrUnknownCommand = errors.New("unknown command, written by a newer version of cdcd")
)

// PartialError lists the connectors for which a [Mirror] or [Place] was rejected. The command
// was applied to all others.
type PartialError struct{ Refused map[string]error }

// newPartialError returns a [PartialError], or nil if refused is empty.
func newPartialError(refused map[string]error) error {
	if len(refused) == 0 {
		return nil
	}
	return &PartialError{Refused: refused}
}

// Error lists the errors, sorted by connector name.
func (e *PartialError) Error() string {
	var b strings.Builder
	for i, name := range slices.Sorted(maps.Keys(e.Refused)) {
		if i > 0 {
			b.WriteString("; ")
		}
		fmt.Fprintf(&b, "connector %s: %v", name, e.Refused[name])
	}
	return b.String()
}

// Unwrap returns the errors, sorted by connector name.
func (e *PartialError) Unwrap() []error {
	var reasons []error
	for _, name := range slices.Sorted(maps.Keys(e.Refused)) {
		reasons = append(reasons, e.Refused[name])
	}
	return reasons
}
