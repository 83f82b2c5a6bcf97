package connector

import (
	"errors"
	"net"

	"cdcd/binlog"
	"cdcd/connector/internal/pipeline"
	"cdcd/offsets"
	"cdcd/sink/registry"
	"cdcd/sink/target"
	"cdcd/snapshot"
	"cdcd/source"
)

// ErrUnavailable says that the store does not answer: who owns the connector is
// not known now.
var ErrUnavailable = errors.New("the cluster does not answer")

var (
	// ErrUndecided means that a sink without transactions has delivered rows that were rolled back.
	ErrUndecided = pipeline.ErrUndecided
	// ErrUndoneSplit means that a split transaction was rolled back after its first part was committed.
	ErrUndoneSplit = errors.New("a transaction was rolled back of which a part is on the topics: it was split, since it took longer than a Kafka transaction may; " +
		"raise producer.override.transaction.timeout.ms, and decide with cdcd offsets reset where to go on")
)

// isElsewhere tells whether the store says that another process has the connector.
func isElsewhere(err error) bool {
	return errors.Is(err, offsets.ErrStaleGeneration) || errors.Is(err, offsets.ErrNotPlaced)
}

// classify names the class of a session's error and tells whether another
// session may get further.
func classify(err error) (class string, again bool) {
	var network net.Error
	var classified target.Error
	var undone *pipeline.RollbackError
	var away *registry.AwayError
	switch {
	case errors.As(err, &away):
		return "registry", true
	case errors.As(err, &undone):
		return "rollback", true
	case errors.Is(err, errDefinitionRead):
		return "schema", true
	case errors.Is(err, errMoved):
		return "signal", true
	case wrongSelect(err):
		return "fatal", false
	case errors.Is(err, snapshot.ErrChanged), errors.Is(err, snapshot.ErrOld), errors.Is(err, snapshot.ErrWindow):
		return "snapshot", true
	case errors.Is(err, ErrUnavailable), errors.Is(err, errNoRevisions):
		return "cluster", true
	case errors.Is(err, offsets.ErrStaleSession):
		return "owner", true
	case errors.As(err, &classified):
		return classified.Retry()
	case errors.Is(err, source.ErrAccess), errors.Is(err, source.ErrTLS), errors.Is(err, source.ErrRefused), errors.Is(err, errUnresolved):
		return "login", true // a password, a lock or a certificate may be on its way
	case errors.Is(err, source.ErrInClear), errors.Is(err, ErrAction), errors.Is(err, source.ErrInitial):
		return "fatal", false
	case errors.Is(err, binlog.ErrLogin), errors.Is(err, binlog.ErrRefused):
		return "login", true
	case errors.Is(err, binlog.ErrInterrupted), errors.Is(err, binlog.ErrMoved), errors.Is(err, binlog.ErrRepeated), binlog.Retryable(err):
		return "source", true
	case errors.Is(err, errServerMoved), errors.Is(err, source.ErrTimeout), source.IsTransient(err), source.IsNoSuchTable(err), errors.As(err, &network):
		return "source", true
	default:
		return "fatal", false
	}
}
