package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
	"cdcd/sink/login"
)

// ErrReload means that Config.Reload failed or exceeded the timeout.
var ErrReload = problem.New("secret.reload", "cannot reload the rejected credentials")

// sendAuthorized is like sendOnce, but logs in. It reloads rejected credentials, which may have
// been rotated.
func (c *Client) sendAuthorized(ctx context.Context, s Schema, r request, result any) (retryable bool, err error) {
	retryable, err = c.sendWithLogin(ctx, cmp.Or(c.reloaded.Load(), &c.cfg), s, r, result)
	if c.cfg.Reload == nil || !isLoginRejected(err) {
		return retryable, err
	}
	if err := c.reloadCredentials(ctx); err != nil {
		return true, fmt.Errorf("%w: %w", ErrReload, err)
	}
	return c.sendWithLogin(ctx, c.reloaded.Load(), s, r, result)
}

// reloadCredentials updates c.reloaded. Config.Reload cannot be canceled, so it continues in the
// background if ctx ends first. At most one call runs at a time.
func (c *Client) reloadCredentials(ctx context.Context) error {
	done := c.reloads.DoChan("", func() (_ any, err error) {
		defer panics.Recover(ctx, &err)
		cfg, err := c.cfg.Reload()
		if err == nil {
			c.reloaded.Store(&cfg)
		}
		return nil, err
	})
	select {
	case result := <-done:
		return result.Err
	case <-ctx.Done():
		return ctx.Err()
	}
}

func isLoginRejected(err error) bool {
	refused, ok := errors.AsType[*RefusedError](err)
	return ok && refused.loginRejected
}

// sendWithLogin sends r with the credentials in cfg. It replaces a rejected token once,
// because a token can be revoked before it expires.
func (c *Client) sendWithLogin(ctx context.Context, cfg *Config, s Schema, r request, result any) (retryable bool, err error) {
	r.loginHeader = cfg.Header
	if cfg.OAuth == nil {
		return c.sendOnce(ctx, s, r, result)
	}
	for range 2 {
		// If the refresh times out, the cached token needs the remaining time.
		tokenCtx, cancel := context.WithTimeout(ctx, c.cfg.Patience/2)
		r.token, err = cfg.OAuth.Token(tokenCtx)
		cancel()
		if errors.Is(err, login.ErrRefused) {
			return false, &RefusedError{Name: c.cfg.Name, Subject: s.Subject, Reason: err.Error(), loginRejected: true}
		} else if err != nil {
			return true, err
		}
		retryable, err = c.sendOnce(ctx, s, r, result)
		if !isLoginRejected(err) {
			break
		}
		cfg.OAuth.Discard(r.token)
	}
	return retryable, err
}
