package connector

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/binlog"
	"cdcd/connector/internal/load"
	"cdcd/connector/internal/pipeline"
	"cdcd/connector/internal/plan"
	"cdcd/internal/health/status"
	"cdcd/internal/server/failover"
	"cdcd/offsets"
	"cdcd/retry"
	"cdcd/sink/registry"
	"cdcd/sink/target"
	"cdcd/snapshot"
	"cdcd/source"
)

// ErrUnavailable means that the raft store is unavailable, so this node cannot confirm that it
// should run the connector.
var ErrUnavailable = errors.New("the cluster is unavailable")

var (
	// ErrUndecided means that rows were published without Kafka transactions, and the server
	// then rolled back their source transaction.
	ErrUndecided = pipeline.ErrUndecided
	// ErrUndoneSplit means that the server rolled back a source transaction that was being
	// published in several Kafka transactions, after the first of them was committed.
	ErrUndoneSplit = errors.New("a split transaction was rolled back after part of it was published; " +
		"raise producer.override.transaction.timeout.ms, rewind to before it with cdcd offsets reset NAME --to TIME, then run cdcd verify NAME --repair")
)

// isOwnershipLost reports whether err means that the connector is no longer assigned to this
// process.
func isOwnershipLost(err error) bool {
	return errors.Is(err, offsets.ErrStaleGeneration) || errors.Is(err, offsets.ErrNotPlaced)
}

// classifyError returns the class of err, a label for logs and metrics. It also reports whether
// restarting the connector may fix the error.
func classifyError(err error) (class string, retryable bool) {
	var classified target.Error
	var temporary temporaryError
	switch {
	case errors.As(err, &temporary):
		return temporary.class, true
	case hasType[*registry.UnavailableError](err):
		return "registry", true
	case errors.Is(err, failover.ErrLeaving), errors.Is(err, failover.ErrNoCandidate), errors.Is(err, errTableQuery), errors.Is(err, errShortBinlog):
		return "source", true
	case hasType[*pipeline.RollbackError](err):
		return "rollback", true
	case isInvalidSelect(err), errors.Is(err, binlog.ErrArchive), hasType[*binlog.SchemaError](err) && source.IsNoSuchTable(err):
		return "fatal", false
	case errors.Is(err, snapshot.ErrChanged), errors.Is(err, snapshot.ErrOld), errors.Is(err, snapshot.ErrWindow):
		return "snapshot", true
	case errors.Is(err, ErrUnavailable), errors.Is(err, plan.ErrNoRevisions), errors.Is(err, plan.ErrNoContracts), errors.Is(err, plan.ErrNoMessageIDs):
		return "cluster", true
	case errors.Is(err, offsets.ErrStaleSession):
		return "owner", true
	case errors.As(err, &classified):
		return classified.Retry()
	case errors.Is(err, source.ErrAccess), errors.Is(err, source.ErrTLS), errors.Is(err, source.ErrRefused), errors.Is(err, errUnresolved):
		// Retry, because a password or certificate may soon be rotated, or the account
		// unlocked.
		return "login", true
	case errors.Is(err, source.ErrInClear), errors.Is(err, ErrAction), errors.Is(err, source.ErrInitial):
		return "fatal", false
	case errors.Is(err, binlog.ErrLogin), errors.Is(err, binlog.ErrRefused):
		return "login", true
	case errors.Is(err, binlog.ErrInterrupted), errors.Is(err, binlog.ErrMoved), errors.Is(err, binlog.ErrRepeated), binlog.Retryable(err):
		return "source", true
	case errors.Is(err, binlog.ErrServerID), errors.Is(err, ErrOtherServer):
		return "source", true
	case errors.Is(err, load.ErrConcurrentDDL), errors.Is(err, source.ErrTimeout), source.IsTransient(err), source.IsNoSuchTable(err), hasType[net.Error](err):
		return "source", true
	default:
		return "fatal", false
	}
}

func isRetryable(err error) bool {
	_, retryable := classifyError(err)
	return retryable
}

// temporaryError is an error that classifyError alone would not retry.
type temporaryError struct {
	error
	class string
}

func (e temporaryError) Unwrap() error { return e.error }

// experience describes what a connector has achieved before an error. At a first start, some errors
// indicate a wrong configuration. Later, the same errors indicate a server that is briefly wrong.
type experience struct {
	hasPosition bool // the database and the sink have worked
	// hasPublished is true if the schema registry has probably worked. A first start stores its
	// position before it uses the registry.
	hasPublished bool
}

// markTemporary makes the error that ended a session retryable if its cause may pass.
func (e experience) markTemporary(err error) error {
	if isRetryable(err) {
		return err
	}
	refused, fromRegistry := errors.AsType[*registry.RefusedError](err)
	switch {
	// classifyError omits the next two cases, so that a blocking snapshot is aborted instead.
	case source.HasCode(err, mysql.ER_DISK_FULL, mysql.ER_OUTOFMEMORY, mysql.ER_OUT_OF_RESOURCES):
		return temporaryError{err, "source"}
	case isLockTimeout(err):
		return temporaryError{fmt.Errorf("%w; end the statement that holds the lock", err), "source"}
	case fromRegistry && refused.IsTemporary() && e.hasPublished:
		return temporaryError{err, "registry"}
	case !e.hasPosition:
	case hasType[failover.SettingsError](err), source.IsOtherProtocol(err), errors.Is(err, source.ErrInitial):
		return temporaryError{err, "source"}
	case hasType[*tls.CertificateVerificationError](err), hasType[tls.RecordHeaderError](err):
		return temporaryError{err, "sink"}
	}
	return err
}

func isLockTimeout(err error) bool {
	return source.HasCode(err, mysql.ER_LOCK_WAIT_TIMEOUT)
}

// disruptions spaces out the retries that harm other clients of the database. A new binlog dump
// disconnects the replica that has the same server id, and a wait for the snapshot lock blocks writes.
type disruptions struct {
	count int
	last  time.Time
}

// delayAfter returns the extra delay before the session that follows err. Unlike the usual backoff,
// progress does not reset it.
func (d *disruptions) delayAfter(err error, now time.Time) time.Duration {
	const maxDelay, resetAfter = 5 * time.Minute, 15 * time.Minute
	backoff := retry.Backoff{Min: 2 * time.Second, Max: maxDelay}
	switch {
	case isLockTimeout(err):
		backoff.Min = time.Minute
	case !errors.Is(err, binlog.ErrServerID), errors.Is(err, errServerIDTaken):
		return 0
	}
	if now.Sub(d.last) > resetAfter {
		d.count = 0
	}
	d.count, d.last = d.count+1, now
	return backoff.Delay(d.count)
}

// isPlannedRestart reports whether errors of a class end a session by design.
func isPlannedRestart(class string) bool {
	return slices.Contains([]string{"schema", "snapshot", "signal", "rollback", "owner"}, class)
}

// classifyLink returns the system that caused the error of a session, or "".
func classifyLink(err error) string {
	switch class, _ := classifyError(err); {
	case isPlannedRestart(class), class == "cluster", class == "store", errors.Is(err, errUnresolved):
		return ""
	case class == "registry", hasType[*registry.RefusedError](err):
		return status.RegistryLink
	case errors.Is(err, binlog.ErrArchive), errors.Is(err, binlog.ErrArchiveAhead):
		return status.ArchiveLink
	case class == "sink", hasType[target.Error](err), hasType[target.TopicError](err), hasType[*target.TooLargeError](err), hasType[*target.PartitionError](err):
		return status.TargetLink
	case class == "source", class == "login", isFatalSourceError(err):
		return status.BinlogLink
	}
	return ""
}

func isFatalSourceError(err error) bool {
	return isPositionLost(err) || hasType[*binlog.SchemaError](err) || hasType[failover.SettingsError](err) || slices.ContainsFunc([]error{
		errUnloggedWrites, binlog.ErrDump, binlog.ErrUnknownEvent, binlog.ErrIncident, binlog.ErrStatementDML, binlog.ErrStatementUnsure,
		source.ErrInClear, source.ErrInitial, source.ErrLagging, source.ErrNoPlace,
	}, func(known error) bool { return errors.Is(err, known) })
}

func hasType[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}

// isPositionLost reports whether err means that the stored position is no longer available on
// the server.
func isPositionLost(err error) bool {
	return errors.Is(err, binlog.ErrPurged) || errors.Is(err, ErrOtherServer) || errors.Is(err, source.ErrReset)
}
