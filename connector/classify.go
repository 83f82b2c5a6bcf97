package connector

import (
	"errors"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/binlog"
	"cdcd/connector/internal/pipeline"
	"cdcd/internal/problem"
	"cdcd/offsets"
	"cdcd/retry"
	"cdcd/source"
)

// ErrUnavailable means that the raft store is unavailable, so this node cannot confirm that it
// should run the connector.
var ErrUnavailable = problem.Kind{Code: "cluster.unavailable", Retry: problem.Always, Class: problem.Cluster}.
	New("the cluster is unavailable")

var (
	// ErrUndecided means that rows were published without Kafka transactions, and the server
	// then rolled back their source transaction.
	ErrUndecided = pipeline.ErrUndecided
	// ErrUndoneSplit means that the server rolled back a source transaction that was being
	// published in several Kafka transactions, after the first of them was committed.
	ErrUndoneSplit = problem.Kind{
		Code: "position.split", Loss: problem.RolledBack,
		Advice: problem.Advise("raise producer.override.transaction.timeout.ms, rewind to before it with %s, then run %s", problem.ResetOffsets("TIME"), problem.Repair()),
	}.
		New("a split transaction was rolled back after part of it was published")
)

// isOwnershipLost reports whether err means that the connector is no longer assigned to this
// process.
func isOwnershipLost(err error) bool {
	return errors.Is(err, offsets.ErrStaleGeneration) || errors.Is(err, offsets.ErrNotPlaced)
}

// experience describes what a connector has achieved before an error. At a first start, some errors
// indicate a wrong configuration. Later, the same errors indicate a server that is briefly wrong.
type experience struct {
	hasPosition bool // the database and the sink have worked
	// hasPublished is true if the schema registry has probably worked. A first start stores its
	// position before it uses the registry.
	hasPublished bool
}

// markTemporary makes the error that ended a session retryable if its condition is met.
func (e experience) markTemporary(err error) error {
	k := problem.Of(err)
	isMet := map[problem.Retry]bool{problem.WithNewSession: true, problem.AfterFirstStart: e.hasPosition, problem.AfterFirstRecord: e.hasPublished}
	if !isMet[k.Retry] {
		return err
	}
	temporary := problem.Kind{Code: k.Code, Retry: problem.Always, Class: k.Class, Link: k.Link}
	if isLockTimeout(err) {
		temporary.Advice = problem.Advise("end the statement that holds the lock")
	}
	return temporary.Wrap(err)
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

func hasType[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
