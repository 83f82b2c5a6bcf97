package archiver

import (
	"context"
	"errors"
	"slices"
	"time"

	"cdcd/binlog"
	"cdcd/internal/archive"
	"cdcd/retry"
	"cdcd/source"
)

const longestBackoff = 10 * time.Minute

// failureCounts counts consecutive failures by the limit of their backoff. With one count, a single
// rejected login at the end of a long outage would cause the longest delay.
type failureCounts map[time.Duration]int

// add records the end of an attempt, and returns the state and the delay before the next one.
func (f failureCounts) add(err error, healthy, uploaded bool) (State, time.Duration) {
	// A replica with the same server id, or a store that loses segments, ends every healthy chain.
	recovered := healthy && !errors.Is(err, binlog.ErrServerID) && !errors.Is(err, errUncovered)
	if recovered || errors.Is(err, errReconfigured) {
		clear(f)
	}
	state, limit := classify(err, uploaded && !healthy)
	f[limit]++
	backoff := retry.Backoff{Min: pollInterval, Max: limit}
	return state, backoff.Delay(f[limit])
}

// classify returns the state after an attempt, and the limit of the backoff. The limit is high if
// frequent attempts could lock the account, or fill the store with the same unfinished transaction.
func classify(err error, unfinished bool) (State, time.Duration) {
	state, maxDelay := Failed, time.Minute
	transient := []error{
		archive.ErrUnavailable, binlog.ErrMoved, binlog.ErrRefused, binlog.ErrServerID, binlog.ErrPurged,
		source.ErrRefused, source.ErrTimeout, context.DeadlineExceeded, errUnconfirmed, errReloading, errNotOwner, errUncovered, errNoBinlog, errPurging,
	}
	if err != nil && (binlog.Retryable(err) || slices.ContainsFunc(transient, func(e error) bool { return errors.Is(err, e) })) {
		state, maxDelay = Retrying, 10*time.Second
	}
	if unfinished || err == nil || errors.Is(err, source.ErrAccess) || errors.Is(err, binlog.ErrLogin) {
		maxDelay = longestBackoff
	}
	return state, maxDelay
}
