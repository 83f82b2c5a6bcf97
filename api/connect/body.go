package connect

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/offsets"
	"cdcd/textfile"
)

// maxBody limits a request body, in bytes. It is twice the largest configuration that the
// cluster stores, to allow for JSON escaping.
const maxBody = 2 * offsets.MaxEntry

// readObject parses the request body as a JSON object. If field names are given, it rejects any
// other field. Its errors never quote values, which may be secret.
func readObject(r *http.Request, fields ...string) (map[string]json.RawMessage, error) {
	text, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, maxBody))
	if tooLarge, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return nil, newProblem(http.StatusRequestEntityTooLarge, "the request body exceeds the limit of %d bytes", tooLarge.Limit)
	}
	if err != nil {
		return nil, badRequest("cannot read the request body: %v", err)
	}
	if len(text) > 0 && r.Header.Get("Content-Type") == "" {
		return nil, statusProblem(http.StatusUnsupportedMediaType)
	}
	var all map[string]json.RawMessage
	if err := json.Unmarshal(textfile.Decode(text), &all); err != nil || all == nil {
		return nil, badRequest("the request body is not a JSON object%s", syntaxErrorOffset(err))
	}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if len(fields) > 0 && !slices.Contains(fields, name) {
			return nil, badRequest("unknown field %.40q in the request body; allowed fields: %s", property.PublicName(name), strings.Join(fields, ", "))
		}
	}
	return all, nil
}

// readStrings parses a request body whose fields are optional strings.
func readStrings(r *http.Request, fields map[string]*string) error {
	body, err := readObject(r, slices.Sorted(maps.Keys(fields))...)
	for name, value := range body {
		if json.Unmarshal(value, fields[name]) != nil {
			return badRequest("%s: must be a string", name)
		}
	}
	return err
}

// syntaxErrorOffset returns a message suffix with the offset of a JSON syntax error, or "".
func syntaxErrorOffset(err error) string {
	if syntaxErr, ok := errors.AsType[*json.SyntaxError](err); ok {
		return fmt.Sprintf(": syntax error at byte %d", syntaxErr.Offset)
	}
	return ""
}

// properties is a connector configuration from a request.
type properties struct {
	set  property.Map
	null []string // sorted names of the properties sent as JSON null
}

// readConfig parses the body as a connector configuration.
func readConfig(r *http.Request) (properties, error) {
	body, err := readObject(r)
	if err != nil {
		return properties{}, err
	}
	return readProperties(body)
}

func readProperties(all map[string]json.RawMessage) (p properties, err error) {
	p.set = make(property.Map, len(all))
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if isNull(all[name]) {
			p.null = append(p.null, name)
			continue
		}
		if p.set[name], err = parseScalar(name, all[name]); err != nil {
			return p, err
		}
	}
	return p, nil
}

// parseScalar returns a JSON string's value, or the literal text of a number or boolean.
func parseScalar(name string, value json.RawMessage) (string, error) {
	text, err := property.Scalar(value)
	if err != nil {
		return "", badRequest("%s: %v", property.PublicName(name), err)
	}
	return text, nil
}

func isNull(value json.RawMessage) bool {
	return len(value) == 0 || bytes.Equal(value, []byte("null"))
}

// createRequest is the body of POST /connectors.
type createRequest struct {
	name   string
	config properties
	target offsets.Target
}

func readCreateRequest(r *http.Request) (c createRequest, err error) {
	body, err := readObject(r, "name", "config", "initial_state")
	if err != nil {
		return c, err
	}
	if !isNull(body["name"]) {
		if c.name, err = parseScalar("name", body["name"]); err != nil {
			return c, err
		}
	}
	var config map[string]json.RawMessage
	if err := json.Unmarshal(body["config"], &config); err != nil || config == nil {
		return c, badRequest("config: must be a JSON object with the properties of the connector")
	}
	if c.config, err = readProperties(config); err != nil || isNull(body["initial_state"]) {
		return c, err
	}
	state, err := parseScalar("initial_state", body["initial_state"])
	if err != nil {
		return c, err
	}
	targets := map[string]offsets.Target{"RUNNING": offsets.Running, "PAUSED": offsets.Paused, "STOPPED": offsets.Stopped}
	target, known := targets[strings.ToUpper(state)]
	if !known {
		return c, badRequest("initial_state: must be RUNNING, PAUSED or STOPPED")
	}
	c.target = target
	return c, nil
}
