package registry

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
)

const mediaType = "application/vnd.schemaregistry.v1+json"

// findConfluent asks over Confluent's API.
// Source: CachedSchemaRegistryClient, RestService.
func (c *Client) findConfluent(ctx context.Context, s Schema) (int64, error) {
	subject := "/subjects/" + url.PathEscape(s.Subject)
	switch c.cfg.Find {
	case Latest:
		return c.existing(ctx, s, subject+"/versions/latest", 0)
	case Fixed:
		return c.existing(ctx, s, fmt.Sprintf("/schemas/ids/%d?subject=%s", c.cfg.ID, url.QueryEscape(s.Subject)), c.cfg.ID)
	case LookUp, Register:
	}
	lookUp := fmt.Sprintf("%s?normalize=%t&deleted=false", subject, c.cfg.Normalize)
	// The own spelling comes first, so that a subject with both keeps the id that cdcd has used.
	for _, text := range c.spellings(s.Text) {
		id, err := c.post(ctx, s, text, lookUp)
		if refused, ok := errors.AsType[*RefusedError](err); !ok || refused.Status == 0 {
			return id, err
		}
	}
	if c.cfg.Find == LookUp {
		return c.post(ctx, s, s.Text, lookUp)
	}
	return c.post(ctx, s, s.Text, fmt.Sprintf("%s/versions?normalize=%t", subject, c.cfg.Normalize))
}

// spellings returns the texts under which a schema may be registered, or nil if it has only one.
func (c *Client) spellings(text string) []string {
	if c.cfg.OtherSpelling == nil || c.cfg.Normalize {
		return nil
	}
	if other := c.cfg.OtherSpelling(text); other != text {
		return []string{text, other}
	}
	return nil
}

// post sends the definition of the schema s, and returns the id in the response.
func (c *Client) post(ctx context.Context, s Schema, text, path string) (int64, error) {
	var body bytes.Buffer
	e := json.NewEncoder(&body)
	e.SetEscapeHTML(false)
	question := struct {
		Type   string `json:"schemaType,omitempty"`
		Schema string `json:"schema"`
	}{c.cfg.Type, text}
	if err := e.Encode(question); err != nil {
		return 0, err
	}
	var answer struct {
		ID      *int64
		RuleSet ruleSet
	}
	err := c.ask(ctx, s, request{
		method: http.MethodPost, path: path, body: body.Bytes(),
		header: http.Header{"Content-Type": {mediaType}, "Accept": {mediaType + ", application/json"}},
	}, &answer)
	if err == nil {
		err = c.checkRules(s, answer.RuleSet)
	}
	return c.told(s, answer.ID, err)
}

// told is the id of an answer, which may lack it.
func (c *Client) told(s Schema, id *int64, err error) (int64, error) {
	if err == nil && id == nil {
		err = &RefusedError{Name: c.cfg.Name, Subject: s.Subject, Reason: "the answer has no id: check the URL"}
	}
	if err != nil {
		return 0, err
	}
	return *id, nil
}

// existing returns the id of a schema that is there already, if values of s are written as
// its values are.
func (c *Client) existing(ctx context.Context, s Schema, path string, id int64) (int64, error) {
	var answer struct {
		ID      int64
		Schema  string
		RuleSet ruleSet
	}
	if err := c.get(ctx, s, path, &answer); err != nil {
		return 0, err
	}
	if err := c.checkRules(s, answer.RuleSet); err != nil {
		return 0, err
	}
	if id == 0 {
		id = answer.ID
	}
	return id, c.checkForm(s, answer.Schema, id)
}

func (c *Client) checkForm(s Schema, there string, id int64) error {
	same := c.cfg.Same
	if same == nil {
		same = sameForm
	}
	if same(s.Text, there) {
		return nil
	}
	return &RefusedError{Name: c.cfg.Name, Subject: s.Subject, Reason: fmt.Sprintf("the schema with the id %d has other fields or types than the records have, and cdcd writes records with their own schema only", id)}
}
