package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/position/errant"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
	"cdcd/internal/server"
	"cdcd/schema"
	"cdcd/source"
)

// ErrNoCandidate means that no server can currently continue from the connector's state.
var ErrNoCandidate = problem.Kind{Code: "failover.no-candidate", Retry: problem.Always, Class: problem.Source}.
	New("no server in database.hostname is a candidate; waiting")

// ErrLeaving means that a session ended so that the next one can use another server.
var ErrLeaving = problem.Kind{Code: "failover.leaving", Retry: problem.Always, Class: problem.Source}.
	New("leaving the server for another one in database.hostname")

// rejectionTTL is how long a server is skipped after it has failed to resume the stream.
const rejectionTTL = time.Minute

// Selector remembers a connector's server between sessions. The zero value is ready to use. Only
// CheckTables and CheckStandbys may be called concurrently with another method.
type Selector struct {
	// Problems lists what the last call of Choose found wrong with the servers that it inspected.
	Problems []error
	Archive  Archive          // nil if the archive is off
	Errant   *errant.Registry // set by LoadErrant; may be nil

	allLack bool // every server that the last call of Choose has rejected lacks transactions

	current *server.Server // nil until Choose has succeeded
	// first is the server to try first: the current one, or the replacement that Watch found.
	first    source.Endpoint
	last     source.Endpoint // the server that stopped responding, to be tried last
	rejected map[source.Endpoint]rejection
	tables   atomic.Pointer[[]schema.ID] // the captured tables; nil until a session has started

	archiveEnd     string // the last position at which the archive ended before a server's binlog
	archiveEndSeen time.Time
}

type rejection struct {
	err     error
	expires time.Time
}

// Choose returns a candidate for a session that resumes from state, or starts if state is zero.
// It keeps the previous session's server, or else the stored position's, unless that is detached
// from its group. Among the others, it takes the first with the lowest penalty.
func (s *Selector) Choose(ctx context.Context, cfg *config.Config, login source.Config, state event.State) (source.Endpoint, error) {
	if !state.Position.IsZero() && state.Position.GTIDs == nil {
		return source.Endpoint{}, problem.Kind{Advice: problem.Advise("name only its server, and set a GTID position with %s", problem.ResetOffsets("GTIDS"))}.
			Errorf("%w, but the stored position %s has none", server.ErrNoGTIDs, state.Position)
	}
	var best *server.Server
	s.Problems, s.allLack = nil, true
	w := newWatcher(s, Session{Config: cfg, Login: login, Logger: zap.NewNop()}) // the caller logs s.Problems
	// Without a previous session, any later entry may be the stored position's server.
	searching := s.current == nil && state.Position.Server != ""
	for _, e := range s.orderEndpoints(login.List) {
		isFinal := best != nil && !searching && best.Penalty() == 0
		if isFinal || (best != nil && e == s.last) {
			break
		}
		found, err := w.probe(ctx, e, state, state)
		if err != nil {
			s.noteRejected(e, err)
			continue
		}
		if _, reason := found.Drawback(); reason != "" {
			s.Problems = append(s.Problems, fmt.Errorf("%s: %s", e, reason))
		}
		isPrevious := e == s.first || (searching && found.ID == state.Position.Server)
		if isPrevious && !found.IsDetached() {
			best = found
			break
		}
		if best == nil || found.Penalty() < best.Penalty() {
			best = found
		}
	}
	if best == nil {
		if s.current != nil { // after an outage of all servers, resume on the same one
			s.first, s.last = s.current.Endpoint, source.Endpoint{}
		}
		return source.Endpoint{}, cmp.Or(context.Cause(ctx), noCandidateError(s.Problems, cfg.Snapshot.StartsOver()))
	}
	s.current, s.first, s.last = best, best.Endpoint, source.Endpoint{}
	if s.Errant != nil {
		s.Errant.SetReplica(errantSource(best))
	}
	return best.Endpoint, nil
}

func (s *Selector) orderEndpoints(list *source.ServerList) []source.Endpoint {
	rank := map[source.Endpoint]int{s.first: -1, s.last: 1}
	return slices.SortedStableFunc(slices.Values(list.Endpoints), func(a, b source.Endpoint) int { return rank[a] - rank[b] })
}

// noCandidateError combines the reasons why each server is not a candidate. The result is an
// ErrNoCandidate unless all servers have invalid settings or reject the login, or all have purged
// the position and snapshot.mode then takes a new snapshot.
func noCandidateError(errs []error, startsOver bool) error {
	invalid, purged := true, startsOver
	waiting := ErrNoCandidate
	for _, err := range errs {
		_, settings := errors.AsType[SettingsError](err)
		login := isRejection(err) || errors.Is(err, source.ErrInitial) || errors.Is(err, source.ErrInClear)
		invalid, purged = invalid && (settings || login), purged && errors.Is(err, binlog.ErrPurged)
		waiting = fmt.Errorf("%w. %w", waiting, problem.Quote(err))
	}
	if invalid || purged {
		return problem.Among(errors.Join(errs...), errs)
	}
	return waiting
}

// dial connects to one server of the list, with the failover timeout.
func dial(ctx context.Context, login source.Config, e source.Endpoint) (*source.Server, error) {
	login.ConnectTimeout, login.QueryTimeout = login.List.Timeout, login.List.Timeout
	return source.Dial(ctx, login.At(e))
}

func (s *Selector) noteRejected(e source.Endpoint, err error) {
	_, lacks := errors.AsType[missingError](err)
	s.allLack = s.allLack && lacks
	s.Problems = append(s.Problems, fmt.Errorf("%s: %w", e, err))
}

// CheckTables verifies that the current server logs the captured tables, and requires that of
// later candidates. Choose alone would miss a table that a filter has kept from being created.
func (s *Selector) CheckTables(tables []schema.ID) error {
	s.tables.Store(&tables)
	if err := s.current.CheckLogging(tables); err != nil {
		return s.leavingError(err)
	}
	return nil
}

// Role describes the current server. Without a list, it is the zero value.
func (s *Selector) Role() (role loss.Role) {
	if s.current != nil {
		role = s.current.Role()
		role.Listed = true
	}
	return role
}

// FindMark returns the mark for the losses that the last call of Choose has found, or "". That call must have failed.
func (s *Selector) FindMark() (reason mark.Reason) {
	for _, err := range s.Problems {
		missing, _ := errors.AsType[missingError](err)
		reason = cmp.Or(reason, missing.decide(s.allLack).Mark)
	}
	return reason
}

// Reject records that the current server could not resume the stream although it appeared to be a
// candidate, and returns an ErrLeaving. For example, only a dump reveals that a MariaDB server
// was restored from a later backup.
func (s *Selector) Reject(err error) error {
	if s.rejected == nil {
		s.rejected = map[source.Endpoint]rejection{}
	}
	s.rejected[s.current.Endpoint] = rejection{err, time.Now().Add(rejectionTTL)}
	return s.leavingError(err)
}

func (s *Selector) leavingError(reason error) error {
	return fmt.Errorf("%w %s: %w", ErrLeaving, s.current.Endpoint, problem.Quote(reason)) // one server's error must not stop the connector or cause a snapshot
}
