package activity

import (
	"slices"
	"time"

	"cdcd/internal/health/status"
	"cdcd/internal/problem"
)

const (
	maxErrors     = 10
	maxErrorBytes = 2048
	// minStall excludes routine retries, such as those after a topic is created.
	minStall = 2 * time.Second
)

// Side is the part of a connector that can stall without ending the session.
type Side int

// The sides of a connector.
const (
	Source Side = iota
	Sink
)

// Wrap returns the error of a stall as the status shows it.
func (s Side) Wrap(err error) error {
	if s == Source {
		return problem.Kind{Code: "source.unreachable", Generic: true, Locates: true}.Errorf("source: %w", err)
	}
	return problem.Kind{Code: "kafka.unreachable", Generic: true}.Errorf("sink: %w", err)
}

// stall is a period in which one side retries a request.
type stall struct {
	since   time.Time
	message string // the latest error, or "" if the side is healthy
	code    problem.Code
	counted bool // message is in Recorder.errors
}

// RecordError records an error that ended a session or prevented a snapshot.
func (r *Recorder) RecordError(err error, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.addErrorLocked(problem.Of(err).Code, status.Shorten(err.Error(), maxErrorBytes), 1, now)
}

// SetStall sets the error that stalls one side, or nil if it has recovered. A stall counts as one
// error once it has lasted for minStall, and again whenever its error changes.
func (r *Recorder) SetStall(side Side, err error, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &r.stalls[side]
	r.recordStallLocked(s, now)
	if err == nil {
		*s = stall{}
		return
	}
	if s.message == "" {
		s.since = now
	}
	err = side.Wrap(err)
	message := status.Shorten(err.Error(), maxErrorBytes)
	s.code, s.message, s.counted = problem.Of(err).Code, message, s.counted && isSameError(s.message, message)
}

func (r *Recorder) recordStallLocked(s *stall, now time.Time) {
	switch {
	case s.counted:
		r.addErrorLocked(s.code, s.message, 0, now)
	case s.message != "" && now.Sub(s.since) >= minStall:
		r.addErrorLocked(s.code, s.message, 1, now)
		s.counted = true
	}
}

func (r *Recorder) addErrorLocked(code problem.Code, message string, count int, now time.Time) {
	if i := slices.IndexFunc(r.errors, func(e status.RecentError) bool { return isSameError(e.Message, message) }); i >= 0 {
		count += r.errors[i].Count
		r.errors = slices.Delete(r.errors, i, i+1)
	}
	r.errors = prepend(r.errors, status.RecentError{Time: now, Count: max(count, 1), Message: message, Code: code}, maxErrors)
}

func isSameError(a, b string) bool {
	return a == b || status.ErrorKey(a) == status.ErrorKey(b)
}
