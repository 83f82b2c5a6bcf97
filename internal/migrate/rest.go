package migrate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"cdcd/api/connect"
	"cdcd/connector/property"
	"cdcd/retry"
)

// API sends a request to a Kafka Connect REST API, and returns the response body. If the server
// responds with an error message, the error wraps a [connect.Problem].
type API func(ctx context.Context, method, path string, body any) ([]byte, error)

const (
	pollInterval = 100 * time.Millisecond
	// failureGrace is how long a task may report FAILED. cdcd reports it while it waits to retry.
	failureGrace = 10 * time.Second
)

const (
	cdcdLabel    = "cdcd"
	connectLabel = "Kafka Connect"
)

// listPath requests the configuration and status of every connector.
const listPath = "/connectors?expand=info&expand=status"

// client calls one side's REST API.
type client struct {
	server  string // "cdcd" or "Kafka Connect"
	api     API
	timeout time.Duration
	redact  func(path string, err error) error
}

// call decodes the response into result, unless that is nil. It retries during a rebalance.
func (c client) call(ctx context.Context, method, path string, body, result any) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	for {
		text, err := c.api(ctx, method, path, body)
		switch {
		case isRebalancing(err) && retry.Sleep(ctx, pollInterval) == nil:
		case err != nil || result == nil:
			return c.redact(path, err)
		case json.Unmarshal(text, result) != nil:
			return fmt.Errorf("cannot parse the response of %s to %s %s; check the URL", c.server, method, path)
		default:
			return nil
		}
	}
}

func isRebalancing(err error) bool {
	p, ok := errors.AsType[*connect.Problem](err)
	return ok && ((p.Code == http.StatusConflict && !strings.Contains(p.Message, "already exists")) ||
		p.Code == http.StatusServiceUnavailable ||
		(p.Code == http.StatusInternalServerError && strings.Contains(p.Message, "rebalance")))
}

func hasCode(err error, code int) bool {
	p, ok := errors.AsType[*connect.Problem](err)
	return ok && p.Code == code
}

// serverInfo is the response to GET /.
type serverInfo struct {
	Version, Commit string
	Kafka           string `json:"kafka_cluster_id"`
}

// listEntry is one connector in the response to GET /connectors.
type listEntry struct {
	Info   struct{ Config property.Map }
	Status status
}

func (c client) list(ctx context.Context) (all map[string]listEntry, err error) {
	err = c.call(ctx, http.MethodGet, listPath, nil, &all)
	return all, err
}

// side is a connector behind the REST API of Kafka Connect or cdcd.
type side struct {
	client
	observation
}

func (s *side) path(resource string) string {
	return "/connectors/" + url.PathEscape(s.name) + "/" + resource
}

// observe reads the configuration and status. It waits while the state is one of transient.
func (s *side) observe(ctx context.Context, transient ...string) error {
	var config property.Map
	err := s.call(ctx, http.MethodGet, s.path("config"), nil, &config)
	if hasCode(err, http.StatusNotFound) {
		s.config, s.observed = nil, true
		return nil
	}
	if err != nil {
		return err
	}
	s.config, s.observed = config, true
	return s.waitFor(ctx, "report its status", func(st status) (bool, error) {
		s.status = st
		return !slices.Contains(transient, st.Connector.State), nil
	})
}

// waitFor polls the status until done returns true or an error. It retries failed status
// requests, because a new connector has no status and a worker may restart.
func (s *side) waitFor(ctx context.Context, goal string, done func(status) (bool, error)) error {
	for deadline := time.Now().Add(s.timeout); ; {
		var st status
		err := s.call(ctx, http.MethodGet, s.path("status"), nil, &st)
		if err == nil {
			if ok, err := done(st); ok || err != nil {
				return err
			}
		}
		if time.Now().After(deadline) {
			return errors.Join(fmt.Errorf("the connector on %s did not %s within %s (--timeout); check its status there, or raise the timeout", s.label, goal, s.timeout), err)
		}
		if err := retry.Sleep(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// waitForTask is like waitFor, but returns an error if the task fails. The error omits Debezium's
// trace, which may contain rows.
func (s *side) waitForTask(ctx context.Context, goal string, done func(status) (bool, error)) error {
	healthy := time.Now()
	return s.waitFor(ctx, goal, func(st status) (bool, error) {
		if !st.hasFailed() {
			healthy = time.Now()
		} else if time.Since(healthy) > failureGrace {
			reason := "see " + s.path("status") + " on " + s.label
			if s.label == cdcdLabel && st.hasTask(failed) {
				reason = st.Tasks[0].Trace
			}
			return false, fmt.Errorf("the task failed before it could %s: %s", goal, reason)
		}
		return done(st)
	})
}

// request sends stop, pause or resume.
func (s *side) request(ctx context.Context, action string) error {
	return s.call(ctx, http.MethodPut, s.path(action), nil, nil)
}

func (s *side) stop(ctx context.Context) error {
	if err := s.request(ctx, "stop"); err != nil {
		return err
	}
	return s.waitStopped(ctx)
}

func (s *side) waitStopped(ctx context.Context) error {
	return s.waitFor(ctx, "stop", func(st status) (bool, error) { return st.isStopped(), nil })
}

// leaveStopped sends resume or pause, and waits until the status shows it. It ignores an interrupt,
// because a following stop would mistake the old status for its own result.
func (s *side) leaveStopped(ctx context.Context, action string) error {
	ctx = context.WithoutCancel(ctx)
	if err := s.request(ctx, action); err != nil {
		return err
	}
	return s.waitFor(ctx, action, func(st status) (bool, error) {
		return len(st.Tasks) > 0 || st.Connector.State == paused || st.hasFailed(), nil
	})
}

// configureStopped creates a stopped connector, or stops and then updates the existing one.
func (s *side) configureStopped(ctx context.Context, config property.Map) error {
	if s.config != nil {
		if err := s.stop(ctx); err != nil {
			return err
		}
		return s.call(ctx, http.MethodPut, s.path("config"), config, nil)
	}
	body := map[string]any{"name": s.name, "config": config, "initial_state": stopped}
	if err := s.call(ctx, http.MethodPost, "/connectors", body, nil); err != nil {
		return err
	}
	s.config = config
	return s.waitStopped(ctx)
}
