package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"cdcd/api/access"
	"cdcd/api/connect"
	"cdcd/connector/signal"
	"cdcd/textfile"
)

// maxSignal bounds the body of a signal, in bytes.
const maxSignal = 1 << 20

// signalTimeout limits the delivery of a signal, including a leader election.
const signalTimeout = 10 * time.Second

type signalHandler struct {
	connectors Connectors
	access     *access.Guard
	refusals   *refusalReporter
	log        *zap.Logger
}

// signalChecker is an optional interface of [Connectors]. Without it, every filter and surrogate key
// requires the administer role.
type signalChecker interface {
	// CheckSignal returns the reason why a signal may reveal data that the connector does not
	// publish. If there is none, it returns the signal's data, restricted to the checked tables.
	CheckSignal(ctx context.Context, name string, a signal.Execute) (data, reason string, err error)
}

// serveSignal sends the signal in the request body, {"id": …, "type": …, "data": {…}}, to
// a connector. It waits until the signal's effect is durable, then responds with the signal's
// id. The signal's data is not logged.
func (s signalHandler) serveSignal(w http.ResponseWriter, r *http.Request) {
	m, action, err := readSignal(http.MaxBytesReader(w, r.Body, maxSignal))
	if err != nil {
		code := http.StatusBadRequest
		if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
			code, err = http.StatusRequestEntityTooLarge, fmt.Errorf("the signal exceeds the limit of %d bytes", tooLarge.Limit)
		}
		connect.Refuse(w, connect.ProblemOf(code, err))
		return
	}
	if refusal := s.access.Check(r, access.Administer); refusal != nil {
		pinned, reason, err := s.checkForOperator(r, action)
		if err != nil {
			connect.Refuse(w, connect.Missing(err, r.PathValue("name")))
			return
		}
		if reason != "" {
			s.refusals.rejectRequest(w, r, &access.Refusal{Code: refusal.Code, Why: refusal.Why + ": " + reason})
			return
		}
		m.Data = cmp.Or(pinned, m.Data)
	}
	s.deliverSignal(w, r, m)
}

// checkForOperator returns the reason why the operate role may not send a signal, or "". If pinned
// is not empty, it must replace the signal's data.
func (s signalHandler) checkForOperator(r *http.Request, action signal.Action) (pinned, reason string, err error) {
	if _, moves := action.(signal.SetPosition); moves {
		return "", "setting the position can skip or repeat records", nil
	}
	a, _ := action.(signal.Execute)
	if len(a.Conditions) == 0 && a.Surrogate == "" {
		return "", "", nil
	}
	checker, ok := s.connectors.(signalChecker)
	if !ok {
		return "", "the signal has a filter or a surrogate key", nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), signalTimeout)
	defer cancel()
	return checker.CheckSignal(ctx, r.PathValue("name"), a)
}

func (s signalHandler) deliverSignal(w http.ResponseWriter, r *http.Request, m signal.Message) {
	ctx, cancel := context.WithTimeout(r.Context(), signalTimeout)
	defer cancel()
	name := r.PathValue("name")
	if err := s.connectors.Signal(ctx, name, m); err != nil {
		connect.Refuse(w, connect.Missing(err, name))
		return
	}
	s.log.Info("delivered a signal from the HTTP API to a connector", zap.String("connector", name), zap.String("type", m.Type), zap.String("id", m.ID), zap.String("user", s.access.Name(r)), zap.String("remote", r.RemoteAddr))
	connect.Answer(w, http.StatusAccepted, struct {
		ID string `json:"id"`
	}{m.ID})
}

// readSignal parses and validates a signal, and generates an id if it has none.
func readSignal(body io.Reader) (signal.Message, signal.Action, error) {
	text, err := io.ReadAll(body)
	if err != nil {
		return signal.Message{}, nil, err
	}
	m, err := signal.ReadMessage(textfile.Decode(text))
	if err != nil {
		return m, nil, err
	}
	m.ID = cmp.Or(m.ID, uuid.NewString())
	parsed, err := m.Signal()
	return m, parsed.Action, err
}
