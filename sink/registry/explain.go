package registry

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
)

// annotateConflict adds the incompatible fields to a schema compatibility error. It compares
// the schemas itself, because registries report the fields in different formats, or not at all.
func (c *Client) annotateConflict(ctx context.Context, s Schema, err error) error {
	refused, ok := errors.AsType[*RefusedError](err)
	if !ok || refused.Status != http.StatusConflict {
		return err
	}
	var latest string
	if c.cfg.API == Apicurio {
		var schema json.RawMessage
		err = c.get(ctx, s, c.artifactsPath(s)+"/"+url.PathEscape(s.Subject), &schema)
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
