package monitor

import (
	"context"
	"database/sql"
	"fmt"
	"hash/crc32"
	"reflect"
	"slices"
	"time"

	"cdcd/internal/base/panics"
	"cdcd/retry"
	"cdcd/source"
)

// joinDelay is how long a round waits for the other monitors that are due at the same time.
const joinDelay = 25 * time.Millisecond

// target holds everything that decides which server a check reaches, and what it may read there.
type target struct {
	login    source.Config
	serverID string // the server to choose from a list
}

// account is a summary of a target, which is equal for equal targets.
func (t target) account() string { return t.login.User + "@" + t.login.Address() }

func (t target) equal(other target) bool {
	sameSigner := t.login.IAM.Equal(other.login.IAM)
	for _, c := range []*source.Config{&t.login, &other.login} {
		c.IAM, c.Keeper, c.ServerID, c.Queries, c.Comments = nil, nil, 0, false, false
	}
	return sameSigner && reflect.DeepEqual(t, other) //nolint:govet // the only errors are in the keepers
}

// untilDue returns the time until the next periodic check. Equal targets are due together, and
// others are spread over the interval.
func (t target) untilDue(now time.Time) time.Duration {
	phase := time.Duration(crc32.ChecksumIEEE([]byte(t.account()))) * time.Millisecond
	return interval - (time.Duration(now.UnixNano())+phase)%interval
}

// round runs the checks of one target on one connection. A check can join only before the login, so
// it never receives a result that is older than its request or its connector's position.
type round struct {
	target target
	checks []queuedCheck // guarded by Limiter.mu while checks can join
}

// checkFunc receives a connection, or the error of the login.
type checkFunc func(context.Context, *connection, error) error

type queuedCheck struct {
	run    checkFunc
	result chan error
}

// runCheck runs a check in the target's next round, on the goroutine of that round's first caller.
// The check is interrupted if that caller's context ends, or if the round ends before its turn.
func (l *Limiter) runCheck(ctx context.Context, t target, run checkFunc) (interrupted bool, _ error) {
	check := queuedCheck{run, make(chan error, 1)}
	if r, first := l.joinRound(t, check); first {
		_ = retry.Sleep(ctx, joinDelay) // the next steps fail if ctx has ended
		release, err := l.acquire(ctx, t.login.Address())
		l.closeRound(r)
		if err == nil {
			defer release()
			err = catchPanic(func() error { return r.run(ctx) })
		}
		for _, unfinished := range r.checks {
			if err != nil && ctx.Err() == nil {
				unfinished.result <- err
			}
			close(unfinished.result)
		}
	}
	err, finished := <-check.result
	return !finished, err
}

func (l *Limiter) joinRound(t target, check queuedCheck) (_ *round, first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range l.rounds {
		if r.target.login.User == t.login.User && r.target.equal(t) {
			r.checks = append(r.checks, check)
			return r, false
		}
	}
	r := &round{t, []queuedCheck{check}}
	l.rounds = append(l.rounds, r)
	return r, true
}

func (l *Limiter) closeRound(r *round) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.rounds = slices.DeleteFunc(l.rounds, func(other *round) bool { return other == r })
}

// run logs in, and removes each check that it finishes. After one check has timed out, the others
// receive only cached results. If many slow checks succeed, the round ends before its results are stale.
//
// Each round opens a new connection. It thus reaches the same server as a reconnecting connector
// would, and uses none of the account's connections between checks.
func (r *round) run(ctx context.Context) error {
	timed, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(checkTimeout, func() { cancel(fmt.Errorf("%w within %v", source.ErrTimeout, checkTimeout)) })
	defer timer.Stop()
	conn, loginErr := r.target.dial(timed)
	if loginErr == nil {
		defer func() { _ = conn.server.Quit() }()
	}
	for began := time.Now(); len(r.checks) > 0 && ctx.Err() == nil; r.checks = r.checks[1:] {
		if timed.Err() == nil && time.Since(began) > checkTimeout {
			break
		}
		err := catchPanic(func() error { return r.checks[0].run(timed, conn, loginErr) })
		if ctx.Err() != nil {
			break
		}
		r.checks[0].result <- err
		timer.Reset(checkTimeout)
	}
	return ctx.Err()
}

func catchPanic(f func() error) (err error) {
	if panicked := panics.Catch(func() { err = f() }); panicked != nil {
		return panicked
	}
	return err
}

func (t target) dial(ctx context.Context) (*connection, error) {
	login, err := t.login.Choose(ctx, t.serverID)
	if err != nil {
		return nil, err
	}
	server, err := source.Dial(ctx, login)
	return &connection{server: server, login: login}, err
}

// connection caches a server's responses for one round. Callers must not modify them.
type connection struct {
	server  *source.Server
	login   source.Config // without a list
	results map[any]cachedResult
}

type cachedResult struct {
	value any
	err   error
}

// readOnce returns the results of the first call with the same key.
func readOnce[T any](c *connection, key any, read func() (T, error)) (T, error) {
	r, found := c.results[key]
	if !found {
		r.value, r.err = read()
		if c.results == nil {
			c.results = map[any]cachedResult{}
		}
		c.results[key] = r
	}
	return r.value.(T), r.err
}

// Query implements [source.Querier].
func (c *connection) Query(ctx context.Context, query string) ([][]sql.NullString, error) {
	return readOnce(c, query, func() ([][]sql.NullString, error) { return c.server.Query(ctx, query) })
}

func (c *connection) queryNamed(ctx context.Context, query string) ([]map[string]sql.NullString, error) {
	return readOnce(c, query, func() ([]map[string]sql.NullString, error) { return c.server.QueryNamed(ctx, query) })
}

// inspect returns the server's variables and the account's privileges.
func (c *connection) inspect(ctx context.Context) (source.ServerInfo, error) {
	return readOnce(c, "info", func() (info source.ServerInfo, err error) {
		if err = source.InspectVariables(ctx, c.server, &info); err == nil {
			err = source.InspectAccount(ctx, c.server, &info)
		}
		return info, err
	})
}
