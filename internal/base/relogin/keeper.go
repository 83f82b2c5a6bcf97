package relogin

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"cdcd/internal/base/panics"
	"cdcd/retry"
)

// The delay after a refused login doubles from minDelay to maxDelay. Meanwhile, the credentials are reloaded
// at least every maxReloadDelay, and new ones are tried at once.
const (
	minDelay       = time.Second
	maxDelay       = time.Minute
	maxReloadDelay = 10 * time.Second
)

// Keeper holds the credentials that all connections of one account share. It is safe for concurrent use. A nil
// Keeper uses the configured credentials, and never delays a login.
type Keeper[T any] struct {
	reload  func() (T, error)
	equal   func(a, b T) bool
	reloads singleflight.Group

	mu        sync.Mutex
	latest    *T // nil until the credentials are reloaded
	reloadErr error
	refusals  map[string]*refusal[T] // by server
}

// refusal describes the consecutive logins that one server has refused.
type refusal[T any] struct {
	credentials       T
	err               error
	count             int
	retryAt, reloadAt time.Time
}

// New returns a keeper whose reload function resolves the references of the credentials again.
func New[T any](reload func() (T, error), equal func(a, b T) bool) *Keeper[T] {
	return &Keeper[T]{reload: reload, equal: equal, refusals: map[string]*refusal[T]{}}
}

// Current returns the newest credentials.
func (k *Keeper[T]) Current(configured T) T {
	if k == nil {
		return configured
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.currentLocked(configured)
}

func (k *Keeper[T]) currentLocked(configured T) T {
	if k.latest == nil {
		return configured
	}
	return *k.latest
}

// Set adopts credentials that the caller has just resolved.
func (k *Keeper[T]) Set(credentials T) {
	if k != nil {
		k.mu.Lock()
		defer k.mu.Unlock()
		k.latest, k.reloadErr = &credentials, nil
	}
}

// repeatedError is an earlier refusal that stands for a login which was not attempted.
type repeatedError struct{ error }

func (e repeatedError) Unwrap() error { return e.error }

// Prepare returns the credentials for a login. While the server's last refusal of them delays the next attempt,
// it returns that error instead.
func (k *Keeper[T]) Prepare(ctx context.Context, server string, configured T) (T, error) {
	if k == nil {
		return configured, nil
	}
	if k.needsReload(server, configured) {
		select { // a reload cannot be canceled
		case <-k.reloads.DoChan("", func() (_ any, err error) {
			defer panics.Recover(ctx, &err)
			k.reloadNow()
			return nil, nil
		}):
		case <-ctx.Done():
			return configured, context.Cause(ctx)
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	switch r := k.findDelay(server, configured); {
	case r == nil:
		return k.currentLocked(configured), nil
	case k.reloadErr != nil:
		return configured, repeatedError{fmt.Errorf("%w; its references cannot be resolved again: %s", r.err, k.reloadErr.Error())}
	default:
		return configured, repeatedError{r.err}
	}
}

// findDelay returns the refusal that delays a login, or nil. The caller holds k.mu.
func (k *Keeper[T]) findDelay(server string, configured T) *refusal[T] {
	if r := k.refusals[server]; r != nil && time.Now().Before(r.retryAt) && k.equal(r.credentials, k.currentLocked(configured)) {
		return r
	}
	return nil
}

// needsReload reports whether the caller must reload the credentials, or await the reload in progress.
func (k *Keeper[T]) needsReload(server string, configured T) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	r := k.refusals[server]
	return r != nil && !r.reloadAt.IsZero() && !time.Now().Before(r.reloadAt) && k.equal(r.credentials, k.currentLocked(configured))
}

func (k *Keeper[T]) reloadNow() {
	credentials, err := k.reload()
	k.mu.Lock()
	defer k.mu.Unlock()
	k.reloadErr = err
	if err == nil {
		k.latest = &credentials
	}
	for _, r := range k.refusals {
		r.reloadAt = time.Time{} // after the delay, only another refusal causes a reload
		if left := time.Until(r.retryAt); left > 0 {
			r.reloadAt = time.Now().Add(min(left, maxReloadDelay))
		}
	}
}

// Refused records that a server has refused credentials. It reports whether others are available now.
func (k *Keeper[T]) Refused(ctx context.Context, server string, credentials T, err error) (replaced bool) {
	if _, repeated := errors.AsType[repeatedError](err); repeated || k == nil {
		return false
	}
	k.record(server, credentials, err)
	next, err := k.Prepare(ctx, server, credentials)
	return err == nil && !k.equal(next, credentials)
}

func (k *Keeper[T]) record(server string, credentials T, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	now, r := time.Now(), k.refusals[server]
	switch {
	case r == nil || now.Sub(r.retryAt) > 2*maxDelay:
		r = &refusal[T]{reloadAt: now}
		k.refusals[server] = r
	case !now.Before(r.retryAt):
		r.reloadAt = now
	case k.equal(r.credentials, credentials): // a concurrent login
		return
	}
	backoff := retry.Backoff{Min: minDelay, Max: maxDelay}
	r.count++
	r.credentials, r.err, r.retryAt = credentials, err, now.Add(backoff.Delay(r.count))
}
