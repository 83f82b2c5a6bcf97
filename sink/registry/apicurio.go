package registry

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
)

// findApicurio asks over Apicurio's own API, version 2. A subject is an artifact there.
// Source: DefaultSchemaResolver.
func (c *Client) findApicurio(ctx context.Context, s Schema) (int64, error) {
	artifacts := c.artifacts(s)
	artifact := artifacts + "/" + url.PathEscape(s.Subject)
	r := request{method: http.MethodPost, body: []byte(s.Text), header: http.Header{"Content-Type": {"application/json"}, "Accept": {"application/json"}}}
	switch c.cfg.Find {
	case Latest, Fixed:
		return c.latestArtifact(ctx, s, artifact)
	case LookUp:
		r.path = artifact + "/meta?canonical=true"
	case Register:
		r.path = artifacts + "?ifExists=RETURN_OR_UPDATE&canonical=false"
		r.header.Set("X-Registry-ArtifactId", s.Subject)
		r.header.Set("X-Registry-ArtifactType", cmp.Or(c.cfg.Artifact, "AVRO"))
	}
	var answer meta
	err := c.ask(ctx, s, r, &answer)
	return c.told(s, c.idOf(answer), err)
}

// artifacts returns the path of the artifacts in a schema's group.
func (c *Client) artifacts(s Schema) string {
	return "/groups/" + url.PathEscape(cmp.Or(c.cfg.Group, s.Group, "default")) + "/artifacts"
}

// meta is what the registry says of a version.
type meta struct{ GlobalID, ContentID *int64 }

func (c *Client) idOf(m meta) *int64 {
	if c.cfg.GlobalID {
		return m.GlobalID
	}
	return m.ContentID
}

// latestArtifact returns the id of the latest version, if values of s are written as its
// values are.
func (c *Client) latestArtifact(ctx context.Context, s Schema, artifact string) (int64, error) {
	get := request{method: http.MethodGet, path: artifact + "/meta", header: http.Header{"Accept": {"application/json"}}}
	var version meta
	if err := c.ask(ctx, s, get, &version); err != nil {
		return 0, err
	}
	id, err := c.told(s, c.idOf(version), nil)
	if err != nil {
		return 0, err
	}
	var schema json.RawMessage
	get.path = artifact
	if err := c.ask(ctx, s, get, &schema); err != nil {
		return 0, err
	}
	return id, c.checkForm(s, string(schema), id)
}
