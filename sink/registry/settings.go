package registry

import (
	"context"
	"errors"
	"net/http"
	"slices"
)

// Settings are what a registry says of itself; "" where it does not tell.
type Settings struct {
	Compatibility string // of subjects that have none of their own
	Mode          string // READWRITE, or what it is instead
}

// Settings asks a registry for them. An error means that it does not answer, or does not
// take the login.
func (c *Client) Settings(ctx context.Context) (s Settings, err error) {
	var level struct{ CompatibilityLevel, Config string }
	if c.cfg.API == Apicurio {
		var artifacts struct{}
		if err := c.get(ctx, Schema{}, c.artifacts(Schema{})+"?limit=1", &artifacts); err != nil {
			return s, err
		}
		err = c.get(ctx, Schema{}, "/admin/rules/COMPATIBILITY", &level)
		return Settings{Compatibility: level.Config}, untold(err, http.StatusForbidden, http.StatusNotFound)
	}
	if err := c.get(ctx, Schema{}, "/config", &level); err != nil {
		return s, err
	}
	var is struct{ Mode string }
	err = c.get(ctx, Schema{}, "/mode", &is)
	return Settings{Compatibility: level.CompatibilityLevel, Mode: is.Mode}, untold(err, http.StatusForbidden, http.StatusNotFound)
}

// untold passes over a refusal with one of these codes.
func untold(err error, codes ...int) error {
	if refused, ok := errors.AsType[*RefusedError](err); ok && slices.Contains(codes, refused.Status) {
		return nil
	}
	return err
}
