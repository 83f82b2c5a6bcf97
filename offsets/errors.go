package offsets

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/internal/problem"
)

// Errors for rejected commands. A rejected command leaves the state unchanged.
var (
	// ErrStaleSession means that a newer [Session] has taken over the connector. The node that
	// sent the command must stop writing with its old session.
	ErrStaleSession = problem.Kind{Code: "cluster.reassigned", Retry: problem.Always, Class: problem.Owner}.
			New("a newer session owns the connector")
	// ErrStaleGeneration means that the connector was reassigned after the assignment that the
	// command refers to.
	ErrStaleGeneration = problem.New("cluster.reassigned", "the connector has been reassigned")
	// ErrNotPlaced means that the connector is not assigned to the node that sent the command.
	ErrNotPlaced = problem.New("cluster.reassigned", "the connector is not placed on this node")
	// ErrPlacedBefore means that a [Move] is not based on the connector's current assignment:
	// its generation is not the current one plus one.
	ErrPlacedBefore = problem.New("cluster.reassigned", "the connector's node placement was changed concurrently")
	// ErrUnknownConnector means that the connector has no configuration. Unassigning a
	// connector with [Move] is an exception: it fails with this error only if nothing at all is
	// stored for the connector.
	ErrUnknownConnector = problem.New("request.not-found", "there is no such connector")
	// ErrChanged means that the connector's configuration changed after the caller read it.
	ErrChanged = problem.New("request.busy", "the connector was modified concurrently")
	// ErrNoSession means that a command carries a session ID that no [Session] command has
	// registered.
	ErrNoSession = problem.New("cluster.reassigned", "the node does not own the connector: the session was not opened")
	// ErrStaleOffset means that the command's offset is older than the connector's stored
	// offset. Offsets are compared by their sequence number, Offset.N.
	ErrStaleOffset = problem.New("cluster.reassigned", "an offset from a later commit is already stored")
	// ErrTableOrder means that a table definition to be added has a lower version than the
	// newest stored one. The caller must first remove the newer versions with [Truncate].
	ErrTableOrder = problem.New("cluster.rejected-state", "the table version is older than the newest stored version")
	// ErrUnknownDefinition means that a command omitted a table definition that is not stored.
	// The caller must resend the command with the definition.
	ErrUnknownDefinition = problem.New("cluster.rejected-state", "the table's definition is not stored")
)

// Errors for raft commands and raft snapshots that cannot be encoded or decoded.
var (
	// ErrInvalid means that a command is invalid, for example because of an empty name, an
	// exceeded size limit or a duplicate connector.
	ErrInvalid = errors.New("invalid command")
	// ErrLevel means that the command requires a newer storage format ([Level]) than the
	// cluster uses.
	ErrLevel = problem.New("cluster.not-finalized", "the cluster must be finalized first")
	// ErrCorrupt means that stored data has a wrong checksum or is malformed.
	ErrCorrupt = errors.New("corrupt")
	// ErrUnknownVersion means that a raft entry or snapshot has the format version of a newer
	// release.
	ErrUnknownVersion = problem.New("node.newer-format", "written by a newer version of cdcd, which is needed to read it")
	// ErrUnknownCommand means that a raft entry contains a command from a newer release.
	ErrUnknownCommand = problem.New("node.newer-format", "unknown command, written by a newer version of cdcd")
)

// PartialError lists the connectors for which a [Mirror] or [Place] was rejected. The command
// was applied to all others.
type PartialError struct{ Refused map[string]error }

// newPartialError returns a [PartialError] for the rejected connectors, or nil if there are
// none.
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
