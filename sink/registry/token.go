package registry

import (
	"context"
	"errors"
	"net/http"

	"cdcd/sink/login"
)

// sendAuthorized is like sendOnce, but adds the OAuth token. It replaces a rejected token once,
// because a token can be revoked before it expires.
func (c *Client) sendAuthorized(ctx context.Context, s Schema, r request, result any) (retryable bool, err error) {
	if c.cfg.OAuth == nil {
		return c.sendOnce(ctx, s, r, result)
	}
	for range 2 {
		// If the refresh times out, the cached token needs the remaining time.
		tokenCtx, cancel := context.WithTimeout(ctx, c.cfg.Patience/2)
		r.token, err = c.cfg.OAuth.Token(tokenCtx)
		cancel()
		if errors.Is(err, login.ErrRefused) {
			return false, &RefusedError{Name: c.cfg.Name, Subject: s.Subject, Reason: err.Error()}
		} else if err != nil {
			return true, err
		}
		retryable, err = c.sendOnce(ctx, s, r, result)
		if refused, ok := errors.AsType[*RefusedError](err); !ok || refused.Status != http.StatusUnauthorized {
			break
		}
		c.cfg.OAuth.Discard(r.token)
	}
	return retryable, err
}
