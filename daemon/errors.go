package daemon

import (
	"errors"
	"fmt"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/incremental"
)

// wrapUnavailable adds [connector.ErrUnavailable] to errors that mean that no leader responded.
func wrapUnavailable(err error) error {
	if errors.Is(err, cluster.ErrNotLeader) || errors.Is(err, cluster.ErrOutcomeUnknown) {
		return fmt.Errorf("%w: %w", connector.ErrUnavailable, err)
	}
	return err
}

// translateSignalError wraps a signal delivery error so that errors.Is matches the sentinel
// errors of two packages. For example, cluster.ErrBusy then also matches incremental.ErrBusy,
// and vice versa.
func translateSignalError(err error) error {
	for _, both := range [][2]error{
		{cluster.ErrNotStreaming, incremental.ErrNotStreaming},
		{cluster.ErrBusy, incremental.ErrBusy},
		{cluster.ErrOutcomeUnknown, incremental.ErrUnsettled},
		{cluster.ErrUseless, incremental.ErrNotCaptured},
	} {
		if errors.Is(err, both[0]) || errors.Is(err, both[1]) {
			return &translatedError{err, both}
		}
	}
	return err
}

// translatedError is an error that matches two equivalent sentinel errors.
type translatedError struct {
	error
	sentinels [2]error
}

// Unwrap returns the error and both sentinels.
func (e *translatedError) Unwrap() []error { return []error{e.error, e.sentinels[0], e.sentinels[1]} }
