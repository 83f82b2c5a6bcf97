package connect

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"

	"cdcd/api/access"
	"cdcd/connector"
	"cdcd/connector/incremental"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// Problem is an error response in Kafka Connect's format.
type Problem struct { //nolint:errname // named as an HTTP response, not as an error
	Code    int    `json:"error_code"`
	Message string `json:"message"`
	// Cause is cdcd's addition. Unlike the message, its code does not change between releases.
	Cause problem.Report `json:"cause,omitzero"`
}

// Error returns the message.
func (p *Problem) Error() string { return p.Message }

// ProblemOf returns the response for an error, with an HTTP status code.
func ProblemOf(code int, err error) *Problem {
	cause := problem.ReportOf(err)
	return &Problem{code, problem.Explain(err, problem.Placeholder).Error(), problem.Report{Code: cause.Code, Subject: cause.Subject}}
}

func newProblem(code int, format string, args ...any) *Problem {
	return &Problem{Code: code, Message: fmt.Sprintf(format, args...)}
}

func badRequest(format string, args ...any) *Problem {
	return newProblem(http.StatusBadRequest, format, args...)
}

// Answer writes an HTTP response with the given status code and a JSON body.
func Answer(w http.ResponseWriter, code int, body any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(body) // fails only if the client disconnected
}

// Refuse writes err as an error response in Kafka Connect's format. If err is not a [Problem],
// the status code is derived from the error.
func Refuse(w http.ResponseWriter, err error) {
	p, ok := errors.AsType[*Problem](err)
	if !ok {
		p = ProblemOf(statusCode(err), err)
	}
	Answer(w, p.Code, p)
}

// statusCode maps an error of the daemon to an HTTP status code.
func statusCode(err error) int {
	if refused, ok := errors.AsType[*access.Refusal](err); ok {
		return refused.Code
	}
	switch {
	case errors.Is(err, offsets.ErrUnknownConnector):
		return http.StatusNotFound
	case errors.Is(err, incremental.ErrNotCaptured), errors.Is(err, offsets.ErrInvalid):
		return http.StatusBadRequest
	case errors.Is(err, incremental.ErrNotStreaming), errors.Is(err, offsets.ErrChanged), errors.Is(err, offsets.ErrLevel):
		return http.StatusConflict
	case errors.Is(err, connector.ErrUnavailable), errors.Is(err, incremental.ErrBusy):
		return http.StatusServiceUnavailable
	case errors.Is(err, incremental.ErrUnsettled):
		return http.StatusGatewayTimeout
	}
	return http.StatusInternalServerError
}

// Missing converts offsets.ErrUnknownConnector to a 404 [Problem], and returns other errors
// unchanged.
func Missing(err error, name string) error { return asNotFound(err, notFound, name) }

// asNotFound converts offsets.ErrUnknownConnector to a 404 [Problem]. The caller supplies the
// message, because Kafka Connect's wording differs between routes.
func asNotFound(err error, format, name string) error {
	if errors.Is(err, offsets.ErrUnknownConnector) {
		return newProblem(http.StatusNotFound, format, name)
	}
	return err
}

// Kafka Connect's messages for an unknown connector.
const (
	notFound             = "Connector %s not found"
	noStatus             = "No status found for connector %s"
	unknownOnStateChange = "Unknown connector %s"
	unknownOnRestart     = "Unknown connector: %s"
)

// writeRoutingError rejects a request before it reaches a handler. Like Kafka Connect, it sends
// no Content-Type.
func writeRoutingError(w http.ResponseWriter, code int) {
	w.Header()["Content-Type"] = nil
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(statusProblem(code)) // fails only if the client disconnected
}

func statusProblem(code int) *Problem {
	return newProblem(code, "HTTP %d %s", code, http.StatusText(code))
}
