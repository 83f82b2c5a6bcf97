package registry

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// AwayError says that a registry does not answer, or not now.
type AwayError struct {
	Name   string // of the converter
	Schema Schema // that was asked for
	Err    error  // the last try's
}

// Error returns the subject and the reason.
func (e *AwayError) Error() string {
	return fmt.Sprintf("the schema registry of %s has no answer for subject %s now: %v", e.Name, e.Schema.Subject, e.Err)
}

// Unwrap returns the last try's error.
func (e *AwayError) Unwrap() error { return e.Err }

// RefusedError is an answer that another try does not change.
type RefusedError struct {
	Name    string // of the converter
	Subject string
	Status  int    // of HTTP; 0 where cdcd does not accept what it found
	Reason  string // in the registry's words, without schemas
	// Breaks are what the subject's latest schema has otherwise, where its compatibility is
	// the reason.
	Breaks []Break

	remedy string // for the registry's error code; it replaces that for the status
}

// Error returns the subject, the reason and what to do.
func (e *RefusedError) Error() string {
	reason := e.Reason
	if e.Status != 0 {
		reason = strings.TrimSuffix(fmt.Sprintf("%d %s: %s", e.Status, http.StatusText(e.Status), e.Reason), ": ")
	}
	for _, b := range e.Breaks {
		reason += fmt.Sprintf("; column %s: %s", b.Column(), b)
	}
	if what := cmp.Or(e.remedy, remedies[e.Status]); what != "" {
		reason += "; " + what
	}
	return fmt.Sprintf("the schema of subject %s has no id in the schema registry of %s: %s", e.Subject, e.Name, reason)
}

var remedies = map[int]string{
	http.StatusUnauthorized: "check the credentials",
	http.StatusForbidden:    "grant the right to register schemas, or register them yourself and turn registration off",
	http.StatusNotFound:     "register the schema, have the connector register it, or check the URL",
	http.StatusConflict:     "the subject's compatibility does not allow the change: relax it for this change",
}

// remedyFor returns the advice for the error code in a response, or "". Several unrelated
// errors share the status 422.
func (c *Client) remedyFor(body []byte) string {
	var response struct {
		Code int `json:"error_code"`
	}
	_ = json.Unmarshal(body, &response) // a response without a code gets no advice
	switch {
	case response.Code == 42201 && c.cfg.Type == "":
		return "if a name is not valid in Avro, set schema.name.adjustment.mode=avro and field.name.adjustment.mode=avro"
	case response.Code == 42205:
		return "set the mode of the subject or the registry to READWRITE"
	case response.Code == 42209:
		return "exclude columns, or raise the registry's size limit for schemas"
	}
	return ""
}

// passes tells whether a status may be another one soon.
func passes(status int) bool {
	return status == http.StatusRequestTimeout || status == http.StatusTooManyRequests || status >= 500
}

// longest is how much of a registry's words an error has.
const longest = 1000

// object is how a schema begins, as it is or within a string.
var object = regexp.MustCompile(`\{\s*\\?"`)

// withoutSchemas leaves the schemas out of a message: their defaults are literals of
// statements. After one whose end cannot be told nothing is left.
func withoutSchemas(text string) string {
	var b strings.Builder
	for {
		at := object.FindStringIndex(text)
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
	if len(out) > longest {
		return string(out[:longest]) + "…"
	}
	return string(out)
}
