package incremental

import (
	"fmt"
	"io"

	"cdcd/connector/signal"
	"cdcd/internal/problem"
)

// ErrBlocking stops the stream for a blocking snapshot, or for a backfill's table definitions.
// It wraps io.EOF, so the items already read are still delivered.
var ErrBlocking = fmt.Errorf("binlog streaming stopped for a blocking snapshot: %w", io.EOF)

// MoveError stops the stream for a signal that sets the binlog position. It wraps io.EOF, so
// the items already read are still delivered.
type MoveError struct {
	ID string
	to signal.SetPosition

	// Done must be called once the new position is stored. It is nil for a signal from the
	// signal table or Kafka.
	Done func()
}

func (*MoveError) Error() string {
	return "a signal requested a new binlog position"
}

// Problem implements [problem.Typed].
func (*MoveError) Problem() problem.Kind {
	return problem.Kind{Code: "signal.position"}
}

func (*MoveError) Unwrap() error { return io.EOF }

// Target returns the requested position as a GTID set or as file:offset.
func (m *MoveError) Target() string {
	if m.to.GTIDs != "" {
		return m.to.GTIDs
	}
	return fmt.Sprintf("%s:%d", m.to.File, m.to.Offset)
}
