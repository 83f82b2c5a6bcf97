package registry

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
)

const mediaType = "application/vnd.schemaregistry.v1+json"

// findConfluent resolves a schema ID with Confluent's API. It follows Confluent's
// CachedSchemaRegistryClient and RestService.
func (c *Client) findConfluent(ctx context.Context, s Schema) (int64, error) {
	subject := "/subjects/" + url.PathEscape(s.Subject)
	switch c.cfg.Find {
	case Latest:
		return c.existingID(ctx, s, subject+"/versions/latest", 0)
	case Fixed:
		return c.existingID(ctx, s, fmt.Sprintf("/schemas/ids/%d?subject=%s", c.cfg.ID, url.QueryEscape(s.Subject)), c.cfg.ID)
	case LookUp, Register:
	}
	lookUp := fmt.Sprintf("%s?normalize=%t&deleted=false", subject, c.cfg.Normalize)
	// The schema may be registered under two equivalent texts. Look up the one that cdcd
	// generates first, so that the schema ID stays the same if the subject has both.
	for _, text := range c.equivalentTexts(s.Text) {
		id, err := c.postSchema(ctx, s, text, lookUp)
		if refused, ok := errors.AsType[*RefusedError](err); !ok || refused.Status == 0 {
			return id, err
		}
	}
	if c.cfg.Find == LookUp {
		return c.postSchema(ctx, s, s.Text, lookUp)
	}
	return c.postSchema(ctx, s, s.Text, fmt.Sprintf("%s/versions?normalize=%t", subject, c.cfg.Normalize))
}

// equivalentTexts returns two texts under which a schema may be registered: the given text, and
// the variant that Config.OtherSpelling produces. It returns nil if no variant needs to be
// looked up.
func (c *Client) equivalentTexts(text string) []string {
	if c.cfg.OtherSpelling == nil || c.cfg.Normalize {
		return nil
	}
	if other := c.cfg.OtherSpelling(text); other != text {
		return []string{text, other}
	}
	return nil
}

// postSchema sends the definition of the schema s, and returns the id in the response.
func (c *Client) postSchema(ctx context.Context, s Schema, text, path string) (int64, error) {
	var result struct {
		ID      *int64
		RuleSet ruleSet
	}
	err := c.post(ctx, s, text, path, &result)
	if err == nil {
		err = c.checkRules(s, result.RuleSet)
	}
	return c.requireID(s, result.ID, err)
}

// post sends the definition of the schema s, and decodes the response into result.
func (c *Client) post(ctx context.Context, s Schema, text, path string, result any) error {
	var body bytes.Buffer
	e := json.NewEncoder(&body)
	e.SetEscapeHTML(false)
	payload := struct {
		Type   string `json:"schemaType,omitempty"`
		Schema string `json:"schema"`
	}{c.cfg.Type, text}
	if err := e.Encode(payload); err != nil {
		return err
	}
	return c.retryRequest(ctx, s, request{
		method: http.MethodPost, path: path, body: body.Bytes(),
		header: http.Header{"Content-Type": {mediaType}, "Accept": {mediaType + ", application/json"}},
	}, result)
}

// requireID returns *id, or an error if the request failed or the response had no ID.
func (c *Client) requireID(s Schema, id *int64, err error) (int64, error) {
	if err == nil && id == nil {
		err = c.refuse(s, "the response has no id; check the URL")
	}
	if err != nil {
		return 0, err
	}
	return *id, nil
}

// existingID fetches the registered schema at the given URL path and returns its ID. It fails
// unless that schema serializes values exactly as s does.
func (c *Client) existingID(ctx context.Context, s Schema, path string, id int64) (int64, error) {
	var result struct {
		ID      int64
		Schema  string
		RuleSet ruleSet
	}
	if err := c.get(ctx, s, path, &result); err != nil {
		return 0, err
	}
	if err := c.checkRules(s, result.RuleSet); err != nil {
		return 0, err
	}
	id = cmp.Or(id, result.ID)
	return id, c.checkForm(s, result.Schema, id)
}

func (c *Client) checkForm(s Schema, registered string, id int64) error {
	if c.cfg.SameForm(s.Text, registered) {
		return nil
	}
	return c.refuse(s, "the fields or types of schema %d differ from those of the records, and cdcd cannot convert records to another schema; "+
		"register the records' schema, or enable auto-registration instead of selecting a schema", id)
}
