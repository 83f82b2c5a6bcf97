package registry

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
)

// explained adds to an error that a subject's compatibility does not allow a schema what it
// is that broke: registries say it in words of their own, or not at all.
func (c *Client) explained(ctx context.Context, s Schema, err error) error {
	refused, ok := errors.AsType[*RefusedError](err)
	if !ok || refused.Status != http.StatusConflict {
		return err
	}
	var latest string
	if c.cfg.API == Apicurio {
		var schema json.RawMessage
		err = c.get(ctx, s, c.artifacts(s)+"/"+url.PathEscape(s.Subject), &schema)
		latest = string(schema)
	} else {
		var version struct{ Schema string }
		err = c.get(ctx, s, "/subjects/"+url.PathEscape(s.Subject)+"/versions/latest", &version)
		latest = version.Schema
	}
	if err == nil {
		refused.Breaks = Breaks(latest, s.Text)
	}
	return refused
}
