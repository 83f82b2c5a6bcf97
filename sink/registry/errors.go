package registry

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"cdcd/internal/problem"
)

// UnavailableError reports that a registry is unavailable.
type UnavailableError struct {
	Name   string // the key or value converter that uses the registry
	Schema Schema // the requested schema
	Err    error  // the last attempt's error
}

// Error returns the subject and the reason.
func (e *UnavailableError) Error() string {
	return fmt.Sprintf("the schema registry of %s is unavailable for subject %s: %v", e.Name, e.Schema.Subject, e.Err)
}

// Problem implements [problem.Typed].
func (*UnavailableError) Problem() problem.Kind {
	return problem.Kind{Code: "registry.unavailable", Generic: true, Retry: problem.Always, Class: problem.Registry}
}

// Unwrap returns the last attempt's error.
func (e *UnavailableError) Unwrap() error { return e.Err }

// RefusedError reports a registry failure that the client does not retry.
type RefusedError struct {
	Name    string // the key or value converter that uses the registry
	Subject string
	Status  int    // the HTTP status; 0 if cdcd rejected a successful response
	Reason  string // the registry's message, with schemas removed
	// Breaks lists the incompatibilities with the subject's latest schema, if a compatibility
	// check failed.
	Breaks []Incompatibility

	code          problem.Code // overrides the default
	hint          string       // advice for the registry's error code; overrides statusHints
	loginRejected bool         // the registry or the identity provider rejected the credentials
	unavailable   bool         // the registry is read-only, a gateway has responded in its place, or the AWS region is unknown
	violatesRule  bool         // Apicurio rejected the schema, with status 409 or, in later releases, 400
}

// IsTemporary reports whether the same request may succeed later, provided that the configuration is
// correct.
func (e *RefusedError) IsTemporary() bool { return e.loginRejected || e.unavailable }

// Error returns the subject, the reason and the suggested fix.
func (e *RefusedError) Error() string {
	reason := e.Reason
	if e.Status != 0 {
		reason = strings.TrimSuffix(fmt.Sprintf("%d %s: %s", e.Status, http.StatusText(e.Status), e.Reason), ": ")
	}
	for _, b := range e.Breaks {
		reason += fmt.Sprintf("; column %s: %s", b.Column(), b)
	}
	if hint := cmp.Or(e.hint, statusHints[e.Status]); hint != "" {
		reason += "; " + hint
	}
	return fmt.Sprintf("cannot get a schema id for subject %s from the schema registry of %s: %s", e.Subject, e.Name, reason)
}

// Problem implements [problem.Typed].
func (e *RefusedError) Problem() problem.Kind {
	k := problem.Kind{Code: cmp.Or(e.code, "registry.refused"), Link: problem.RegistryLink}
	if e.IsTemporary() {
		k.Retry, k.Class = problem.AfterFirstRecord, problem.Registry
	}
	return k
}

// refuse returns a [RefusedError] for a successful response that cdcd rejects.
func (c *Client) refuse(s Schema, format string, args ...any) error {
	return &RefusedError{Name: c.cfg.Name, Subject: s.Subject, Reason: fmt.Sprintf(format, args...)}
}

var statusHints = map[int]string{
	http.StatusUnauthorized: "check the credentials",
	http.StatusForbidden:    "grant permission to register schemas, or register them yourself and disable auto-registration",
	http.StatusNotFound:     "register the schema, enable auto-registration, or check the URL",
	http.StatusConflict:     "the subject's compatibility level does not allow the schema change, so temporarily relax the level in the registry",
}

// hintFor returns advice for the error_code in a registry response, or "". The HTTP status is
// not specific enough, because several unrelated errors share 422.
func (c *Client) hintFor(body []byte) string {
	switch code := parseErrorCode(body); {
	case code == 42201 && c.cfg.Type == "":
		return "if a name is not valid in Avro, set schema.name.adjustment.mode=avro and field.name.adjustment.mode=avro"
	case code == codeReadOnly:
		return "set the mode of the subject or the registry to READWRITE"
	case parseErrorName(body) == nameReadOnly:
		return "make the registry's storage writable"
	case code == 42209:
		return "exclude columns, or raise the registry's size limit for schemas"
	}
	return ""
}

// The errors of a read-only registry, in Confluent's API and in Apicurio's.
const (
	codeReadOnly = 42205
	nameReadOnly = "ReadOnlyStorageException"
)

// parseErrorName returns the name of the exception in Apicurio's response, or "".
func parseErrorName(body []byte) string {
	var response struct{ Name string }
	_ = json.Unmarshal(body, &response) // other responses have no name
	return response.Name
}

// parseErrorCode returns the error_code in a registry response, or 0.
func parseErrorCode(body []byte) int {
	var response struct {
		Code int `json:"error_code"`
	}
	_ = json.Unmarshal(body, &response) // other responses have no code
	return response.Code
}

// isUnavailable reports whether an error response is from a read-only registry, or from a gateway
// that has no route to the registry.
func isUnavailable(status int, body []byte) bool {
	return parseErrorCode(body) == codeReadOnly || parseErrorName(body) == nameReadOnly || (status == http.StatusNotFound && !json.Valid(body))
}

// isTransient reports whether a request that failed with this HTTP status should be retried.
func isTransient(status int) bool {
	return status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= 500
}

// maxMessageLength limits the characters of a registry's message that an error includes.
const maxMessageLength = 1000

// schemaStart matches the start of a JSON schema, which may be escaped inside a string.
var schemaStart = regexp.MustCompile(`\{\s*\\?"`)

// withoutSchemas removes schemas from a registry's error message, because they contain column
// defaults, which may be sensitive. If a schema's end cannot be found, the rest of the message
// is dropped.
func withoutSchemas(text string) string {
	var b strings.Builder
	for {
		at := schemaStart.FindStringIndex(text)
		if at == nil {
			b.WriteString(text)
			break
		}
		b.WriteString(text[:at[0]] + "{…}")
		text = text[at[0]:]
		var schema json.RawMessage
		d := json.NewDecoder(strings.NewReader(text))
		if d.Decode(&schema) != nil {
			break
		}
		text = text[d.InputOffset():]
	}
	out := []rune(strings.Join(strings.Fields(b.String()), " "))
	if len(out) > maxMessageLength {
		return string(out[:maxMessageLength]) + "…"
	}
	return string(out)
}

// annotateConflict adds the incompatible fields to a schema compatibility error. It compares
// the schemas itself, because registries report the fields in different formats, or not at all.
func (c *Client) annotateConflict(ctx context.Context, s Schema, err error) error {
	refused, ok := errors.AsType[*RefusedError](err)
	if !ok || refused.unavailable || c.cfg.Glue != nil || (refused.Status != http.StatusConflict && !refused.violatesRule) {
		return err
	}
	var latest string
	if c.cfg.API == Apicurio {
		var schema json.RawMessage
		_, content := c.latestPaths(s)
		err = c.get(ctx, s, content, &schema)
		latest = string(schema)
	} else {
		var version struct{ Schema string }
		err = c.get(ctx, s, "/subjects/"+url.PathEscape(s.Subject)+"/versions/latest", &version)
		latest = version.Schema
	}
	if err == nil {
		refused.Breaks = Breaks(latest, s.Text)
	}
	if len(refused.Breaks) > 0 {
		refused.hint = cmp.Or(refused.hint, statusHints[http.StatusConflict])
	}
	return refused
}
